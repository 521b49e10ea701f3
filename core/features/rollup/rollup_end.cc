// A window is complete only if the roll-up has computed it after all origins of its source had delivered it.
#include "core/features/rollup/rollup_end.h"

#include <algorithm>

#include "core/data/rollup_note.h"
#include "core/features/rollup/rollup_definition.h"

namespace ringlet {
namespace {

constexpr FormatVersion kRollupEndFormat{5};

void rollup_end_fields(Fields& f, RollupEnd& end) {
  f.version(1);
  f(end.every_seconds);
  origin_time_field(f, end.through_ms);
}

}  // namespace

Bytes encode_rollup_end(const RollupEnd& end) { return encode_record(end, rollup_end_fields); }

Result<RollupEnd> decode_rollup_end(BytesView bytes) {
  return decode_record<RollupEnd>(bytes, rollup_end_fields, "the end of a roll-up");
}

// Sites may fill the table with their own roll-up, and a copy under another name is an ordinary table.
std::optional<RollupEnd> rollup_end(const Table& target) {
  const auto& extensions = target.options.extensions;
  const auto found = extensions.find(kRollupEndExtension);
  if (found == extensions.end() || extensions.contains(kRollupExtension) || extensions.contains(kSiteChargesExtension))
    return std::nullopt;
  const Result<RollupEnd> end = decode_rollup_end(found->second);
  if (!end || !target.name.ends_with("_" + std::to_string(end->every_seconds) + "s")) return std::nullopt;
  return *end;
}

uint32_t rollup_window_seconds(const Table& target) {
  const std::optional<RollupEnd> end = rollup_end(target);
  return end ? end->every_seconds : rollup_seconds(target);
}

int64_t rollup_start_ms(const Table& target) {
  const auto found = target.options.extensions.find(kRollupStartExtension);
  return found == target.options.extensions.end() ? 0
                                                  : decode_rollup_end(found->second).value_or(RollupEnd{}).through_ms;
}

int64_t kept_from_ms(const Table& table, Timestamp horizon, int64_t now_ms) {
  const int64_t ttl_ms = int64_t{1000} * table.options.default_time_to_live;
  return std::max(
      {rollup_start_ms(table), horizon == kNoTimestamp ? 0 : horizon.raw / 1000, ttl_ms > 0 ? now_ms - ttl_ms : 0});
}

TableRef with_rollup_start(const Table& target, int64_t source_kept_from_ms, FormatVersion format) {
  auto started = std::make_shared<Table>(target);
  if (format >= kRollupEndFormat && source_kept_from_ms > 0)
    started->options.extensions[kRollupStartExtension] =
        encode_rollup_end({rollup_seconds(target), source_kept_from_ms});
  return started;
}

TableRef with_rollup_ended(const Table& target, const Origins* origins, FormatVersion format) {
  auto ended = std::make_shared<Table>(*with_rollup_definition(target, {}));
  RollupEnd end{rollup_seconds(target)};
  if (format < kRollupEndFormat || end.every_seconds == 0) return ended;
  if (const TableOrigins* const of_target = origins != nullptr ? origins->of(target.id) : nullptr) {
    end.through_ms = kOriginMillisMax;
    of_target->visit(false, {}, [&end](const Origin& origin) {
      if (origin.state != Origin::State::unknown || origin.kind == Origin::Kind::rollup)
        end.through_ms = std::min(end.through_ms, origin.through_ms);
    });
    end.through_ms -= end.through_ms % (int64_t{1000} * end.every_seconds);
  }
  ended->options.extensions[kRollupEndExtension] = encode_rollup_end(end);
  return ended;
}

}  // namespace ringlet
