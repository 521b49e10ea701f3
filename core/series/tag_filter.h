// TagFilter: the values that a query allows in some tags, in a form that an index of series can look up. Pure.
//
// A partition holds a tag's value in its key, or in a static cell. A cell overrides the key if it has another value or the key has none.
//
// Always holds: a filter only rules partitions out. Whoever asked still tests the tags of those that pass.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "core/series/tags.h"

namespace ringlet::series {

struct TagChoice {
  ColumnId column;
  std::vector<Bytes> values;  // as the column stores them; ascending
};
using TagClause = std::vector<TagChoice>;  // one of them must hold
using TagFilter = std::vector<TagClause>;  // all of them must hold

inline constexpr size_t kTagClausesMax = 8, kTagChoicesMax = 64, kTagValuesMax = 4096, kTagValueBytesMax = 48U << 10;

// Sorts the clause and adds it, unless the filter would then exceed one of the limits above.
void add_clause(TagClause clause, TagFilter& filter);

const Column* find_tag(const Table& table, ColumnId id);  // a static or partition key column; null: there is none
bool has_indexed_tags(const Table& table);
bool is_indexed_tag(const Table& table, const Column& column);
bool has_indexed_type(const Column& column);       // equal values have equal bytes
const Column* tag_set_in_key(const Table& table);  // null: the partition key has none
// The one value of the column that text_of() shows as this text. The empty text has none, because it also stands for a missing tag.
std::optional<Bytes> tag_of_text(const Column& column, std::string_view text);

struct StaticCell {
  ColumnId column;
  BytesView value;
};
void append_static_cells(BytesView static_row,
                         std::vector<StaticCell>& cells);  // those with a value, even if it has expired

// The tags in one partition key at a time. The table must outlive it.
class KeyTags {
 public:
  explicit KeyTags(const Table& table) : table_(table), tag_set_(tag_set_in_key(table)) {}
  Status read(BytesView prefix);
  std::span<const BytesView> parts() const { return parts_; }
  const TagList& tag_set() const { return tags_; }
  std::optional<BytesView> value_of(const Column& column) const;
  bool is_overridden_by(const StaticCell& cell) const;

 private:
  const Table& table_;
  const Column* const tag_set_;
  Bytes key_;
  std::vector<BytesView> parts_;
  TagList tags_;
};

// Tests partitions against a filter. Both arguments must outlive it.
//
// If several replicas are read, each may have only one of the cells that meet the clauses together. A partition then also passes if
// any one cell that overrides its key is among the choices.
class TagMatcher {
 public:
  TagMatcher(const Table& table, const TagFilter& filter, bool is_one_of_several)
      : table_(table), filter_(filter), is_one_of_several_(is_one_of_several), key_(table) {}
  Result<bool> passes(BytesView prefix, BytesView static_row);

 private:
  const Table& table_;
  const TagFilter& filter_;
  const bool is_one_of_several_;
  KeyTags key_;
  std::vector<StaticCell> cells_;
};

}  // namespace ringlet::series
