// The table option `series`, which corrects what description.h infers: series = {'key': 'site, sensor', 'time': 'at'}. It also
// describes meters, for all fields or for one: series = {'meter': 'lifetime', 'max_rate.kwh': '50/h'}. Pure.
//
// It is in the table's extensions, from format version 4 on. Version 1 (core/base/fields.h): the version, the time column, whether
// the key is given, and the key's columns. Version 2, from format version 5 on and only if it describes meters, adds those: each has
// a field's name, its kind and its largest rate as written.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/data/schema.h"
#include "core/series/meter_facts.h"

namespace ringlet::series {

inline constexpr uint32_t kSeriesOptionFormat = 4, kMeterOptionFormat = 5;

struct MeterOption {
  MeterKind kind = MeterKind::inferred;
  std::string max_rate = {};  // like "50/h", or empty

  friend bool operator==(const MeterOption&, const MeterOption&) = default;
};

struct SeriesOption {
  std::string time;  // empty: inferred
  // The columns that identify a series. The primary key's other columns are buckets before the time, and ties after it.
  std::optional<std::vector<std::string>> key;
  std::map<std::string, MeterOption> meters = {};  // by field. "" stands for all fields

  bool any() const { return !time.empty() || key.has_value() || !meters.empty(); }
  friend bool operator==(const SeriesOption&, const SeriesOption&) = default;
};

Bytes encode_series_option(const SeriesOption& option);
Result<SeriesOption> decode_series_option(BytesView bytes);

SeriesOption series_option(const TableOptions& options);
void set_series_option(TableOptions& options, const SeriesOption& option);
void rename_in_series_option(TableOptions& options, const std::string& from, const std::string& to);
void forget_missing_meters(Table& table);  // removes what the option says about fields that the table lacks
MeterFacts meter_facts(const SeriesOption& option, const std::string& field);

// The option's map in CQL, whose names are written as in a statement. Errc::config.
Result<SeriesOption> parse_series_option(const std::map<std::string, std::string>& given);
std::map<std::string, std::string> series_option_map(const SeriesOption& option);

bool can_be_time(const Column& column);
Status check_series_option(const Table& table);  // Errc::config if it does not fit the table's columns

}  // namespace ringlet::series
