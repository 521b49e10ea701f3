// The index names one partition for each value, which usually has a row. The other series of a value are read only if it has none.
#include "core/features/influxql/live_tag_values.h"

#include <map>
#include <set>

#include "core/data/keys.h"
#include "core/storage/series_index/entries.h"

namespace ringlet::influxql {
namespace {

class LiveValues {
 public:
  LiveValues(Execution& execution, const Measurement& measurement, const Column& tag, Window times,
             std::function<Status(const std::string&)> take)
      : execution_(execution),
        measurement_(measurement),
        tag_(tag),
        take_(std::move(take)),
        table_(execution, measurement),
        memory_(execution) {
    table_.scan.times = times;
  }

  Task<Result<bool>> run() {
    constexpr size_t kRangesAtOnce = 256;
    CO_TRY(const bool is_listed,
           co_await table_.list_values(tag_, [this](const ListedTagValue& listed) { return add(listed); }));
    if (!is_listed) co_return false;
    std::set<uint64_t> tokens;
    for (const auto& [value, token] : unproven_) tokens.insert(token);
    std::vector<ReadRange>& ranges = table_.scan.ranges;
    for (auto token = tokens.begin(); token != tokens.end(); ranges.clear()) {
      for (; token != tokens.end() && ranges.size() < kRangesAtOnce; ++token)
        ranges.push_back({series_index::first_prefix_of(*token), series_index::first_prefix_of(*token + 1)});
      CO_TRY_STATUS(co_await prove());
    }
    if (unproven_.empty()) co_return true;
    series::TagChoice choice{tag_.id, {}};
    for (const auto& [value, token] : unproven_) choice.values.push_back(value);
    series::add_clause({std::move(choice)}, table_.scan.tags);
    ranges.emplace_back();
    CO_TRY_STATUS(co_await prove());
    co_return true;
  }

 private:
  // A value costs a seek, which is worth several scanned series.
  bool add(const ListedTagValue& listed) {
    constexpr size_t kSeriesPerValueMin = 4, kNodeBytes = 128;
    if (!unproven_.try_emplace(Bytes(listed.value), listed.short_token).second) return true;
    return kSeriesPerValueMin * unproven_.size() <= listed.series && memory_.bytes() < execution_.bytes_max() / 4 &&
           memory_.add(kNodeBytes + listed.value.size());
  }

  Status take_partition(const series::Piece& piece) {
    if (!piece.has_rows) return {};
    TRY(const PartitionPrefix partition, read_partition_prefix(piece.prefix));
    const std::vector<BytesView> parts = split_partition_key(*measurement_.table, partition.partition_key);
    const auto value = series::tag_value(measurement_.description, tag_, parts, piece.static_row, table_.scan.now);
    return value && unproven_.erase(*value) != 0 ? take_(series::text_of(*tag_.type, *value)) : Status{};
  }

  Task<Status> prove() {
    Status status;
    while (status && !unproven_.empty()) {
      const Result<series::Piece*> piece = co_await table_.next();
      if (piece && *piece == nullptr) break;
      status = piece ? take_partition(**piece) : fail(piece.error());
    }
    co_await table_.close();
    co_return status;
  }

  Execution& execution_;
  const Measurement& measurement_;
  const Column& tag_;
  const std::function<Status(const std::string&)> take_;
  TableScan table_;
  Charge memory_;
  std::map<Bytes, uint32_t> unproven_;  // each with a short token
};

}  // namespace

Task<Result<bool>> list_live_values(Execution& execution, const Measurement& measurement, const Column& tag,
                                    Window times, std::function<Status(const std::string&)> take) {
  if (!series::is_indexed_tag(*measurement.table, tag)) co_return false;
  LiveValues values(execution, measurement, tag, times, std::move(take));
  co_return co_await values.run();
}

}  // namespace ringlet::influxql
