// One command wins each round, so the number of attempts limits how many changes may race.
#include "core/meta/change_entry.h"

namespace ringlet {

Task<Status> change_entry(Catalog& catalog, const char* feature, EntryPlan plan) {
  constexpr int kAttemptsMax = 64;
  CO_TRY_STATUS(require_format(catalog.format(), kCatalogEntriesFormat, feature));
  for (int attempt = 1;; ++attempt) {
    CatalogCommand command{catalog.schema()->version, {}};
    CO_TRY(SetEntry change, plan(*catalog.schema(), *catalog.entries()));
    command.changes.emplace_back(std::move(change));
    const auto done = co_await catalog.propose(std::move(command));
    if (done) co_return Status{};
    if (done.error().code != Errc::schema_conflict || attempt == kAttemptsMax) co_return fail(done.error());
  }
}

}  // namespace ringlet
