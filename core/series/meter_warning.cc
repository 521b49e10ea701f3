// The text of the warning about a doubtful step.
#include <array>
#include <charconv>

#include "core/data/time_text.h"
#include "core/series/meter_verdicts.h"

namespace ringlet::series {
namespace {

std::string reading_text(double value) {
  std::array<char, 32> text{};
  constexpr int kDigits = 12;
  return {text.data(),
          std::to_chars(text.data(), text.data() + text.size(), value, std::chars_format::general, kDigits).ptr};
}

const char* doubt_reason(const DoubtfulStep& step) {
  switch (step.doubt) {
    case Doubt::seldom:
      return "This was counted as a restart, and the meter is read too seldom to show all of its restarts";
    case Doubt::restart:
      return "This was counted as a restart of the meter";
    case Doubt::left_out:
      return "This looks like a new meter or a false reading and was not counted";
    case Doubt::too_fast:
      return step.to < step.from ? "This may be a new meter or a false reading and was not counted, because a restart "
                                   "would exceed the meter's max_rate"
                                 : "This exceeds the meter's max_rate and was not counted";
    case Doubt::noise:
      return "This was counted but the readings around it do not behave like a meter's";
    case Doubt::excursion:
      return "This was taken for a false reading but may be a restart";
    case Doubt::shifted:
      return "This was taken for a false reading, and what flowed meanwhile may be in another window";
    default:
      return "This was counted but may be a new meter or a false reading";
  }
}

// What the table's option could still add to settle the doubt.
const char* option_advice(Doubt doubt, const MeterFacts& facts) {
  if (doubt == Doubt::too_fast || doubt == Doubt::shifted || doubt == Doubt::seldom) return "";
  if (facts.kind == MeterKind::inferred) return " or describe the meter in the table option `series`";
  return facts.max_rate > 0 ? "" : " or give the meter's max_rate in the table option `series`";
}

}  // namespace

std::string doubt_warning(const std::string& call, const std::string& series, const DoubtfulStep& step,
                          bool has_later_ones, const MeterFacts& facts) {
  return call + (series.empty() ? "" : " of " + series) + " may be wrong at " + timestamp_text(step.time) +
         (has_later_ones ? " and later" : "") + ": the reading went from " + reading_text(step.from) + " to " +
         reading_text(step.to) + ". " + doubt_reason(step) + ". Check the readings" + option_advice(step.doubt, facts);
}

}  // namespace ringlet::series
