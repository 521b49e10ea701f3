// append_series_key() of core/features/ingest writes the tag sets that this file reads.
#include "core/series/tags.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/data/json_value.h"
#include "core/data/text_value.h"

namespace ringlet::series {

void parse_tag_set(std::string_view text, TagList& tags) {
  if (text == "-") return tags.clear();
  size_t count = 0;
  const auto begin_tag = [&] {
    if (count == tags.size()) tags.emplace_back();
    tags[count].first.clear();
    tags[count].second.clear();
    return &tags[count++];
  };
  auto* tag = begin_tag();
  bool is_value = false;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == ',') {
      if (!std::exchange(is_value, false)) break;
      tag = begin_tag();
    } else if (text[i] == '=' && !is_value) {
      is_value = true;
    } else {
      if (text[i] == '\\' && i + 1 < text.size() && std::string_view(",= ").contains(text[i + 1])) ++i;
      (is_value ? tag->second : tag->first) += text[i];
    }
  }
  tags.resize(count);
  if (!is_value) tags = {{kTagSetColumn, std::string(text)}};
}

TagList parse_tag_set(std::string_view text) {
  TagList tags;
  parse_tag_set(text, tags);
  return tags;
}

std::string_view name_in_tag_set(const Column& column) {
  std::string_view name = column.name;
  if (name.ends_with(kTagSuffix)) name.remove_suffix(kTagSuffix.size());
  return name;
}

std::optional<Bytes> tag_value(const Description& description, const Column& column,
                               std::span<const BytesView> partition_key, BytesView static_row, Seconds now) {
  MUST(partition_key.size() == description.table->partition_key.size());
  if (column.kind == ColumnKind::partition_key) return Bytes(partition_key[column.position]);
  MUST(column.kind == ColumnKind::static_);
  if (!static_row.empty()) {
    RowReader cells(static_row);
    for (CellView cell; cells.next(cell);)
      if (cell.column == column.id && cell.live_at(now) && cell.at > description.table->dropped_at(cell.column))
        return Bytes(cell.value);
  }
  const Column* tag_set = description.tag_set;
  if (tag_set == nullptr || tag_set->kind != ColumnKind::partition_key || column.type->kind != TypeKind::text)
    return std::nullopt;
  const std::string_view name = name_in_tag_set(column);
  for (auto& [tag, value] : parse_tag_set(partition_key[tag_set->position]))
    if (tag == name) return std::move(value);
  return std::nullopt;
}

TagList identifying_tags(const Description& description, std::span<const BytesView> partition_key) {
  TagList tags;
  for (const Column* column : description.key) {
    if (column->kind != ColumnKind::partition_key) break;
    const std::string text = text_of(*column->type, partition_key[column->position]);
    for (auto& [name, value] : column == description.tag_set ? parse_tag_set(text) : TagList{{column->name, text}}) {
      if (std::ranges::count(tags, name, &TagList::value_type::first) > 0) name += kTagSuffix;
      tags.emplace_back(std::move(name), std::move(value));
    }
  }
  return tags;
}

std::string text_of(const Type& type, BytesView bytes) {
  return type.kind < TypeKind::list ? show_text(type.kind, bytes) : to_json(type, bytes);
}

}  // namespace ringlet::series
