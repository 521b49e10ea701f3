// The tags of a partition. Pure.
//
// Line protocol stores each tag twice: in a static cell, which has the TTL and the timestamp of the newest write, and in the tag set of
// the partition key, such as "room=a,sensor=1".
//
// Always holds
//   - a tag whose cell is gone is taken from the tag set, so tags live as long as their rows
#pragma once

#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/data/row.h"
#include "core/series/description.h"

namespace ringlet::series {

using TagList = std::vector<std::pair<std::string, std::string>>;

// "-" is the empty set, and a text that is no list of tags is the value of the tag `series`.
TagList parse_tag_set(std::string_view text);
void parse_tag_set(std::string_view text, TagList& tags);  // uses the list's memory again
std::string_view name_in_tag_set(const Column& column);

// The value of a static or partition key column. `partition_key` has the key's parts, and `static_row` may be empty.
std::optional<Bytes> tag_value(const Description& description, const Column& column,
                               std::span<const BytesView> partition_key, BytesView static_row, Seconds now);

// What identifies the series within the partition key, as text: the tags of the tag set and the other columns, but no bucket.
TagList identifying_tags(const Description& description, std::span<const BytesView> partition_key);

std::string text_of(const Type& type, BytesView bytes);  // as CQL casts it to text, or as JSON

}  // namespace ringlet::series
