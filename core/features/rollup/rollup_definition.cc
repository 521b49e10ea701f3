// The definition's bytes, and its place in the table.
#include "core/features/rollup/rollup_definition.h"

#include <algorithm>

#include "core/data/rollup_note.h"
#include "core/features/rollup/rollup_end.h"

namespace ringlet {

Bytes encode_rollup_definition(const RollupDefinition& definition) {
  Bytes bytes;
  ByteWriter out(bytes);
  const bool has_scope = definition.scope != ColumnScope::unrecorded;
  out.unsigned_vint(definition.every_seconds);
  if (has_scope || definition.ticks_per_second != kMillisPerSecond)
    out.unsigned_vint(static_cast<uint64_t>(definition.ticks_per_second));
  if (!has_scope) return bytes;
  out.u8(static_cast<uint8_t>(definition.scope));
  out.u8(static_cast<uint8_t>(definition.keep.to_ulong()));
  return bytes;
}

RollupDefinition decode_rollup_definition(BytesView bytes) {
  ByteReader in(bytes);
  RollupDefinition definition;
  if (const uint64_t every = in.unsigned_vint(); every <= UINT32_MAX)
    definition.every_seconds = static_cast<uint32_t>(every);
  const auto ticks = static_cast<int64_t>(in.unsigned_vint());
  if (std::ranges::any_of(kRollupTimeUnits, [ticks](const auto& unit) { return unit.second == ticks; }))
    definition.ticks_per_second = ticks;
  const auto scope = static_cast<ColumnScope>(in.u8());
  const AggregateSet keep(in.u8());
  if (in.bad() || (scope != ColumnScope::all && scope != ColumnScope::chosen)) return definition;
  definition.scope = scope;
  definition.keep = keep;
  return definition;
}

RollupDefinition rollup_definition(const Table& target) {
  const auto found = target.options.extensions.find(kRollupExtension);
  if (found == target.options.extensions.end()) return {};
  const RollupDefinition definition = decode_rollup_definition(found->second);
  // A copy that was restored under another name is an ordinary table.
  return target.name.ends_with("_" + std::to_string(definition.every_seconds) + "s") ? definition : RollupDefinition{};
}

uint32_t rollup_seconds(const Table& target) { return rollup_definition(target).every_seconds; }

TableRef with_rollup_definition(const Table& target, const RollupDefinition& definition) {
  auto defined = std::make_shared<Table>(target);
  defined->options.extensions.erase(kRollupExtension);
  if (definition.every_seconds != 0) defined->options.extensions.erase(kRollupEndExtension);
  if (definition.every_seconds != 0)
    defined->options.extensions[kRollupExtension] = encode_rollup_definition(definition);
  return defined;
}

std::string rollup_source(const Table& target) { return target.name.substr(0, target.name.rfind('_')); }

}  // namespace ringlet
