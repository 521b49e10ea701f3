// Query processor of one shard: text or prepared statement in, result out. The wire's only door into the database.
//
//   query     parse -> plan -> carry out
//   prepare   parse -> plan -> remember, under an id that is a function of keyspace and text
//   execute   recall the plan -> bind -> carry out
//
// Always holds
//   - a statement runs against one schema snapshot from beginning to end
//   - a prepared plan of an older schema is planned again before it is used; where the columns of its table changed, or the table is
//     gone, the client has to prepare it again: Errc::unprepared
//   - each execution asks whether its client may do that; a prepared statement belongs to nobody
//   - prepared statements are known on every shard while there is memory for their texts; an unknown id is Errc::unprepared
// Runs on its shard's executor. Every argument that is a view or a reference must outlive the returned Task.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "core/catalog/catalog.h"
#include "core/catalog/logins/logins.h"
#include "core/data/retention_limits.h"
#include "core/env/request_context.h"
#include "core/env/task.h"
#include "core/query/result.h"
#include "core/query/system/system_tables.h"
#include "core/query/trace.h"
#include "core/replication/coordinator.h"
#include "core/replication/rules/node_info.h"
#include "core/time/client_clock.h"

namespace ringlet {

// What a connection knows across requests. USE changes the keyspace.
struct ClientState {
  std::string keyspace;  // empty: none yet
  Identity identity;
  std::string address;  // of the peer, text
  uint16_t port = 0;
  uint8_t protocol_version = 4;
  ClientClock clock{};
  bool is_strict = false;  // statements that Cassandra rejects are rejected (core/query/strict/strict_check.h)
};

class BlockGatherer;

struct BatchStatement {
  BytesView what;  // text, or a prepared id
  bool prepared = false;
  std::vector<BoundValue> values;
};
struct BatchRequest {
  enum class Kind : uint8_t { logged = 0, unlogged = 1, counter = 2 };
  Kind kind = Kind::logged;
  std::vector<BatchStatement> statements;
  QueryOptions options;  // no values of its own
  // If set, plain readings join those of other batches. It has the same level and context.
  BlockGatherer* blocks = nullptr;
};

class PointRead;
class PointReads;

// Is told how a write ended that execute_directly() entered, or what other shards or nodes have of a row.
class DirectWaiter : public WriteWaiter, public RowWaiter {
 public:
  // All of these are filled in by execute_directly(), and all but the first only for a read that is fetching or blocked.
  StatementKind kind = StatementKind::other;
  bool waits_for_shard = false;  // the read is back within microseconds
  Instant begun{};               // if it is timed
  Seconds now{};
  Consistency level = Consistency::one;
  std::shared_ptr<PointReads> read;
  std::shared_ptr<PointRead> blocked;  // the execution that has begun a local read
  std::optional<Bytes> fragments;      // fetched, if finish_read() could not respond
  Bytes key;                           // PointRead::save_key()

 protected:
  ~DirectWaiter() = default;
};

class QueryProcessor {
 public:
  virtual ~QueryProcessor() = default;
  // Who connects has to log in first where this is true, and again where the login is no longer current.
  virtual bool wants_login() = 0;
  virtual Task<Result<Identity>> log_in(LoginRequest request) = 0;
  virtual bool is_current(const Identity& identity) = 0;
  virtual bool is_limited(const Identity& identity) = 0;  // to tag values
  // Who showed a certificate with this identity; none: it is no login, a password may be.
  virtual std::optional<Identity> log_in_by_certificate(const std::string& certificate) = 0;

