// floor(time, duration [, start or zone]): which bucket a time falls into.
#include <algorithm>

#include "core/base/ascii.h"
#include "core/cql/expr/functions.h"
#include "core/cql/expr/time_window.h"
#include "core/data/text_value.h"

namespace ringlet::cql {
namespace {

constexpr int64_t kDayMs = 86400000;
constexpr int64_t kDateEpoch = int64_t{1} << 31;

std::unexpected<Error> failed(std::string why) { return fail(Errc::invalid, std::move(why)); }

int64_t floor_divide(int64_t a, int64_t b) { return a / b - (a % b < 0); }

// `ms` moved by `times` durations. A day of the month that is not there becomes the month's last.
int64_t moved(int64_t ms, const CalendarDuration& duration, int64_t times) {
  const int64_t day = floor_divide(ms, kDayMs);
  Civil civil = civil_from_days(day);
  const int64_t months = civil.year * 12 + civil.month - 1 + duration.months * times;
  const int64_t year = floor_divide(months, 12);
  const auto month = static_cast<unsigned>(months - year * 12 + 1);
  const int64_t first = days_from_civil(year, month, 1);
  const int64_t next = month == 12 ? days_from_civil(year + 1, 1, 1) : days_from_civil(year, month + 1, 1);
  const int64_t days = first + std::min<int64_t>(civil.day - 1, next - first - 1) + duration.days * times;
  return days * kDayMs + (ms - day * kDayMs) + duration.ns / 1000000 * times;
}

// Each thread remembers the offsets of the zones that it used last, because floor() is called for every row.
Result<series::Window> window_in_zone(const series::WindowRule& rule, int64_t ms) {
  constexpr size_t kRulesMax = 4;
  thread_local std::vector<series::Windows> recent;
  for (series::Windows& windows : recent)
    if (windows.rule().length == rule.length && windows.rule().months == rule.months &&
        windows.rule().zone == rule.zone)
      return windows.at(ms);
  TRY(series::Windows windows, series::Windows::make(rule));
  if (recent.size() == kRulesMax) recent.erase(recent.begin());
  return recent.emplace_back(std::move(windows)).at(ms);
}

}  // namespace

int64_t milliseconds_of(TypeKind kind, BytesView bytes) {
  if (kind == TypeKind::date) return (static_cast<int64_t>(ByteReader(bytes).big<uint32_t>()) - kDateEpoch) * kDayMs;
  if (kind == TypeKind::timeuuid) return floor_divide(time_uuid_unix_micros(uuid_from_bytes(bytes)), 1000);
  return ByteReader(bytes).big<int64_t>();
}

Floor Floor::of(BytesView duration, TypeKind last_kind, BytesView last) {
  Floor floor{duration_from_bytes(duration)};
  if (last_kind == TypeKind::text || last_kind == TypeKind::ascii)
    floor.zone = last;
  else if (last_kind != TypeKind::duration)
    floor.start = milliseconds_of(last_kind, last);
  return floor;
}

std::optional<series::WindowRule> Floor::rule() const {
  if (duration.months < 0 || duration.days < 0 || duration.ns < 0 || duration.ns % 1000000 != 0) return std::nullopt;
  const int64_t length = duration.days * kDayMs + duration.ns / 1000000;
  if (duration.months == 0)
    return series::WindowRule{series::Tick::millisecond, std::max<int64_t>(length, 1), 0, start, zone};
  if (zone.empty() && (length != 0 || start != 0)) return std::nullopt;
  return series::WindowRule{series::Tick::millisecond, length, duration.months, 0, zone};
}

Result<series::Window> Floor::at(int64_t ms) const {
  if (duration.months < 0 || duration.days < 0 || duration.ns < 0)
    return failed("Negative durations are not supported by the floor function");
  if (duration.ns % 1000000 != 0)
    return failed("The floor cannot be computed for the " + duration_text(duration) +
                  " duration as precision is below 1 millisecond");
  auto regular = rule();
  if (!zone.empty()) return window_in_zone(*regular, ms);
  if (start > ms) return failed("The floor function starting time is greater than the provided time");
  constexpr int64_t kYearsMax = 10000;  // months are counted on the calendar, which needs a bound
  if (duration.months != 0 &&
      (ms / kDayMs / 365 > kYearsMax || start / kDayMs / 365 < -kYearsMax || duration.months > 12 * kYearsMax))
    return failed("The floor function supports months only within ten thousand years of 1970");
  if (regular) return series::Windows::make(*std::move(regular))->at(ms);
  int64_t low = 0, high = 1;  // moved(low) <= ms < moved(high)
  while (moved(start, duration, high) <= ms) high *= 2;
  while (high - low > 1) {
    const int64_t middle = (low + high) / 2;
    (moved(start, duration, middle) <= ms ? low : high) = middle;
  }
  return series::Window{moved(start, duration, low), moved(start, duration, high) - 1};
}

namespace {

Bytes timestamp_bytes(int64_t ms) {
  Bytes bytes;
  ByteWriter(bytes).big<int64_t>(ms);
  return bytes;
}

Result<FunctionValue> floor_of(TypeKind kind, TypeKind last_kind, FunctionArguments a) {
  for (const auto& argument : a)
    if (argument->empty()) return FunctionValue{};
  const Floor floor = Floor::of(*a[1], last_kind, *a.back());
  const CalendarDuration& duration = floor.duration;
  if (kind == TypeKind::date && duration.ns != 0)
    return failed("The floor on date values cannot be computed for the " + duration_text(duration) +
                  " duration as precision is below 1 day");
  TRY(const series::Window window, floor.at(milliseconds_of(kind, *a[0])));
  const int64_t ms = window.first;
  if (kind != TypeKind::date) return timestamp_bytes(ms);
  Bytes bytes;
  ByteWriter(bytes).big<uint32_t>(static_cast<uint32_t>(floor_divide(ms, kDayMs) + kDateEpoch));
  return bytes;
}

Result<FunctionValue> floor_of_time(FunctionArguments a) {
  if (a[0]->empty() || a[1]->empty()) return FunctionValue{};
  const CalendarDuration duration = duration_from_bytes(*a[1]);
  if (duration.months != 0 || duration.days != 0 || duration.ns >= kDayMs * 1000000)
    return failed("For time values, the floor can only be computed for durations smaller that a day");
  if (duration.ns < 0) return failed("Negative durations are not supported by the floor function");
  if (duration.ns == 0) return Bytes(*a[0]);
  return timestamp_bytes(load_big<int64_t>(a[0]->data()) / duration.ns * duration.ns);
}

void add(std::vector<FunctionRef>& out, std::vector<TypeKind> arguments, TypeKind result) {
  auto function = std::make_shared<Function>();
  function->name = "floor";
  const TypeKind kind = arguments[0];
  for (const TypeKind argument : arguments) function->arguments.push_back(native_type(argument));
  function->result = native_type(result);
  function->body = [kind, last_kind = arguments.back()](FunctionArguments a, EvaluationContext&) {
    return kind == TypeKind::time ? floor_of_time(a) : floor_of(kind, last_kind, a);
  };
  out.push_back(std::move(function));
}

}  // namespace

// A third argument that can be a start stays one, as in Cassandra: a bare marker, and a string that is not a name.
Result<FunctionRef> zone_floor_function(const std::string& name, const std::vector<ArgumentProbe>& arguments) {
  using enum TypeKind;
  if (name != "floor" || arguments.size() != 3) return FunctionRef{};
  const ArgumentProbe& zone = arguments[2];
  std::string upper = zone.text;
  std::ranges::transform(upper, upper.begin(), to_upper);
  if (upper.starts_with('\'') && upper.find('\'', 1) == upper.size() - 1) {
    if (upper[1] < 'A' || upper[1] > 'Z' || upper == "'NOW'") return FunctionRef{};
    TRY_STATUS(series::Windows::make({.zone = zone.text.substr(1, zone.text.size() - 2)}));
  } else if (!zone.type || (zone.type->kind != text && zone.type->kind != ascii) ||
             zone.fits(native_type(timestamp)) != Assignable::no) {
    return FunctionRef{};
  }
  std::vector<FunctionRef> made;
  add(made, {arguments[0].type && arguments[0].type->kind == timeuuid ? timeuuid : timestamp, duration, text},
      timestamp);
  return made[0];
}

void add_floor_functions(std::vector<FunctionRef>& out) {
  using enum TypeKind;
  add(out, {timestamp, duration}, timestamp);
  add(out, {timestamp, duration, timestamp}, timestamp);
  add(out, {timeuuid, duration}, timestamp);
  add(out, {timeuuid, duration, timestamp}, timestamp);
  add(out, {date, duration}, date);
  add(out, {date, duration, date}, date);
  add(out, {time, duration}, time);
}

}  // namespace ringlet::cql
