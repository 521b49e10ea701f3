// The list does not change once the features are open, so any shard may walk it.
#include "core/node/early_feature.h"

namespace ringlet {

Task<Status> EarlyFeatures::open() {
  for (const auto& feature : all_) CO_TRY_STATUS(co_await feature->open());
  co_return Status{};
}

void EarlyFeatures::add_to(NodeServices& services) {
  for (const auto& feature : all_) feature->add_to(services);
}

Task<Status> EarlyFeatures::store() {
  Status first;
  for (const auto& feature : all_)
    if (Status stored = co_await feature->store(); first) first = std::move(stored);
  co_return first;
}

Task<void> EarlyFeatures::on_table_created(Shard& shard, TableRef table) {
  for (const auto& feature : all_) co_await feature->on_table_created(shard, table);
}

Task<void> EarlyFeatures::before_rows_are_removed(std::vector<TableRef> tables) {
  for (const auto& feature : all_) co_await feature->before_rows_are_removed(tables);
}

Task<void> EarlyFeatures::before_copy(NodeId to, const std::vector<Mutation>& mutations) {
  for (const auto& feature : all_) co_await feature->before_copy(to, mutations);
}

Task<Result<std::vector<UplinkOfNode>>> EarlyFeatures::list_uplinks() {
  std::vector<UplinkOfNode> rows;
  for (const auto& feature : all_) CO_TRY_STATUS(co_await feature->list_uplinks(rows));
  co_return rows;
}

}  // namespace ringlet
