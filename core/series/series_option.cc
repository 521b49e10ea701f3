// A stored option that cannot be read counts as none.
#include "core/series/series_option.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <cmath>

#include "core/base/fields.h"
#include "core/data/identifier.h"
#include "core/series/description.h"

namespace ringlet::series {
namespace {

constexpr const char* kSeriesExtension = "ringlet.series";

struct OptionRecord {
  std::string time;
  bool has_key = false;
  std::vector<std::string> key;
  std::vector<std::pair<std::string, MeterOption>> meters;
};

constexpr std::array<std::string_view, 4> kMeterKindNames{"", "lifetime", "resetting", "net"};

// Per millisecond, or 0 unless the text is like "2.5/h".
double rate_in(std::string_view text) {
  constexpr std::pair<std::string_view, double> kUnits[] = {{"/s", 1e3}, {"/m", 6e4}, {"/h", 3.6e6}, {"/d", 8.64e7}};
  constexpr size_t kRateBytesMax = 32;
  for (const auto& [unit, milliseconds] : kUnits) {
    if (!text.ends_with(unit) || text.size() > kRateBytesMax) continue;
    double amount = 0;
    const std::string_view digits = text.substr(0, text.size() - unit.size());
    const char* const end = std::from_chars(digits.data(), digits.data() + digits.size(), amount).ptr;
    const bool is_number = end == digits.data() + digits.size();
    return is_number && std::isfinite(amount) && amount > 0 ? amount / milliseconds : 0;
  }
  return 0;
}

void option_fields(Fields& f, OptionRecord& record) {
  const uint8_t version = f.version(record.meters.empty() ? 1 : 2, 1, 2);
  f(record.time, record.has_key, record.key);
  if (version < 2) return;
  f.list(record.meters, [&f](std::pair<std::string, MeterOption>& entry) {
    MeterOption& meter = entry.second;
    f(entry.first);
    f.choice(meter.kind, MeterKind::net);
    f(meter.max_rate);
    f.require(meter.max_rate.empty() ? meter.kind != MeterKind::inferred : rate_in(meter.max_rate) > 0);
  });
}

std::unexpected<Error> bad_option(const std::string& why) { return fail(Errc::config, "series: " + why); }

// Removes one name and the spaces around it from the text. Returns "" if the text does not begin with a name.
std::string take_name(std::string_view& text) {
  const auto skip_spaces = [&text] { text.remove_prefix(std::min(text.find_first_not_of(' '), text.size())); };
  skip_spaces();
  std::string name;
  for (; !text.empty() && !std::string_view(" ,\"").contains(text[0]); text.remove_prefix(1))
    name += static_cast<char>(std::tolower(static_cast<unsigned char>(text[0])));
  for (const bool is_quoted = name.empty(); is_quoted && text.starts_with('"');) {
    const size_t end = text.find('"', 1);
    if (end == std::string_view::npos) return {};
    name += text.substr(1, end - 1);
    text.remove_prefix(end + 1);
    if (text.starts_with('"')) name += '"';
  }
  skip_spaces();
  return name;
}

Result<std::vector<std::string>> names_in(const std::string& list) {
  std::vector<std::string> names;
  if (list.empty()) return names;
  for (std::string_view rest = list;; rest.remove_prefix(1)) {
    names.push_back(take_name(rest));
    if (names.back().empty() || (!rest.empty() && rest[0] != ','))
      return bad_option("'" + list + "' is not a list of columns: write it like 'room, \"Sensor ID\"'");
    if (rest.empty()) return names;
  }
}

// `entry` is "meter" or "max_rate", perhaps with a dot and a field.
Status parse_meter_entry(const std::string& entry, const std::string& value, SeriesOption& option) {
  const size_t dot = entry.find('.');
  std::string field;
  if (dot != std::string::npos) {
    TRY(const std::vector<std::string> names, names_in(entry.substr(dot + 1)));
    if (names.size() != 1) return bad_option("'" + entry + "' must name one field after the dot");
    field = names[0];
  }
  MeterOption& meter = option.meters[field];
  if (entry.starts_with("max_rate")) {
    meter.max_rate = value;
    if (rate_in(value) > 0) return {};
    return bad_option("'" + value + "' is not a rate: write a positive number and /s, /m, /h or /d, as in '50/h'");
  }
  const auto* const name =
      std::find(kMeterKindNames.data() + 1, kMeterKindNames.data() + kMeterKindNames.size(), value);
  if (name == kMeterKindNames.data() + kMeterKindNames.size())
    return bad_option("'" + value + "' is not a kind of meter: use 'lifetime', 'resetting' or 'net'");
  meter.kind = static_cast<MeterKind>(name - kMeterKindNames.data());
  return {};
}

bool has_numeric_field(const Description& description, const std::string& name) {
  const Field* const field = description.field(name);
  return field != nullptr && field->name == name && !field->numbers.empty();
}

}  // namespace

Bytes encode_series_option(const SeriesOption& option) {
  return encode_record(OptionRecord{option.time,
                                    option.key.has_value(),
                                    option.key.value_or(std::vector<std::string>()),
                                    {option.meters.begin(), option.meters.end()}},
                       option_fields);
}

Result<SeriesOption> decode_series_option(BytesView bytes) {
  TRY(OptionRecord record, decode_record<OptionRecord>(bytes, option_fields, "the table option series"));
  SeriesOption option{.time = std::move(record.time)};
  if (record.has_key) option.key = std::move(record.key);
  option.meters.insert(record.meters.begin(), record.meters.end());
  return option;
}

SeriesOption series_option(const TableOptions& options) {
  const auto found = options.extensions.find(kSeriesExtension);
  return found == options.extensions.end() ? SeriesOption{}
                                           : decode_series_option(found->second).value_or(SeriesOption{});
}

void set_series_option(TableOptions& options, const SeriesOption& option) {
  options.extensions.erase(kSeriesExtension);
  if (option.any()) options.extensions[kSeriesExtension] = encode_series_option(option);
}

void rename_in_series_option(TableOptions& options, const std::string& from, const std::string& to) {
  SeriesOption option = series_option(options);
  if (option.time == from) option.time = to;
  if (option.key) std::ranges::replace(*option.key, from, to);
  set_series_option(options, option);
}

void forget_missing_meters(Table& table) {
  SeriesOption option = series_option(table.options);
  if (option.meters.empty()) return;
  const Description description = describe(table);
  std::erase_if(option.meters, [&](const auto& entry) {
    return !entry.first.empty() && !has_numeric_field(description, entry.first);
  });
  set_series_option(table.options, option);
}

MeterFacts meter_facts(const SeriesOption& option, const std::string& field) {
  MeterFacts facts;
  for (const std::string& name : {std::string(), field}) {
    const auto found = option.meters.find(name);
    if (found == option.meters.end()) continue;
    if (found->second.kind != MeterKind::inferred) facts.kind = found->second.kind;
    if (!found->second.max_rate.empty()) facts.max_rate = rate_in(found->second.max_rate);
  }
  return facts;
}

Result<SeriesOption> parse_series_option(const std::map<std::string, std::string>& given) {
  SeriesOption option;
  for (const auto& [entry, list] : given) {
    if (const std::string word = entry.substr(0, entry.find('.')); word == "meter" || word == "max_rate") {
      TRY_STATUS(parse_meter_entry(entry, list, option));
      continue;
    }
    if (entry != "key" && entry != "time")
      return bad_option("'" + entry + "' is unknown: use 'key', 'time', 'meter' and 'max_rate'");
    TRY(std::vector<std::string> names, names_in(list));
    if (entry == "key")
      option.key = std::move(names);
    else if (names.size() == 1)
      option.time = std::move(names[0]);
    else
      return bad_option("'time' must name one column");
  }
  return option;
}

std::map<std::string, std::string> series_option_map(const SeriesOption& option) {
  std::map<std::string, std::string> entries;
  if (!option.time.empty()) entries["time"] = quote_if_needed(option.time);
  for (const auto& [field, meter] : option.meters) {
    const std::string suffix = field.empty() ? "" : "." + quote_if_needed(field);
    if (meter.kind != MeterKind::inferred) entries["meter" + suffix] = kMeterKindNames[static_cast<size_t>(meter.kind)];
    if (!meter.max_rate.empty()) entries["max_rate" + suffix] = meter.max_rate;
  }
  if (!option.key) return entries;
  std::string& list = entries["key"];
  for (const std::string& name : *option.key) list += (list.empty() ? "" : ", ") + quote_if_needed(name);
  return entries;
}

bool can_be_time(const Column& column) {
  return column.kind == ColumnKind::clustering &&
         (column.type->kind == TypeKind::timestamp || column.type->kind == TypeKind::timeuuid);
}

Status check_series_option(const Table& table) {
  const SeriesOption option = series_option(table.options);
  if (!option.any()) return {};
  const Description description = describe(table);
  if (!option.time.empty() && (!description.has_readings() || description.time->name != option.time))
    return bad_option(quote_if_needed(option.time) +
                      " cannot be the time: name a clustering column of type timestamp or timeuuid");
  if (!description.has_readings())
    return bad_option("the table holds no readings, because it has no clustering column of type timestamp or timeuuid");
  for (const auto& [field, meter] : option.meters)
    if (!field.empty() && !has_numeric_field(description, field))
      return bad_option("the table has no numeric field " + quote_if_needed(field) +
                        ": name one after the dot, or none for all fields");
  if (!option.key) return {};
  for (const std::string& name : *option.key) {
    const Column* column = table.find(name);
    if (column == nullptr)
      return bad_option("the table has no column " + quote_if_needed(name) + ": name columns of its primary key");
    if (column->kind > ColumnKind::clustering)
      return bad_option(quote_if_needed(name) +
                        " cannot identify a series, because it is not in the primary key: use a new table that has it "
                        "there, as an MQTT rule with --key creates");
    if (std::ranges::count(*option.key, name) > 1)
      return bad_option(quote_if_needed(name) + " occurs twice in 'key': name it once");
    if (!description.is_key(*column))
      return bad_option(quote_if_needed(name) + " holds the time: leave it out of 'key'");
  }
  return {};
}

}  // namespace ringlet::series