  virtual Task<Result<QueryResult>> query(std::string_view text, const QueryOptions& options, ClientState& client,
                                          const RequestContext& context) = 0;
  virtual Task<Result<QueryResult>> prepare(std::string_view text, std::optional<std::string_view> keyspace,
                                            ClientState& client, const RequestContext& context) = 0;
  virtual Task<Result<QueryResult>> execute(BytesView id, const QueryOptions& options, ClientState& client,
                                            const RequestContext& context) = 0;
  // The short way of execute(), without a coroutine, for what has nothing to wait for, or only the log.
  //   declined  the statement is not of that kind or anything about it is unusual: nothing was done, call execute()
  //   entered   a write; `waiter` is told, perhaps before this returns
  //   fetching  a read; `waiter` is told later, and then calls finish_read(), or continue_read() if it got no fragments
  //   blocked   a read that has to wait for the disk or for memory, or has something to report: await continue_read()
  //   rows      `rows` is filled; its storage may be used again
  // The options may go when this returns; the client stays until the waiter is told.
  enum class Direct : uint8_t { declined, entered, fetching, blocked, rows };
  virtual Direct execute_directly(BytesView id, const QueryOptions& options, ClientState& client, DirectWaiter& waiter,
                                  RowsResult& rows) = 0;
  // A hint that this execution comes soon, so that the cache misses of several point reads overlap. It changes no result, and nothing in it
  // needs to be valid. False: the hint is of no use for this statement.
  virtual bool expect(BytesView /*id*/, std::span<const BoundValue> /*values*/) { return false; }
  // Fills `rows` from the fragments that the waiter was given. False: await continue_read().
  virtual bool finish_read(DirectWaiter& waiter, BytesView fragments, const ClientState& client, RowsResult& rows) = 0;
  // Completes a read from where it stopped. An error is counted already. After answer_too_large(), it may be called with more memory.
  virtual Task<Result<QueryResult>> continue_read(DirectWaiter& waiter, const ClientState& client,
                                                  const RequestContext& context) = 0;
  virtual void count_failed(const DirectWaiter& waiter, const Error& error) = 0;  // for who was told of an error
  virtual Task<Result<QueryResult>> batch(const BatchRequest& request, ClientState& client,
                                          const RequestContext& context) = 0;

  // A trace for one request, whose context carries it. Call end_trace() once the request was answered: it returns at
  // once and stores the trace in the background, or drops it while kTracesWritingMax are being stored. Null for a limited login,
  // because a trace counts the files of all series.
  virtual std::unique_ptr<Trace> begin_trace(const ClientState& client) = 0;
  virtual void end_trace(std::unique_ptr<Trace> trace) = 0;
};

class PreparedTexts;
class TroubleLog;
class WriteAdmission;

// What a processor works with. Everything outlives it.
struct QueryServices {
  Env& env;
  Shards& shards;
  ShardId shard;              // where it runs
  Coordinator& coordinator;   // of this shard
  WriteAdmission& admission;  // of this shard
  Catalog& catalog;
  Logins& logins;
  PreparedTexts& prepared;  // the node's; on shard 0's executor
  size_t plan_bytes_max;    // memory for this shard's plans of prepared statements
  const NodeInfo& node;
  TroubleLog& troubles;
  // Tells every connection that registered for it; any shard's executor.
  std::function<void(const SchemaChange&)> announce;
  // Roles have changed: connections whose login no longer holds are to end. Any shard's executor.
  std::function<void()> access_changed;
  // Who is connected to a shard, for system_views.clients; asked on that shard's executor.
  std::function<std::vector<ConnectedClient>(ShardId)> clients;
  // Runs a task beside, on the executor it is spawned from; the node waits for it when it stops.
  std::function<void(Task<void>)> spawn;
  // Called before a table, or a whole keyspace (`table` is empty), is dropped or truncated. If it fails, so does the
  // statement. What it returns is told with the statement's result: what keeps the data, if anything does.
  std::function<Task<Result<std::string>>(bool drop, std::string keyspace, std::string table)> before_loss;
  // The same before their retention gets these tighter limits.
  std::function<Task<Result<std::string>>(std::string keyspace, std::string table, RetentionLimits)> before_expiry;
  SnapshotLister snapshots;  // for system_views.snapshots
  UplinkLister uplinks;      // for system_views.uplinks
  ReadGapLister read_gaps;   // for system_views.read_gaps
};
std::unique_ptr<QueryProcessor> make_query_processor(QueryServices services);

}  // namespace ringlet
