// What the parts of a running statement share, and the interface of their sources.
#pragma once

#include "core/features/influxql/list_part.h"
#include "core/features/influxql/run.h"
#include "core/influxql/operators/evaluation.h"
#include "core/replication/series/table_watch.h"

namespace ringlet::influxql {

inline constexpr size_t kBatchBytes = 32 << 10;

struct Execution {
  size_t bytes_max() const;                                // the rest of the context's memory is for the scans
  size_t buffer_bytes() const { return bytes_max() / 3; }  // for work that can be done in parts

  Node& node;
  SchemaRef schema;
  const RunOptions& options;
  const RequestContext& context;
  Time now;
  uint64_t filled_windows = 0;
  size_t bytes = 0;
  MemoryShare memory{context.memory};
  Seconds expiry_time = to_seconds(context.clock.wall());  // for TTLs
  std::map<TableId, TableWatch> watches = {};              // from a table's first scan on
};

// One holder's part of the statement's memory.
class Charge {
 public:
  explicit Charge(Execution& execution) : execution_(execution) {}
  Charge(const Charge&) = delete;
  ~Charge() { execution_.bytes -= bytes_; }
  size_t bytes() const { return bytes_; }
  Status set(size_t bytes);
  Status add(size_t bytes) { return set(bytes_ + bytes); }

 private:
  Execution& execution_;
  size_t bytes_ = 0;
};

class RowConsumer {
 public:
  virtual Task<Result<bool>> take(Values rows) = 0;  // false: the rest of this series or merged input is not needed
  // Until the next call, series come in any order, and these slots have the tags by which they are otherwise sorted.
  virtual void expect_unsorted_series(std::vector<size_t> /*tag_slots*/) {}

 protected:
  ~RowConsumer() = default;
};

struct Series {
  std::vector<std::string> key;      // the measurement, the values of Plan::tags, and whatever else the source needs
  Bytes prefix = {}, position = {};  // in a table
  size_t group = 0;                  // in a subquery
  bool meets_condition = false;      // by its tags alone
  bool is_folded = false;            // it stands for a whole group, which is listed as it is read and cannot be merged
};

struct SourceRead {
  size_t begin = 0, end = 0;  // in Source::series
  Window times;
  bool is_descending = false;
  bool is_merged = false;              // otherwise one series follows the other
  uint64_t rows_hint = UINT32_MAX;     // of each series
  Evaluation* summaries_to = nullptr;  // may get summaries in place of the rows
  Window whole = {};                   // of which `times` is a part. The result of a subquery depends on it
};

// Yields the input rows of a plan that meet its condition.
class Source {
 public:
  virtual ~Source() = default;
  virtual Task<Status> open(Window times, ListPart& part) = 0;  // finds the series of one part
  virtual bool can_merge() const = 0;
  virtual Task<Status> read(SourceRead read, RowConsumer& consumer) = 0;
  virtual Task<void> close() = 0;  // must be awaited, also after an error. It can be read again afterwards

  std::vector<Series> series;  // by their keys, in the plan's order
};

inline Value tag_value(std::string_view text) { return text.empty() ? Value{} : Value::of_text(text); }
size_t series_bytes(const Series& series);

}  // namespace ringlet::influxql
