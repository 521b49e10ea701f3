// Several tables share one catalog command.
#include "core/features/ingest/service/name_learner.h"

#include "core/catalog/catalog_retry.h"
#include "core/node/node.h"

namespace ringlet::ingest {
namespace {

constexpr FormatVersion kOriginalNamesFormat{3};
constexpr size_t kWaitingNamesMax = 1024;
constexpr size_t kNamedColumnsGoal = 64;  // of the tables in one command, which holds their whole definitions
constexpr Duration kAfterFailedNaming = seconds(30);

}  // namespace

NameLearner::NameLearner(Node& node)
    : PeriodicService(node.env().clock, PeriodicTask::kOnDemand, PeriodicTask::FirstRun::after_pause), node_(node) {}

void NameLearner::note(const Table& table, std::string_view database, std::string_view measurement) {
  if (database == table.keyspace) database = {};
  if (measurement == table.name) measurement = {};
  if (database.empty() && measurement.empty()) return;
  if (node_.catalog().format() < kOriginalNamesFormat || waiting_.size() == kWaitingNamesMax ||
      waiting_.contains(table.id))
    return;
  OriginalNames names{std::string(database), std::string(measurement)};
  if (!with_original_names(table, names)) return;
  waiting_.emplace(table.id, std::move(names));
  task().wake();
}

Task<void> NameLearner::run() {
  std::map<TableId, OriginalNames> taken;
  for (size_t columns = 0; columns < kNamedColumnsGoal && !waiting_.empty();) {
    if (const TableRef table = node_.catalog().schema()->table(waiting_.begin()->first))
      columns += table->star().size();
    taken.insert(waiting_.extract(waiting_.begin()));
  }
  CommandPlan plan = [&taken](const Schema& schema) -> Result<CatalogCommand> {
    CatalogCommand command{schema.version, {}};
    for (const auto& [id, names] : taken)
      if (const TableRef table = schema.table(id))
        if (TableRef named = with_original_names(*table, names))
          command.changes.emplace_back(PutTable{std::move(named)});
    return command;
  };
  if (!co_await propose_with_retry(node_.catalog(), std::move(plan)))
    std::ignore = co_await task().sleep_until(node_.env().clock.now() + kAfterFailedNaming);
  if (!waiting_.empty()) task().wake();
}

}  // namespace ringlet::ingest
