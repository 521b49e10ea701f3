// A horizon follows max_age in steps, so the report has the later of the two.
#include "net/admin/import_report.h"

#include "core/base/json.h"
#include "core/data/retention_limits.h"
#include "core/node/node.h"
#include "core/query/write_admission.h"
#include "net/admin/answers.h"

namespace ringlet::http {

void ImportReport::commit(const ingest::Batch& batch) {
  lines_.commit(batch);
  conflicts_.add(batch.conflicts());
  for (const ingest::Rejection& rejection : batch.rejections()) {
    if (rejected_.size() < kLinesMax) rejected_.push_back(rejection.source);
    if (errors_.size() < kErrorsMax) errors_.push_back(rejection.error.detail);
  }
}

Response ImportReport::response(Node& node, const std::string& keyspace, const Identity& who) const {
  using Json = nlohmann::ordered_json;
  const Shard& shard = node.shards()[ShardId{0}];
  const auto aged = [now = node.time().now().raw](uint64_t max_age_seconds) {
    return max_age_seconds == 0 ? kNoTimestamp.raw : now - static_cast<int64_t>(max_age_seconds) * 1'000'000;
  };
  const KeyspaceRef found = shard.schema->keyspace(keyspace);
  const bool limits_new_tables = found && (found->options.max_bytes != 0 || found->options.max_age_seconds != 0);
  std::string horizons;  // the name of a table needs no escapes
  if (found)
    for (const auto& [name, table] : found->tables) {
      const RetentionLimits limits = retention_limits(table->options);
      const int64_t horizon = std::max(shard.horizons.current->of(table->id).raw, aged(limits.max_age_seconds));
      if ((limits_new_tables || limits.any() || horizon != kNoTimestamp.raw) &&
          check_may_write(*shard.schema, who, *table))
        horizons += (horizons.empty() ? "\"" : ",\"") + name + "\":" + std::to_string(horizon);
    }
  std::string rejections;  // as text, which takes a tenth of the memory
  for (size_t i = 0; i < rejected_.size(); ++i)
    rejections += (i == 0 ? R"({"line":)" : R"(,{"line":)") + std::to_string(rejected_[i]) +
                  (i < errors_.size() ? R"(,"error":)" + dump(Json(errors_[i])) : "") + '}';
  return {.body = R"({"stored":)" + std::to_string(lines_.stored()) + R"(,"rejected":)" +
                  std::to_string(lines_.rejected()) + R"(,"rejections":[)" + rejections + R"(],"horizons":{)" +
                  horizons + R"(},"new_table_horizon":)" +
                  (limits_new_tables ? std::to_string(aged(found->options.max_age_seconds)) : "null") +
                  R"(,"deleted":)" + std::to_string(conflicts_.deleted) + R"(,"edited":)" +
                  std::to_string(conflicts_.edited) + R"(,"replaced":)" + std::to_string(conflicts_.replaced) + "}\n"};
}

}  // namespace ringlet::http
