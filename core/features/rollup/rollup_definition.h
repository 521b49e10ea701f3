// RollupDefinition: what a roll-up's table records about the roll-up, in its extensions. Every node of a ring therefore knows the
// roll-up, snapshots hold it, and DROP TABLE removes it. Pure.
//
//   vint seconds of a window
//   vint ticks of a bigint time in a second    may be left out if it is 1000 and nothing follows
//   u8 ColumnScope, u8 AggregateSet            left out if the scope is unrecorded
//
// Every release ignores the fields after those that it knows, so no format version gates them.
#pragma once

#include <array>
#include <bitset>
#include <string>
#include <string_view>

#include "core/data/schema.h"

namespace ringlet {

inline constexpr int64_t kMillisPerSecond = 1000;
inline constexpr std::array<std::pair<std::string_view, int64_t>, 4> kRollupTimeUnits = {
    {{"s", 1}, {"ms", kMillisPerSecond}, {"us", 1'000'000}, {"ns", 1'000'000'000}}};

enum class Aggregate : uint8_t { avg, sum, min, max, last };  // frozen values
inline constexpr std::array<std::string_view, 5> kAggregateNames = {"avg", "sum", "min", "max", "last"};
using AggregateSet = std::bitset<kAggregateNames.size()>;  // by Aggregate

// Which columns of the source belong in the roll-up. Frozen values.
enum class ColumnScope : uint8_t {
  unrecorded = 0,  // release 0.2.0 or an earlier one defined the roll-up
  all = 1,         // also those that the source gets later
  chosen = 2,      // those that the roll-up's table has
};

struct RollupDefinition {
  uint32_t every_seconds = 0;  // 0: nothing fills the table
  int64_t ticks_per_second = kMillisPerSecond;
  ColumnScope scope = ColumnScope::unrecorded;
  AggregateSet keep = {};  // the aggregates of a new column
  friend bool operator==(const RollupDefinition&, const RollupDefinition&) = default;
};

Bytes encode_rollup_definition(const RollupDefinition& definition);
RollupDefinition decode_rollup_definition(BytesView bytes);  // a field that is missing or invalid has its default

RollupDefinition rollup_definition(const Table& target);
uint32_t rollup_seconds(const Table& target);  // 0: nothing fills this table
// A definition without `every_seconds` removes the roll-up.
TableRef with_rollup_definition(const Table& target, const RollupDefinition& definition);
std::string rollup_source(const Table& target);

}  // namespace ringlet
