// A stored option that cannot be read counts as none.
#include "core/series/series_option.h"

#include <algorithm>
#include <cctype>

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
};

void option_fields(Fields& f, OptionRecord& record) {
  f.version(1);
  f(record.time, record.has_key, record.key);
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

}  // namespace

Bytes encode_series_option(const SeriesOption& option) {
  return encode_record(
      OptionRecord{option.time, option.key.has_value(), option.key.value_or(std::vector<std::string>())},
      option_fields);
}

Result<SeriesOption> decode_series_option(BytesView bytes) {
  TRY(OptionRecord record, decode_record<OptionRecord>(bytes, option_fields, "the table option series"));
  SeriesOption option{.time = std::move(record.time)};
  if (record.has_key) option.key = std::move(record.key);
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

Result<SeriesOption> parse_series_option(const std::map<std::string, std::string>& given) {
  SeriesOption option;
  for (const auto& [entry, list] : given) {
    if (entry != "key" && entry != "time") return bad_option("'" + entry + "' is unknown: use 'key' and 'time'");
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
