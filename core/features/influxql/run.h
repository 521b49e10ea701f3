// Runs one InfluxQL statement. One that reads streams its result.
//
// Always holds
//   - run() changes nothing, and reads and lists only what the caller's role may read
//   - what it holds is charged to the context's memory. It yields to other requests and ends at the context's deadline
//   - a limit fails the statement. Rows that the sink got before an error are not the whole result
#pragma once

#include <span>

#include "core/catalog/access.h"
#include "core/influxql/parser.h"
#include "core/influxql/value.h"
#include "core/replication/coordinator.h"

namespace ringlet {
class Node;
struct LevelFallback;
}  // namespace ringlet

namespace ringlet::influxql {

// Members that are empty are left out of a response.
struct SeriesHead {
  std::string name;
  std::vector<std::pair<std::string, std::string>> tags;  // sorted by key
  std::vector<std::string> columns;
  series::Windows* zone = nullptr;  // with tz(): zone_offset(time) is the offset to print, in nanoseconds
};

class ResultSink {
 public:
  // Takes whole rows, each with one value for each column. Reals are finite. The arguments are valid until the task ends.
  // Only SHOW has series without rows. An error ends the statement.
  virtual Task<Status> write(const SeriesHead& head, bool begins_series, std::span<const Value> rows) = 0;

 protected:
  ~ResultSink() = default;
};

struct RunOptions {
  Identity who;
  std::string database = {}, policy = {};  // for statements that name none
  Consistency level = Consistency::local_quorum;
  ShardId shard{0};                   // where the caller runs
  LevelFallback* fallback = nullptr;  // replaces `level`
  std::string address = {};           // of the client, for the audit log
  std::string* warnings = nullptr;    // gets those about origins that are behind or have lost points
};

// Errc::schema_conflict: a table was truncated, restored or dropped meanwhile, or lost a column.
// Errc::invalid is the statement's fault, and Errc::unauthorized the role's. REQUIRES: it neither changes the schema nor deletes.
Task<Status> run(Node& node, const Statement& statement, const RunOptions& options, ResultSink& sink,
                 const RequestContext& context);

// As deletion.h describes. REQUIRES: statement.deletes(), and the caller runs on shard 0.
Task<Status> run_deletion(Node& node, const Statement& statement, const RunOptions& options, std::string& notices,
                          const RequestContext& context);

}  // namespace ringlet::influxql
