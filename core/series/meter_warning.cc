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

const char* doubt_reason(Doubt doubt) {
  switch (doubt) {
    case Doubt::seldom:
      return "This was counted as a restart, and the meter is read too seldom to show all of its restarts";
    case Doubt::restart:
      return "This was counted as a restart of the meter";
    case Doubt::left_out:
      return "This looks like a new meter or a false reading and was not counted";
    case Doubt::too_fast:
      return "This exceeds the meter's max_rate and was not counted";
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

}  // namespace

std::string doubt_warning(const std::string& call, const std::string& series, const DoubtfulStep& step,
                          bool has_later_ones, const MeterFacts& facts) {
  const bool is_described = facts.kind != MeterKind::inferred && facts.max_rate > 0;
  const bool option_helps =
      !is_described && step.doubt != Doubt::too_fast && step.doubt != Doubt::shifted && step.doubt != Doubt::seldom;
  return call + (series.empty() ? "" : " of " + series) + " may be wrong at " + timestamp_text(step.time) +
         (has_later_ones ? " and later" : "") + ": the reading went from " + reading_text(step.from) + " to " +
         reading_text(step.to) + ". " + doubt_reason(step.doubt) + ". Check the readings" +
         (option_helps ? " or describe the meter in the table option `series`" : "");
}

}  // namespace ringlet::series
