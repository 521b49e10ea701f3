// The errors name neither a flag nor a member, because the command, the console and the API all show them.
#include "net/admin/report/report_period.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/data/time_text.h"

namespace ringlet::http {
namespace {

constexpr int64_t kReportDayMs = 86'400'000, kReportWindowsMax = 10'000'000;
constexpr int64_t kReportBlockMsMax = 31 * kReportDayMs;  // bounds the readings of one statement

Result<series::WindowRule> report_rule(const PeriodText& text) {
  constexpr int64_t kFirstMonday = 4 * kReportDayMs, kMonthsMax = 1200;
  const CalendarDuration every = parse_duration(text.every.empty() ? "1d" : text.every).value_or(CalendarDuration{});
  const int64_t length = every.days * kReportDayMs + every.ns / 1'000'000;
  if ((length > 0) == (every.months > 0) || every.ns % 1'000'000'000 != 0 ||
      every.months + length / kReportBlockMsMax > kMonthsMax)
    return fail(
        Errc::invalid,
        "the window must be whole seconds or whole months, up to 100 years: use one like 15m, 1h, 1d, 1w or 1mo");
  const bool is_weeks = length > 0 && length % (7 * kReportDayMs) == 0;
  return series::WindowRule{series::Tick::millisecond, length, every.months, is_weeks ? kFirstMonday : 0,
                            text.zone.empty() ? "UTC" : text.zone};
}

// A bare number is refused, because 2026 would mean milliseconds. The years are among those that a time UUID can hold.
Result<series::Time> report_time(const std::string& text, const std::string& zone, const std::string& what) {
  auto time = parse_timestamp_ms(text + ' ' + zone);
  if (!time) time = parse_timestamp_ms(text);
  if (time && text.find('-') == 4 && text >= "1700" && text < "5000") return *time;
  return fail(Errc::invalid,
              "the period's " + what +
                  " is not a time in the years 1700 to 4999: write it like 2026-12-01 or 2026-12-01T06:00");
}

Result<series::Window> report_times(const PeriodText& text, const std::string& zone, series::Time now) {
  if (text.month.empty() == text.from.empty() || text.from.empty() != text.to.empty())
    return fail(Errc::invalid, "a report needs one period: give either a month, or both a start and an end");
  if (text.month.empty()) {
    TRY(const series::Time from, report_time(text.from, zone, "start"));
    TRY(const series::Time to, report_time(text.to, zone, "end"));
    if (from >= to) return fail(Errc::invalid, "the period is empty: give an end that is after its start");
    return series::Window{from, to - 1};
  }
  TRY(series::Windows months, series::Windows::make({.tick = series::Tick::millisecond, .months = 1, .zone = zone}));
  if (text.month == "last") return months.at(months.at(now).first - 1);
  const auto middle = report_time(text.month + "-15 12:00", zone, "month");
  if (!middle) return fail(Errc::invalid, "the month is not valid: write it like 2026-12, or as last");
  return months.at(*middle);
}

}  // namespace

Result<ReportPeriod> ReportPeriod::parse(const PeriodText& text, series::Time now) {
  TRY(const series::WindowRule rule, report_rule(text));
  TRY(series::Windows windows, series::Windows::make(rule));
  TRY(const series::Window times, report_times(text, rule.zone, now));
  if (rule.length != 0 && (times.last - times.first) / rule.length >= kReportWindowsMax)
    return fail(Errc::invalid, "the report has more than 10,000,000 windows: use longer windows or a shorter period");
  return ReportPeriod(std::move(windows), times.first, times.last + 1);
}

ReportBlock ReportPeriod::take_block(size_t windows_max) {
  MUST(!has_ended());
  if (rule().offset != 0) windows_max = 1;  // the weeks of floor() begin on Thursday
  ReportBlock block;
  do {
    block.starts.push_back(next_);
    next_ = std::min(end_, windows_.at(next_).last + 1);
  } while (!has_ended() && block.starts.size() < windows_max && next_ - block.starts[0] < kReportBlockMsMax);
  block.end = next_;
  return block;
}

std::string ReportPeriod::local_text(series::Time time) {
  const std::string text = timestamp_text(time + windows_.zone_offset(time));
  return text.substr(0, text.find('.'));
}

}  // namespace ringlet::http
