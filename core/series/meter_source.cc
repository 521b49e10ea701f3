// A roll-up is named SOURCE_60s. Each source has a shorter name than its roll-up, so the search along a chain of them ends.
#include "core/series/meter_source.h"

#include <charconv>

#include "core/series/series_option.h"

namespace ringlet::series {
namespace {

struct RollupOrigin {
  TableRef source;  // null: the table is no roll-up, or its source is not here
  uint32_t window_seconds = 0;
};

RollupOrigin rollup_origin(const Schema& schema, const Description& description) {
  const std::string_view name = description.table->name;
  const size_t at = name.rfind('_');
  if (!description.is_rollup || at == std::string_view::npos || !name.ends_with('s')) return {};
  const std::string_view digits = name.substr(at + 1, name.size() - at - 2);
  uint32_t seconds = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), seconds);
  if (error != std::errc() || end != digits.data() + digits.size()) return {};
  return {schema.table(description.table->keyspace, name.substr(0, at)), seconds};
}

}  // namespace

std::vector<MeterFacts> meters_of(const Schema& schema, const Description& description) {
  constexpr std::string_view kLastSuffix = "_last";
  const SeriesOption option = series_option(description.table->options);
  const RollupOrigin origin = rollup_origin(schema, description);
  const Description source = origin.source ? describe(*origin.source) : Description{};
  const std::vector<MeterFacts> inherited = origin.source ? meters_of(schema, source) : std::vector<MeterFacts>();

  std::vector<MeterFacts> meters;
  for (const Field& field : description.fields) {
    MeterFacts& facts = meters.emplace_back(meter_facts(option, field.name));
    facts.lag = origin.window_seconds * 1000.;
    const std::string_view name = field.column->name;
    if (!origin.source || !name.ends_with(kLastSuffix)) continue;
    const Field* const original = source.field(name.substr(0, name.size() - kLastSuffix.size()));
    if (original == nullptr) continue;
    const MeterFacts& theirs = inherited[static_cast<size_t>(original - source.fields.data())];
    if (facts.kind == MeterKind::inferred) facts.kind = theirs.kind;
    if (facts.max_rate == 0) facts.max_rate = theirs.max_rate;
    facts.lag += theirs.lag;
  }
  return meters;
}

}  // namespace ringlet::series
