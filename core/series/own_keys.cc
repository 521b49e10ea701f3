// A column of the key comes before a tag of its name, so a device cannot claim a hub's `site` with a tag of its own.
#include "core/series/own_keys.h"

#include <algorithm>
#include <utility>

#include "core/base/planted.h"
#include "core/data/keys.h"

namespace ringlet::series {

Result<OwnKeys> OwnKeys::bind(const Table& table, const TagLimit& limit) {
  OwnKeys own(table);
  for (const auto& [tag, values] : limit.tags) {
    const Column* column = table.find(tag);
    if (column != nullptr && column->kind == ColumnKind::partition_key) {
      own.tests_.push_back({column, tag, &values});
      continue;
    }
    if (column == nullptr || column->kind != ColumnKind::static_) column = table.find(tag + std::string(kTagSuffix));
    const bool is_static =
        column != nullptr && column->kind == ColumnKind::static_ && column->type->kind == TypeKind::text;
    // A roll-up may have its source's tag sets without a column for each tag.
    if (own.tag_set_ == nullptr || (!is_static && !(table.statics.empty() && describe(table).is_rollup)))
      return fail(Errc::unauthorized, "the limit to values of the tag " + tag + " excludes the table " +
                                          table.keyspace + "." + table.name +
                                          ", whose partition key does not have that tag");
    own.tests_.push_back(
        {is_static ? column : nullptr, is_static ? std::string(name_in_tag_set(*column)) : tag, &values});
  }
  return own;
}

bool OwnKeys::has_key(std::span<const BytesView> partition_key) const {
  if (partition_key.size() != table_->partition_key.size()) return false;
  const TagList tags = tag_set_ != nullptr ? parse_tag_set(partition_key[tag_set_->position]) : TagList{};
  return std::ranges::all_of(tests_, [&](const Test& test) {
    if (test.column != nullptr && test.column->kind == ColumnKind::partition_key)
      return test.values->contains(text_of(*test.column->type, partition_key[test.column->position]));
    const auto found = std::ranges::find(tags, test.name, &TagList::value_type::first);
    return found != tags.end() && test.values->contains(found->second);
  });
}

bool OwnKeys::has_prefix(BytesView prefix) const {
  if (PLANTED(limit_trusts_the_index)) return true;
  const Result<PartitionPrefix> partition = read_partition_prefix(prefix);
  return partition && has_key(split_partition_key(*table_, partition->partition_key));
}

TagFilter OwnKeys::index_filter() const {
  TagFilter filter;
  for (const Test& test : tests_) {
    if (test.column == nullptr || !is_indexed_tag(*table_, *test.column)) continue;
    TagChoice choice{test.column->id, {}};
    for (const std::string& text : *test.values)
      if (auto value = tag_of_text(*test.column, text)) choice.values.push_back(*std::move(value));
    if (!choice.values.empty()) add_clause({std::move(choice)}, filter);
  }
  return filter;
}

}  // namespace ringlet::series
