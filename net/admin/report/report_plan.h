// ReportPlan: the series of a report, and its questions to the planner (core/series/statements.h). It aggregates nothing itself. Pure.
//
// Always holds
//   - it holds at most kReportSeriesMax series and kReportColumnsMax columns, and a bounded number of bytes for their keys and buckets
#pragma once

#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "core/series/description.h"
#include "core/series/statements.h"
#include "core/series/tags.h"
#include "net/admin/report/report_period.h"

namespace ringlet::http {

inline constexpr size_t kReportSeriesMax = 2000, kReportColumnsMax = 10'000;
inline constexpr const char* kReportAggregates = "avg|mean|min|max|sum|count|first|last|increase|time_weighted_avg";

class ReportPlan {
 public:
  using Row = std::span<const std::optional<BytesView>>;
  using Key = std::vector<Bytes>;
  using Series = std::pair<std::string, Key>;  // with its name

  // A series is selected if it has all tags of any one list, or if there is no list. `columns` may be empty if there is only one choice.
  static Result<ReportPlan> make(TableRef table, const std::vector<std::string>& columns, const std::string& aggregate,
                                 std::vector<series::TagList> selection);

  series::Statement listing() const;
  Status add_listed(Row row);
  const std::set<Series>& all_series() const { return series_; }
  // The report has a column for each field of each series. Its name includes the field only if there are several.
  const std::vector<series::Field>& fields() const { return fields_; }
  std::string column_name(const Series& one, const series::Field& field) const;

  // A row has the window's start if the block has several, and then the value. Of several rows for a window, the last one counts.
  series::Statement values_of(const Key& key, const series::Field& field, const ReportBlock& block,
                              const series::WindowRule& rule) const;
  double value_without_row() const;  // NaN: none

 private:
  Status choose_fields(const std::vector<std::string>& columns);
  Status add_field(const std::string& column);
  Status add_selecting_column(const std::string& tag_name);
  void add_buckets(Row row);
  std::string table_name() const;

  TableRef table_;
  series::Description description_;
  std::vector<series::Field> fields_;
  std::string aggregate_;
  std::vector<series::TagList> selection_;
  series::Columns key_;     // with the undecided columns, which queries keep apart
  series::Columns listed_;  // the partition key, the rest of key_, and the static columns that select series
  std::set<Series> series_;
  // The values of each bucket by its place in the partition key. If there are too many, this is empty and statements filter instead.
  std::map<size_t, std::set<Bytes>> buckets_;
  size_t series_bytes_ = 0, bucket_bytes_ = 0;
};

}  // namespace ringlet::http
