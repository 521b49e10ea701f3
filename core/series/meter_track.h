// Follows one meter through a query, and gives each step to the group of its later reading. Pure.
//
// The selected readings arrive in runs, one for each bucket, and the runs in any order. Plain steps are counted at once. The others wait
// for the edges, which are the readings next to the runs. Those are read in rounds: the first takes one reading before each run, and
// deepen() asks for more only while a verdict needs them.
//
// Always holds
//   - the result does not depend on the order of the runs, or on edges that wants() has declined
//   - no step leads from one run to another that overlaps it in time
//   - a run holds a few hundred levels at most, and about a dozen if all its steps are plain
#pragma once

#include <array>
#include <functional>

#include "core/base/bytes.h"
#include "core/series/meter_verdicts.h"

namespace ringlet::series {

enum class EdgeSide : uint8_t { before, after };

class StepSink {
 public:
  virtual ~StepSink() = default;
  virtual void add_step(size_t call, const Bytes& key, double increase) = 0;
  virtual void add_doubt(size_t call, const Bytes& key, const DoubtfulStep& step) = 0;
};

class MeterTrack {
 public:
  struct Context {
    MeterRules rules;
    StepSink* sink = nullptr;
    size_t call = 0;
  };

  // Takes readings of one group and bucket, oldest first, and returns the sum of their plain steps. Without a key, nothing is counted.
  double add(const Context& context, uint64_t bucket, const Bytes* key, std::span<const Time> times,
             std::span<const Word> values);

  // Whether this round still needs an edge at this time, or farther out in the same gap between runs.
  bool wants(EdgeSide side, Time time) const;
  void add_edge(const Context& context, EdgeSide side, uint64_t bucket,
                Sample sample);         // of a bucket, the nearest first
  void deepen(const Context& context);  // ends a round
  bool is_reading(EdgeSide side) const { return !runs_.empty() && searches_[static_cast<size_t>(side)].is_on; }

  void finish(const Context& context) const;
  bool has_runs() const { return !runs_.empty(); }
  size_t bytes() const { return bytes_ + runs_.capacity() * sizeof(Run) + keys_.capacity() * sizeof(Bytes); }

 private:
  using Levels = std::vector<Level>;
  struct Piece {  // the edges of one bucket
    Levels levels;
    uint64_t bucket = 0, count = 0;  // `count` includes the levels that were left out
    size_t thinned = 0;              // its size after thin_out()
  };
  using Gap = std::vector<Piece>;  // the nearest first
  struct Run {
    Time first() const { return (head.empty() ? levels : head).front().first; }
    // If a run has too many levels, those in its middle are judged and dropped. Both `head` and `levels` then overlap the middle.
    Levels head, levels;
    Gap before;
    size_t thinned = 0;
  };
  struct Search {
    uint64_t depth = 1;  // in levels
    bool is_on = false;
  };
  struct Chain {  // levels without a hole between them
    Levels levels;
    Beginning beginning = Beginning::closed;
    bool ends_at_gap = false, has_later = false;  // more can be read before the next run, or after the last
  };

  static size_t bytes_of(const Gap& gap);
  static size_t bytes_of(const Run& run);
  uint32_t keep_key(const Bytes& key);
  void free_key(Level& level);
  void begin_run(const Context& context, uint64_t bucket, Time time);
  void thin(const Context& context, Levels& levels);
  void drop_middle(const Context& context, Run& run);
  void count_step(const Context& context, const Levels& levels, const std::vector<Verdict>& verdicts, size_t i) const;

  size_t runs_before(Time time) const;
  // How many of the gap's pieces it takes to reach the depth, or 0 if all of them do not.
  size_t pieces_needed(const Gap& gap, EdgeSide side) const;
  static void append_gap(const Gap& gap, EdgeSide side, Levels& levels);
  void for_each_chain(const std::function<void(const Chain&)>& take) const;

  std::vector<Run> runs_;  // by their first times
  Gap after_;
  std::array<Search, 2> searches_{{{1, true}, {}}};  // by side
  std::vector<Bytes> keys_;                          // by Level::owner
  std::vector<uint32_t> free_keys_;
  size_t open_run_ = 0, bytes_ = 0;
  uint64_t open_bucket_ = 0;
};

}  // namespace ringlet::series
