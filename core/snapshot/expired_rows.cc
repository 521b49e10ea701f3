// Each file is counted by itself, so a row that another file updates is counted too.
#include "core/snapshot/expired_rows.h"

#include "core/base/numbers.h"
#include "core/data/retention_limits.h"
#include "core/data/time_text.h"
#include "core/env/executor.h"

namespace ringlet {

Timestamp horizon_by_age(const RetentionLimits& limits, Timestamp now) {
  const auto max_age = static_cast<int64_t>(limits.max_age_seconds);
  return max_age == 0 ? kNoTimestamp : Timestamp{now.raw - max_age * 1'000'000};
}

Timestamp horizon_of_target(const RestoreTarget& target, const Horizons& horizons, Timestamp now) {
  return std::max(horizons.of(target.to->id), horizon_by_age(retention_limits(target.to->options), now));
}

Task<Result<uint64_t>> count_rows_below(SstableReader& file, Timestamp horizon, std::function<Status()> going_on) {
  constexpr uint64_t kStepFragments = 4096;
  uint64_t rows = 0;
  if (file.statistics().min_timestamp >= horizon) co_return rows;
  const ReadRange everything;
  const auto stream = file.stream(everything);
  for (uint64_t seen = 1;; ++seen) {
    Fragment fragment;
    CO_TRY(const Step step, stream->next(fragment));
    if (step == Step::end) co_return rows;
    if (step == Step::fragment && fragment.kind == Fragment::Kind::row && is_below_horizon(fragment.row, horizon))
      ++rows;
    if (seen % kStepFragments != 0) continue;
    CO_TRY_STATUS(going_on());
    co_await Executor::current()->yield_if_due();
  }
}

Error expired_rows_error(const Table& table, uint64_t rows, Timestamp horizon) {
  return {Errc::invalid, "the retention of " + table.keyspace + "." + table.name + " would remove up to " +
                             counted(rows, "row") + " of the snapshot, written before " +
                             timestamp_text(horizon.raw / 1000) +
                             ". Nothing was restored: raise or remove the retention first, use --incomplete to restore "
                             "only the newer rows, or restore "
                             "--as a table that you create with the same columns and no retention"};
}

std::optional<std::string> rows_over_limit(const Table& saved, const Table& to, uint64_t bytes_before,
                                           uint64_t bytes_after) {
  const uint64_t limit = retention_limits(to.options).max_bytes, before = retention_limits(saved.options).max_bytes;
  const bool is_tighter = before == 0 || limit < before || bytes_after > bytes_before;
  if (limit == 0 || bytes_after <= limit || !is_tighter) return std::nullopt;
  const std::string name =
      retention_limits(to.options).is_shared ? "the keyspace " + to.keyspace : to.keyspace + "." + to.name;
  return "the oldest rows of " + name + ", because a node gets about " + byte_size(bytes_after) +
         " of it and its max_bytes is " + byte_size(limit);
}

Error over_limit_error(const std::string& rows) {
  return {Errc::invalid, "retention would remove " + rows +
                             ". Nothing was restored: create or alter it with a higher max_bytes first, or use "
                             "--incomplete to keep only the newest rows"};
}

}  // namespace ringlet
