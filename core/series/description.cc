// The primary key is described first, and then the regular columns are gathered into fields.
#include "core/series/description.h"

#include <algorithm>
#include <array>
#include <map>

#include "core/base/must.h"
#include "core/data/rollup_note.h"
#include "core/series/series_option.h"

namespace ringlet::series {
namespace {

constexpr std::array kNumbersByPrecedence = {TypeKind::double_, TypeKind::decimal, TypeKind::float_, TypeKind::varint,
                                             TypeKind::bigint,  TypeKind::counter, TypeKind::int_,   TypeKind::smallint,
                                             TypeKind::tinyint, TypeKind::boolean};

bool is_named(const Column& column, std::string_view name, TypeKind type) {
  return column.name == name && column.type->kind == type;
}

bool has_regular(const Table& table, std::string_view name, TypeKind type) {
  const Column* column = table.find(name);
  return column != nullptr && column->kind == ColumnKind::regular && column->type->kind == type;
}

std::string_view without_suffix(std::string_view name, std::string_view suffix) {
  return name.ends_with(suffix) ? name.substr(0, name.size() - suffix.size()) : name;
}

bool looks_like_bucket(const Column& column) {
  constexpr std::array<std::string_view, 7> kNames = {"bucket", "date", "day", "hour", "month", "week", "year"};
  if (column.type->kind == TypeKind::date) return true;
  if (column.kind != ColumnKind::partition_key) return false;
  return column.type->kind == TypeKind::timestamp || std::ranges::count(kNames, column.name) > 0 ||
         column.name.ends_with("_bucket");
}

Columns& list_for(const Column& column, bool follows_time, const SeriesOption& option, Description& description) {
  if (option.key) {
    if (&column == description.site || std::ranges::count(*option.key, column.name) > 0) return description.key;
    return follows_time ? description.ties : description.buckets;
  }
  if (follows_time) return column.type->kind == TypeKind::text ? description.key : description.undecided;
  return description.time != nullptr && looks_like_bucket(column) ? description.buckets : description.key;
}

// At a hub, a site's own tag `site` keeps its suffix, because the hub's column has that name.
void add_tag(const Column& column, Description& description) {
  const bool is_beside_site = description.site != nullptr && column.name.starts_with("site::tag");
  description.tags.push_back(
      {is_beside_site ? column.name : std::string(without_suffix(column.name, kTagSuffix)), &column});
}

void describe_key(const Table& table, Description& description) {
  const SeriesOption option = series_option(table.options);
  bool follows_time = false;
  for (const auto* columns : {&table.partition_key, &table.clustering})
    for (const Column& column : *columns) {
      if (&column == description.time) {
        follows_time = true;
      } else if (follows_time && is_named(column, kNanosColumn, TypeKind::int_)) {
        description.nanos = &column;
      } else {
        list_for(column, follows_time, option, description).push_back(&column);
        add_tag(column, description);
        if (is_named(column, kTagSetColumn, TypeKind::text)) description.tag_set = &column;
      }
    }
  description.is_standard = table.partition_key.size() == (description.site != nullptr ? 2 : 1) &&
                            description.tag_set == &table.partition_key.back() && table.clustering.size() == 2 &&
                            description.nanos != nullptr;
  const auto is_bigint = [](const Column& column) { return column.type->kind == TypeKind::bigint; };
  if (!description.has_readings() && std::ranges::count_if(table.clustering, is_bigint) == 1)
    description.ticks = &*std::ranges::find_if(table.clustering, is_bigint);
}

// Whether the text is like "::float". A hub appends a number to a name that is taken.
bool is_suffix_for(std::string_view text, const Type& type) {
  return text.substr(0, text.find_last_not_of("0123456789") + 1) == sibling_name("", type);
}

// The name of the column whose sibling this one is, or its own. In a roll-up, "v::float_avg" is a sibling of v_avg.
std::string first_name_of(const Column& column, const Description& description) {
  const Table& table = *description.table;
  std::string name = column.name;
  if (const size_t at = name.rfind("::");
      at != std::string::npos && is_suffix_for(std::string_view(name).substr(at), *column.type)) {
    const std::string stem = name.substr(0, at);
    const Column* first = table.find(stem);
    if (first != nullptr
            ? first->kind == ColumnKind::regular && !same_type(*first->type, *column.type)
            : description.site != nullptr || std::ranges::count(table.dropped, stem, &DroppedColumn::name) > 0)
      name = stem;
  }
  if (!description.is_rollup) return name;
  for (const TypeKind kind : kNumbersByPrecedence) {
    const std::string infix = sibling_name("", *native_type(kind)) + '_';
    if (const size_t at = name.rfind(infix); at != std::string::npos) return name.erase(at, infix.size() - 1);
  }
  return name;
}

// Only a roll-up has several columns of one type in a field. They keep the order of the columns that they aggregate.
auto precedence_of(const Column* column) {
  const int by_name = column->name.contains("::float") ? 0 : 1 + static_cast<int>(column->name.contains("::"));
  return std::pair(std::ranges::find(kNumbersByPrecedence, column->type->kind), by_name);
}

void describe_fields(const Table& table, Description& description) {
  std::map<std::string, size_t> places;
  for (const Column& column : table.regulars) {
    if (&column == description.time || column.type->is_multi_cell() ||
        (description.is_rollup && column.name == kTallyColumn))
      continue;
    const auto [place, is_new] = places.try_emplace(first_name_of(column, description), description.fields.size());
    if (is_new) description.fields.push_back({.name = std::string(without_suffix(place->first, kFieldSuffix))});
    Field& field = description.fields[place->second];
    if (is_new || column.name == place->first) field.column = &column;
    if (holds_numbers(*column.type))
      field.numbers.insert(std::ranges::upper_bound(field.numbers, precedence_of(&column), {}, precedence_of), &column);
    else
      field.others.push_back(&column);
  }
}

}  // namespace

const Tag* Description::tag(std::string_view name) const {
  auto found = std::ranges::find_if(tags, [name](const Tag& one) { return one.column->name == name; });
  if (found == tags.end()) found = std::ranges::find(tags, name, &Tag::name);
  return found == tags.end() ? nullptr : &*found;
}

const Field* Description::field(std::string_view name) const {
  if (const Column* column = table->find(name); column != nullptr && column->kind == ColumnKind::regular)
    return field_of(*column);
  const auto found = std::ranges::find(fields, name, &Field::name);
  return found == fields.end() ? nullptr : &*found;
}

const Field* Description::field_of(const Column& column) const {
  for (const Field& one : fields)
    if (std::ranges::count(one.numbers, &column) + std::ranges::count(one.others, &column) > 0) return &one;
  return nullptr;
}

bool Description::is_key(const Column& column) const { return std::ranges::count(key, &column) > 0; }
bool Description::is_bucket(const Column& column) const { return std::ranges::count(buckets, &column) > 0; }

const Column* time_column(const Table& table) {
  if (const std::string chosen = series_option(table.options).time; !chosen.empty())
    if (const Column* column = table.find(chosen); column != nullptr && can_be_time(*column)) return column;
  for (const TypeKind kind : {TypeKind::timestamp, TypeKind::timeuuid})
    for (const Column& column : table.clustering)
      if (column.type->kind == kind) return &column;
  return has_regular(table, kTimeColumn, TypeKind::timestamp) ? table.find(kTimeColumn) : nullptr;
}

Description describe(const Table& table) {
  MUST(!table.partition_key.empty());
  Description description{.table = &table, .time = time_column(table)};
  if (table.partition_key.size() > 1 && is_named(table.partition_key[0], kSiteColumn, TypeKind::text))
    description.site = table.partition_key.data();
  description.is_rollup =
      has_regular(table, kSamplesColumn, TypeKind::bigint) &&
      (table.options.extensions.contains(kRollupExtension) || has_regular(table, kTallyColumn, TypeKind::blob) ||
       table.options.comment.starts_with(kRollupCommentStart));
  for (const Column& column : table.statics)
    if (!column.type->is_multi_cell() && !table.is_counter) add_tag(column, description);
  describe_key(table, description);
  describe_fields(table, description);
  return description;
}

bool holds_numbers(const Type& type) { return std::ranges::count(kNumbersByPrecedence, type.kind) > 0; }

std::string sibling_name(std::string_view column, const Type& type) {
  return std::string(column) + "::" + (type.kind == TypeKind::double_ ? "float" : to_cql(type));
}

}  // namespace ringlet::series
