// The two messages, and the site's use of them.
#include "core/features/fleet/intake/column_list.h"

#include <array>

#include "core/base/fields.h"
#include "core/base/limits.h"
#include "core/base/utf8.h"
#include "core/data/identifier.h"
#include "core/features/uplink/records.h"
#include "core/series/description.h"
#include "core/series/series_option.h"

namespace ringlet {
namespace {

void name_field(Fields& f, std::string& name) {
  f(name);
  f.require(name.size() <= kListedNameBytesMax && is_valid_utf8(name));
}

void type_field(Fields& f, TypeRef& type) {
  Bytes bytes;
  ByteWriter out(bytes);
  if (!f.is_reading()) encode_type(*type, out);
  f(bytes);
  if (!f.is_reading()) return;
  ByteReader in(bytes);
  if (bytes.size() <= kListedTypeBytesMax) type = decode_type(in).value_or(nullptr);
  f.require(type && in.done());
}

void list_fields(Fields& f, ColumnList& list) {
  f.version(1);
  for (std::string* name : {&list.keyspace, &list.table, &list.names.database, &list.names.measurement})
    name_field(f, *name);
  std::set<std::string> seen{series::kSiteColumn, ""};
  ColumnKind last = ColumnKind::partition_key;
  f.list(list.columns, [&](Column& column) {
    name_field(f, column.name);
    type_field(f, column.type);
    f.choice(column.kind, ColumnKind::regular);
    f(column.descending);
    f.require(seen.insert(column.name).second && list.columns.size() < kColumnsMax &&
              std::exchange(last, column.kind) <= column.kind);
  });
  f.require(!list.columns.empty() && list.columns.front().kind == ColumnKind::partition_key);
  f.trailing(list.series);
  f.trailing(list.meters);
}

void hub_table_fields(Fields& f, HubTable& table) {
  f.version(1);
  f(table.name, table.incarnation, table.renamed, table.refusal);
}

// Removes a name or one other character from the front of the text, and returns the name. Keywords are in upper case.
std::string take_name(std::string_view& text) {
  std::string name;
  size_t end = std::min(text.size(), text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_"));
  if (text.front() == '"') {
    for (end = 1; end < text.size(); name += text[end++]) {
      if (text[end] != '"') continue;
      ++end;
      if (!text.substr(end).starts_with('"')) break;  // two quotes stand for one
    }
  } else {
    name = text.substr(0, end);
  }
  text.remove_prefix(std::max<size_t>(end, 1));
  return name;
}

ColumnList list_of(const Table& table) {
  ColumnList list{table.keyspace, table.name, original_names(table)};
  for (const Column* column : table.star())
    if (column->name != series::kSiteColumn) list.columns.push_back(*column);
  series::SeriesOption option = series::series_option(table.options);
  if (option.key)
    std::ranges::replace(*option.key, std::string(series::kSiteColumn),
                         series::kSiteColumn + std::string(series::kTagSuffix));
  if (!option.any()) return list;
  if (!option.meters.empty()) list.meters = series::encode_series_option({.meters = std::exchange(option.meters, {})});
  list.series = series::encode_series_option(option);
  return list;
}

}  // namespace

Bytes encode_column_list(const ColumnList& list) { return encode_record(list, list_fields); }

Result<ColumnList> decode_column_list(BytesView bytes) {
  constexpr size_t kListBytesMax = 64u << 10;
  if (bytes.size() <= kListBytesMax)
    if (auto list = decode_record<ColumnList>(bytes, list_fields, "")) return list;
  return fail(Errc::config,
              "the list of columns is malformed, or exceeds 64 KiB in all, 255 bytes in a name or 4 KiB in a type: "
              "limit the uplink to fewer columns");
}

Bytes encode_hub_table(const HubTable& table) { return encode_record(table, hub_table_fields); }

Result<HubTable> decode_hub_table(BytesView bytes) {
  return decode_record<HubTable>(bytes, hub_table_fields, "the hub's response to a list of columns");
}

bool HubTable::lacks(const std::string& column) const {
  const auto found = renamed.find(column);
  return found != renamed.end() && found->second.empty();
}

std::vector<TargetColumn> HubTable::columns_of(const Table& table) const {
  std::vector<TargetColumn> all;
  for (const Column* column : table.star())
    if (!lacks(column->name)) all.push_back({column->name, column->kind <= ColumnKind::clustering});
  return all;
}

// Sites share prepared statements. The comment keeps another site from reviving an ID for a new table whose types differ.
Result<std::string> HubTable::translate(std::string_view statement, const Table& table) const {
  const std::string keyspace = quote_if_needed(table.keyspace) + ".",
                    qualified = keyspace + quote_if_needed(table.name);
  std::string text = "/*" + std::to_string(incarnation) + "*/";
  for (bool has_table = false; !statement.empty();) {
    if (!has_table && statement.starts_with(qualified)) {
      has_table = true;
      text += keyspace + quote_if_needed(name);
      statement.remove_prefix(qualified.size());
      continue;
    }
    const std::string_view before = statement;
    const auto found = renamed.find(take_name(statement));
    if (found == renamed.end() || text.back() == '.' || text.back() == '[')  // a user type's field, or a function
      text += before.substr(0, before.size() - statement.size());
    else if (found->second.empty())
      return fail(Errc::config, refusal);
    else
      text += quote_if_needed(found->second);
  }
  return text;
}

bool is_site_uplink(const UplinkSettings& settings) {
  return !settings.site.empty() && settings.user.starts_with("site/");
}

Task<Result<HubTable>> declare_columns(UplinkTarget& hub, TableRef table, Instant deadline) {
  ColumnList list = list_of(*table);
  Result<Bytes> response = co_await hub.call(CallKind::columns, encode_column_list(list), deadline);
  const std::array additions{&list.meters, &list.series};  // the newest first
  for (std::optional<Bytes>* newer : additions)
    if (!response && response.error().code == Errc::config && std::exchange(*newer, std::nullopt))
      response = co_await hub.call(CallKind::columns, encode_column_list(list), deadline);
  if (!response) co_return fail(std::move(response).error());
  co_return decode_hub_table(*response);
}

}  // namespace ringlet
