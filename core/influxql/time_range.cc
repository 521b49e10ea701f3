// Times are nanoseconds, so they reach from 1677 to 2262.
#include "core/influxql/time_range.h"

#include <algorithm>
#include <cmath>

#include "core/data/time_text.h"
#include "core/data/time_zone.h"

namespace ringlet::influxql {
namespace {

std::unexpected<Error> time_out_of_range() { return invalid("a time is out of range: use the years 1678 to 2261"); }

Result<Time> time_of_text(std::string text, const std::string& zone) {
  constexpr size_t kDateChars = 10;
  int64_t nanos = 0;
  if (const size_t dot = text.find('.'); dot != text.npos) {
    const size_t end = std::min(text.find_first_not_of("0123456789", dot + 1), text.size());
    for (size_t i = dot + 1; i <= dot + 9; ++i) nanos = nanos * 10 + (i < end ? text[i] - '0' : 0);
    text.erase(dot, end - dot);
  }
  const auto ms = text.size() >= kDateChars && text[4] == '-' ? parse_timestamp_ms(text) : std::nullopt;
  if (!ms) return invalid("invalid timestamp string: write it like '2026-01-05T12:00:00Z'");
  int64_t seconds = *ms / 1000;
  if (!zone.empty() && text.find_first_not_of("0123456789:T ", kDateChars) == text.npos)
    seconds -= zone_offset_seconds(zone, seconds).value_or(0);
  if (std::abs(seconds) >= INT64_MAX / 1'000'000'000) return time_out_of_range();
  return seconds * 1'000'000'000 + nanos;
}

Result<Time> whole_time(double time) {
  if (std::abs(time) < 0x1p63) return static_cast<Time>(time);
  return time_out_of_range();
}

// The range of an OR whose alternatives all have the same one.
Result<Expr> take_common_range(const Expr& any, Time now, const std::string& zone, Window& times) {
  Expr rest(Op::any);
  std::optional<Window> common;
  for (const Expr& part : any.args) {
    Window own;
    TRY(rest.args.emplace_back(), take_time_range(part, now, zone, own));
    if (common.value_or(own) != own)
      return invalid("cannot use OR with time conditions: send one statement for each range");
    common = own;
  }
  times = overlap(times, *common);
  return rest;
}

}  // namespace

bool mentions_time(const Expr& expr) { return expr.is_time() || std::ranges::any_of(expr.args, mentions_time); }

Result<Time> time_of(const Expr& expr, Time now, const std::string& zone) {
  if (expr.op == Op::string) return time_of_text(expr.text, zone);
  if (expr.op == Op::call && expr.text == "now" && expr.args.empty()) return now;
  if ((expr.op == Op::literal || expr.op == Op::duration) && expr.value.is_number())
    return expr.value.type == ValueType::real ? whole_time(expr.value.real()) : expr.value.integer();
  if (expr.op != Op::add && expr.op != Op::subtract && expr.op != Op::multiply && expr.op != Op::divide)
    return invalid("invalid operation: compare time with a time in single quotes, a number, or now() - 30d");
  TRY(Time left, time_of(expr.args[0], now, zone));
  TRY(const Time right, time_of(expr.args[1], now, zone));
  const auto factor = [&](size_t side, Time whole) {
    return expr.args[side].op == Op::literal ? expr.args[side].value.real() : static_cast<double>(whole);
  };
  if (expr.op == Op::multiply) return whole_time(factor(0, left) * factor(1, right));
  if (expr.op == Op::divide) return factor(1, right) == 0 ? 0 : whole_time(factor(0, left) / factor(1, right));
  if (expr.op == Op::add ? __builtin_add_overflow(left, right, &left) : __builtin_sub_overflow(left, right, &left))
    return time_out_of_range();
  return left;
}

Result<Expr> take_time_range(const Expr& where, Time now, const std::string& zone, Window& times) {
  if (!mentions_time(where)) return where;
  if (where.op == Op::any && std::ranges::count_if(where.args, mentions_time) > 1)
    return take_common_range(where, now, zone, times);
  if (where.op <= Op::all) {
    Expr rest(where.op);
    for (const Expr& part : where.args) {
      TRY(Expr kept, take_time_range(part, now, zone, times));
      if (!kept.is_true() || part.is_true()) rest.args.push_back(std::move(kept));
    }
    return rest.args.empty() ? Expr() : rest;
  }
  const Op op = where.op;
  if (op > Op::at_least || op == Op::unequal || (!where.args[0].is_time() && !where.args[1].is_time()))
    return invalid("invalid time comparison: put time alone on one side of =, <, <=, > or >=");
  const bool is_left = where.args[0].is_time(), is_lower = (op >= Op::greater) == is_left;
  TRY(const Time bound, time_of(where.args[is_left ? 1 : 0], now, zone));
  const int64_t gap = op == Op::less || op == Op::greater ? 1 : 0;
  if (op == Op::equal || is_lower) times.first = std::max(times.first, moved(bound, gap));
  if (op == Op::equal || !is_lower) times.last = std::min(times.last, moved(bound, -gap));
  return Expr();
}

}  // namespace ringlet::influxql
