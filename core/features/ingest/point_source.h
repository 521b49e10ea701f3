// PointSource: the input of one write, from which batches are filled. LineSource is the one for line protocol. Pure.
#pragma once

#include "core/features/ingest/batch.h"

namespace ringlet::ingest {

// A place in a text of lines.
struct LinePosition {
  std::string_view rest;
  LineSplitter splitter;
};

class PointSource {
 public:
  virtual size_t bytes_left() const = 0;  // of input that fill() can use; 0: all is stored
  // Adds points from where the last commit() ended, until the batch is full. It uses some input even if the batch is full at once.
  virtual void fill(Batch& batch) = 0;
  // The batch of the last fill() is durable, except for its rejections.
  virtual void commit(const Batch& batch) = 0;
  // Where the last commit() ended, if the input is one text of lines.
  virtual LinePosition position() const { return {}; }

 protected:
  ~PointSource() = default;
};

struct LineFormat {
  int64_t unit_ns = 1;  // 0: a time's magnitude decides
  int64_t arrival_ns = 0;
  bool is_last = true;         // no more text follows
  bool ignores_times = false;  // a line with a time gets its own nanosecond after the arrival instead
};

// Adds lines until the batch is full, and returns true if no complete line is left. Their source is `message`, or else their number.
// A time for which is_doubtful_guess() holds sets `has_doubtful_unit`.
bool add_lines(LinePosition& position, const Destination& to, const LineFormat& format, std::optional<uint32_t> message,
               LineParser& parser, Batch& batch, bool* has_doubtful_unit = nullptr);

// Moves past the line with this number and returns it. Empty if there is none.
std::string_view find_line(LinePosition& position, uint32_t number);

// Nanoseconds per unit of a time since 1970 in seconds, milliseconds, microseconds or nanoseconds. It is right from the year 1974 on.
int64_t unit_by_magnitude(int64_t time);
// Whether a time in such a unit is over a year from its arrival. It may then be a count of finer units from a clock that started in 1970.
bool is_doubtful_guess(int64_t time_ns, int64_t arrival_ns);

class LineSource final : public PointSource {
 public:
  LineSource(std::string keyspace, int64_t unit_ns, int64_t arrival_ns)
      : keyspace_(std::move(keyspace)), format_{unit_ns, arrival_ns} {}

  // `text` starts with the last call's rest(), and must not change until bytes_left() is 0.
  void feed(std::string_view text, bool is_last);
  std::string_view rest() const { return committed_.rest; }

  size_t bytes_left() const override { return has_lines_ ? committed_.rest.size() : 0; }
  void fill(Batch& batch) override;
  void commit(const Batch& batch) override;
  LinePosition position() const override { return committed_; }

  uint64_t stored() const { return stored_; }
  uint64_t rejected() const { return rejected_; }
  // The first line that lacked a permission, or else the first rejected line.
  const std::optional<Rejection>& first_rejection() const { return first_rejection_; }

 private:
  const std::string keyspace_;
  LineFormat format_;
  LineParser parser_;
  LinePosition committed_, filled_;
  bool has_lines_ = false, filled_all_ = false;
  uint64_t stored_ = 0, rejected_ = 0;
  std::optional<Rejection> first_rejection_;
};

}  // namespace ringlet::ingest
