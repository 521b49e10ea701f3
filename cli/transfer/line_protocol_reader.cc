// The splitter would skip comments, so it gets the text only where a point begins.
#include "cli/transfer/line_protocol_reader.h"

#include <algorithm>

#include "core/base/blanks.h"
#include "core/base/numbers.h"
#include "core/features/ingest/limits.h"
#include "core/features/ingest/point_source.h"
#include "core/features/ingest/schema/names.h"
#include "core/influxql/parser.h"

namespace ringlet::cli {
namespace {

constexpr std::string_view kDatabaseComment = "# CONTEXT-DATABASE:", kPolicyComment = "# CONTEXT-RETENTION-POLICY:";
constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";  // files that were joined have one each

const char* unit_name(int64_t unit_ns) { return unit_ns == 1000 ? "us" : unit_ns == 1'000'000 ? "ms" : "s"; }

}  // namespace

std::string InfluxOrigin::comments() const {
  return std::string(kDatabaseComment) + database + '\n' + std::string(kPolicyComment) + policy + '\n';
}

void LineProtocolReader::feed(BytesView bytes) {
  buffer_.erase(0, std::exchange(begin_, 0));
  buffer_.append(bytes);
}

void LineProtocolReader::consume(size_t bytes) {
  next_line_ += static_cast<uint64_t>(std::ranges::count(std::string_view(buffer_).substr(begin_, bytes), '\n'));
  begin_ += bytes;
}

Status LineProtocolReader::add_origin(InfluxOrigin origin) {
  if (origin.database.empty()) return {};
  Status valid = ingest::check_name(origin.database, "database");
  if (valid) valid = ingest::check_name(origin.policy, "retention policy");
  if (valid && origins_.insert(std::move(origin)).second && origins_.size() > kOriginsMax)
    valid = fail(Errc::invalid, "there are more than 1,024 retention policies; export one database at a time");
  return valid ? valid : fail(Errc::invalid, "line " + std::to_string(line_) + ": " + valid.error().detail);
}

// Whether the line is empty, a comment or a statement.
Result<bool> LineProtocolReader::take_remark(std::string_view line) {
  const auto policy_or_default = [](std::string_view policy) {
    return std::string(policy.empty() ? ingest::kDefaultPolicy : policy);
  };
  if (line.starts_with(kDatabaseComment)) {
    origin_ = {std::string(without_blanks(line.substr(kDatabaseComment.size()), " \t\r")), policy_or_default({})};
  } else if (line.starts_with(kPolicyComment)) {
    origin_.policy = policy_or_default(without_blanks(line.substr(kPolicyComment.size()), " \t\r"));
    TRY_STATUS(add_origin(origin_));
  }
  if (line.empty() || line.starts_with('#')) return true;
  const auto statement =
      line.front() == 'C' || line.front() == 'c' ? influxql::parse_database_statement(line) : std::nullopt;
  if (!statement) return false;
  const InfluxOrigin declared{statement->database, policy_or_default(statement->policy)};
  TRY_STATUS(add_origin(declared));
  if (declared.database.empty()) return true;
  if (statement->duration_seconds) durations_[declared] = *statement->duration_seconds;
  if (statement->is_default) default_policies_[declared.database] = declared.policy;
  return true;
}

uint64_t LineProtocolReader::duration_seconds() const {
  const auto found = durations_.find(origin_);
  return found == durations_.end() ? 0 : found->second;
}

std::string LineProtocolReader::default_policy() const {
  const auto found = default_policies_.find(origin_.database);
  return found == default_policies_.end() ? "" : found->second;
}

Result<LineProtocolReader::Next> LineProtocolReader::take(uint64_t line, std::string_view text,
                                                          const std::string& problem) {
  line_ = line;
  text_ = text;
  problem_ = problem;
  return problem.empty() ? parse(false) : Next::bad;
}

Result<LineProtocolReader::Next> LineProtocolReader::parse(bool may_be_cut) {
  if (!origins_.contains(origin_)) TRY_STATUS(add_origin(origin_));
  Status valid = parser_.parse(text_, std::max<int64_t>(unit_ns_, 1), point_);
  has_lost_lines_ = !valid && text_.contains('\n');
  if (valid) valid = series_.parse(point_.series);
  if (valid && !point_.time_ns) valid = fail(Errc::invalid, "the point has no time: add one after its fields");
  // A lost digit divides a time by ten, and so moves a recent one into the 1970s.
  if (valid && may_be_cut && previous_ns_ > 0 && ingest::unit_by_magnitude(previous_ns_) == 1 &&
      *point_.time_ns < previous_ns_ / 8)
    valid = fail(Errc::invalid,
                 "the file seems to be cut off within the time of its last line; copy it again, or add a line end if "
                 "that time is right");
  if (!valid) {
    problem_ = std::move(valid).error().detail;
    return Next::bad;
  }
  previous_ns_ = *point_.time_ns;
  if (unit_ns_ != 0) return Next::point;
  if (const int64_t unit_ns = ingest::unit_by_magnitude(*point_.time_ns); unit_ns != 1 && origin_.database.empty())
    return fail(Errc::invalid, "line " + std::to_string(line_) + ": the time " + std::to_string(*point_.time_ns) +
                                   " is near 1970 in nanoseconds; state its unit, such as --precision " +
                                   unit_name(unit_ns) + " or --precision ns");
  unit_ns_ = 1;
  return Next::point;
}

Result<LineProtocolReader::Next> LineProtocolReader::next() {
  using Split = ingest::LineSplitter::Next;
  while (!has_lost_lines_ && begin_ < buffer_.size()) {
    std::string_view rest = std::string_view(buffer_).substr(begin_);
    const size_t size = rest.size(), end = std::min(rest.find('\n'), size), with_end = std::min(end + 1, size);
    if (splitter_.is_skipping()) {
      rest = rest.substr(0, with_end);
      splitter_.next(rest, false, text_);
      has_lost_lines_ = end < size && splitter_.is_skipping();
      consume(with_end);
      continue;
    }
    if (rest.starts_with(kByteOrderMark)) {
      consume(kByteOrderMark.size());
      continue;
    }
    line_ = next_line_;
    if (end <= ingest::kLineBytesMax) {
      if (end == size && !is_finished_) return Next::more_bytes;
      TRY(const bool is_remark, take_remark(without_blanks(rest.substr(0, end), " \t\r")));
      if (is_remark) {
        consume(with_end);
        continue;
      }
    }
    const Split split = splitter_.next(rest, is_finished_, text_);
    consume(size - rest.size());
    if (split == Split::end_of_text) break;
    if (split == Split::line) return parse(buffer_[begin_ - 1] != '\n');
    has_lost_lines_ = next_line_ - line_ > (splitter_.is_skipping() ? 0 : 1);
    text_ = {};
    problem_ = "the line is longer than " + byte_size(ingest::kLineBytesMax) + ", or a string has no closing quote";
    return Next::bad;
  }
  if (has_lost_lines_)
    return fail(Errc::invalid, "line " + std::to_string(line_) +
                                   " has a string that runs on into the following lines, so the next point cannot be "
                                   "found: close its quote, or remove that point");
  return is_finished_ ? Next::end : Next::more_bytes;
}

}  // namespace ringlet::cli
