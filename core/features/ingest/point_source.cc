// Splits, parses and adds lines.
#include "core/features/ingest/point_source.h"

#include <cstdlib>

#include "core/base/numbers.h"
#include "core/features/ingest/limits.h"

namespace ringlet::ingest {

int64_t unit_by_magnitude(int64_t time) {
  int64_t unit_ns = 1'000'000'000;
  for (int64_t limit = 100'000'000'000; unit_ns > 1 && (time >= limit || time <= -limit); unit_ns /= 1000)
    if (unit_ns > 1000) limit *= 1000;
  return unit_ns;
}

bool is_doubtful_guess(int64_t time_ns, int64_t arrival_ns) {
  constexpr int64_t kDayNanos = 86'400'000'000'000, kYearDays = 366;
  return std::abs((time_ns / kDayNanos) - (arrival_ns / kDayNanos)) > kYearDays;
}

bool add_lines(LinePosition& position, const Destination& to, const LineFormat& format, std::optional<uint32_t> message,
               LineParser& parser, Batch& batch, bool* has_doubtful_unit) {
  Point point;
  const int64_t unit_ns = format.ignores_times ? 1 : std::max<int64_t>(format.unit_ns, 1);
  std::string_view line;
  do {
    const LineSplitter::Next next = position.splitter.next(position.rest, format.is_last, line);
    if (next == LineSplitter::Next::end_of_text) return true;
    const uint32_t source = message.value_or(position.splitter.line_number());
    Status parsed = next == LineSplitter::Next::line
                        ? parser.parse(line, unit_ns, point)
                        : fail(Errc::invalid, "the line is longer than " + byte_size(kLineBytesMax));
    int64_t arrival_ns = format.arrival_ns;
    if (format.ignores_times && parsed && point.time_ns) [[unlikely]] {
      point.time_ns.reset();
      arrival_ns += position.splitter.line_number() - 1;
      if (position.splitter.line_number() > kArrayPointsMax)
        parsed = fail(Errc::invalid, "with --arrival-time, a message has at most " + counted(kArrayPointsMax, "line") +
                                         ": send smaller ones");
    }
    if (parsed && format.unit_ns == 0 && point.time_ns && unit_by_magnitude(*point.time_ns) != 1) {
      parsed = parser.parse(line, unit_by_magnitude(*point.time_ns), point);
      if (has_doubtful_unit != nullptr)  // the second parse fails only if the time is out of range
        *has_doubtful_unit |= !parsed || is_doubtful_guess(point.time_ns.value_or(0), format.arrival_ns);
    }
    if (parsed)
      batch.add(to, point, arrival_ns, source);
    else
      batch.reject(source, std::move(parsed).error());
  } while (!batch.is_full());
  return position.rest.empty();
}

std::string_view find_line(LinePosition& position, uint32_t number) {
  for (std::string_view line;;) {
    const LineSplitter::Next next = position.splitter.next(position.rest, true, line);
    if (next == LineSplitter::Next::end_of_text) return {};
    if (position.splitter.line_number() != number) continue;
    return next == LineSplitter::Next::line ? line : position.rest.substr(0, position.rest.find('\n'));
  }
}

void LineSource::feed(std::string_view text, bool is_last) {
  committed_.rest = text;
  format_.is_last = is_last;
  has_lines_ = true;
}

void LineSource::fill(Batch& batch) {
  filled_ = committed_;
  filled_all_ = add_lines(filled_, {keyspace_}, format_, std::nullopt, parser_, batch);
}

void LineSource::commit(const Batch& batch) {
  committed_ = filled_;
  has_lines_ = !filled_all_;
  stored_ += batch.points();
  rejected_ += batch.rejections().size();
  for (const Rejection& rejection : batch.rejections())
    if (!first_rejection_ ||
        (rejection.error.code == Errc::unauthorized && first_rejection_->error.code != Errc::unauthorized))
      first_rejection_ = {rejection.source, rejection.error};
}

}  // namespace ringlet::ingest
