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
  for (const ingest::Rejection& rejection : batch.rejections()) {
    if (rejected_.size() < kLinesMax) rejected_.push_back(rejection.source);
    if (errors_.size() < kErrorsMax) errors_.push_back(rejection.error.detail);
  }
}

Response ImportReport::response(Node& node, const std::string& keyspace, const Identity& who) const {
  using Json = nlohmann::ordered_json;
  const Shard& shard = node.shards()[ShardId{0}];
  Json horizons = Json::object();
  if (const auto found = shard.schema->keyspace(keyspace))
    for (const auto& [name, table] : found->tables) {
      const RetentionLimits limits = retention_limits(table->options);
      int64_t horizon = shard.horizons.current->of(table->id).raw;
      if (limits.max_age_seconds != 0)
        horizon = std::max(horizon, node.time().now().raw - static_cast<int64_t>(limits.max_age_seconds) * 1'000'000);
      if ((limits.any() || horizon != kNoTimestamp.raw) && check_may_write(*shard.schema, who, *table))
        horizons[name] = horizon;
    }
  std::string rejections;  // as text, which takes a tenth of the memory
  for (size_t i = 0; i < rejected_.size(); ++i)
    rejections += (i == 0 ? R"({"line":)" : R"(,{"line":)") + std::to_string(rejected_[i]) +
                  (i < errors_.size() ? R"(,"error":)" + dump(Json(errors_[i])) : "") + '}';
  return {.body = R"({"stored":)" + std::to_string(lines_.stored()) + R"(,"rejected":)" +
                  std::to_string(lines_.rejected()) + R"(,"rejections":[)" + rejections + R"(],"horizons":)" +
                  dump(horizons) + "}\n"};
}

}  // namespace ringlet::http
