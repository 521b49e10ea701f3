// One command wins each round, so the number of attempts limits how many changes may race.
#include "core/catalog/catalog_retry.h"

namespace ringlet {

Task<Status> propose_with_retry(Catalog& catalog, CommandPlan plan) {
  constexpr int kAttemptsMax = 256;
  for (int attempt = 1;; ++attempt) {
    const SchemaRef schema = catalog.schema();
    CO_TRY(CatalogCommand command, plan(*schema));
    if (command.changes.empty()) co_return Status{};
    const auto done = co_await catalog.propose(std::move(command));
    if (done) co_return Status{};
    if (done.error().code != Errc::schema_conflict || attempt == kAttemptsMax) co_return fail(done.error());
  }
}

Task<Status> change_entry(Catalog& catalog, const char* feature, EntryPlan plan) {
  CO_TRY_STATUS(require_format(catalog.format(), kCatalogEntriesFormat, feature));
  CommandPlan command = [&](const Schema& schema) -> Result<CatalogCommand> {
    TRY(SetEntry change, plan(schema, *catalog.entries()));
    return CatalogCommand{schema.version, {std::move(change)}};
  };
  co_return co_await propose_with_retry(catalog, std::move(command));
}

}  // namespace ringlet
