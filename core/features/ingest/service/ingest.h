// Ingest: stores points for the HTTP and MQTT listeners, creating keyspaces, tables and columns as needed. On shard 0's executor.
//
// Always holds
//   - when store() succeeds and postpones nothing, every point is either rejected for good or as durable as a CQL write at that level
//   - when it fails, the cause is temporary and some points may be stored. Sending them again is harmless if they have times
//   - an acknowledged overwrite wins, also over data from the future that this node holds (future_data.h)
//   - batches wait for a share of one memory budget, and the listeners' buffers are charged to another
#pragma once

#include <array>
#include <atomic>
#include <set>

#include "core/env/byte_semaphore.h"
#include "core/env/request_context.h"
#include "core/env/service.h"
#include "core/features/ingest/future_data.h"
#include "core/features/ingest/limits.h"
#include "core/features/ingest/mixed_series.h"
#include "core/features/ingest/point_source.h"
#include "core/features/ingest/recent_rejections.h"
#include "core/features/ingest/sender_pace.h"
#include "core/features/ingest/service/kept_rejections.h"
#include "core/features/ingest/service/name_learner.h"
#include "core/features/ingest/service/parsers.h"
#include "core/features/ingest/service/shared_syncs.h"
#include "core/replication/rules/consistency.h"
#include "core/storage/newest_writes.h"
#include "core/time/data_clock.h"

namespace ringlet {
class Node;
struct ReadCommand;

}  // namespace ringlet

namespace ringlet::ingest {

struct Writer {
  Identity identity;
  std::string address;  // without the port
  Protocol protocol = Protocol::http;
  Consistency level = Consistency::one;
  std::optional<History> history = {};  // of an import
  std::string database = {};            // as an HTTP request names the keyspace
  bool is_queued = false;               // its messages may have waited at a broker
  std::string_view source = {};         // of MQTT messages in a ring that has sources, for MixedSeries
};

struct IngestSettings {
  bool shares_syncs = false;  // also for writes that are acknowledged
  size_t tables_max = kCreatedTablesOfKeyspaceMax;
};

struct IngestCounts {
  uint64_t stored = 0, rejected = 0;  // points
  uint64_t failures = 0;              // calls of store()
};

class Ingest final : public Service {
 public:
  explicit Ingest(Node& node);  // which owns it

  // With `postponed`, a schema that cannot change for now does not fail the call, but is the error that it gets. While it has one, only what
  // fits the schema and has a time is stored, and the caller must have all of the input sent again.
  Task<Status> store(PointSource& source, const Writer& writer, Status* postponed = nullptr);
  // Gives an existing one the options, and does nothing if it has them.
  Task<Status> create_keyspace(std::string name, const Writer& writer, InfluxOptions options = {});
  Task<Status> create_or_alter(const TableNeeds& needs, const Writer& writer);

  Task<Status> run_statement(Result<std::string> statement, const Writer& writer);  // CQL, as the writer's role
  int64_t arrival_ns();
  MemoryBudget& buffers() { return buffers_; }
  Task<bool> reserve(MemoryShare& of_buffers, size_t bytes);  // waits for at most kWriteSecondsMax
  Bytes& spare_text() { return spare_text_; }  // one request's buffer, kept so that the next one need not map its own
  const IngestCounts& counts(Protocol protocol) const { return counts_[static_cast<size_t>(protocol)]; }
  RecentRejections& recent_rejections() { return recent_rejections_; }
  const RecentNotices& recent_notices() const { return recent_notices_; }
  MixedSeries& mixed_series() { return mixed_series_; }
  IngestSettings& settings() { return settings_; }
  SharedSyncs& shared_syncs() { return shared_syncs_; }  // the listeners take their turn before store()
  SenderPace& http_pace() { return http_pace_; }
  KeptRejections& kept_rejections() { return kept_rejections_; }

  Task<Status> start() override;
  Task<void> stop() override;
  Task<Status> join() override;

 private:
  Task<Status> store_batch(PointSource& source, const Writer& writer, SchemaRefusals& refusals, Status* postponed);
  Task<void> drop_repeats(Batch& batch, Consistency level, const RequestContext& context);
  Task<Status> compare_repeat(Batch& batch, size_t index, const BatchRepeats::EarlierRows& rows, Consistency level,
                              const RequestContext& context);
  void count(const Batch& batch, Protocol protocol);
  void keep_rejected_lines(const Batch& batch, LinePosition lines, const Writer& writer);
  Task<Status> separate_and_write(Batch& batch, const Writer& writer, const RequestContext& context);
  Task<Status> separate(Batch& batch, BatchCollisions::Lookup& lookup, const Writer& writer,
                        const RequestContext& context);
  Task<Status> write(Batch& batch, const Writer& writer, const RequestContext& context);
  Task<void> write_block(const Batch& batch, ReadingBlock& block, const Writer& writer, const RequestContext& context,
                         Status& outcome);
  using StartWrite = std::function<void(Mutation&)>;
  Task<Status> meet_stored_series(Batch& batch, const ReadingBlock& block, const Writer& writer,
                                  const StartWrite& start, const RequestContext& context);
  Task<Status> check_growth(Mutation& mutation, const RequestContext& context);
  Task<Status> meet_stored_rows(Batch& batch, Mutation& mutation, const Writer& writer, Seconds now,
                                const StartWrite& start, const RequestContext& context);
  Task<bool> may_hold_future_data();
  Task<Result<std::vector<HeldWrites>>> held_writes(const Batch& batch);
  Task<Result<std::optional<Outranked>>> find_outranked(Mutation& mutation, Consistency level, Instant all_until,
                                                        const RequestContext& context);
  Task<Result<FragmentPage>> read(const ReadCommand& command, Consistency level, const RequestContext& context);
  SchemaPlanner planner(const Writer& writer) const;
  Error give_up_on_majority(Error error, const Writer& writer);
  Task<void> advance_stamps();
  Timestamp timestamp_for(const Batch& batch);

  Node& node_;
  MemoryBudget buffers_;
  ByteSemaphore batches_;
  Parsers parsers_;
  std::unique_ptr<Batch> spare_batch_;  // keeps its buffers, so that a busy node does not map them for each request
  Bytes spare_text_;
  DataClock data_clock_;
  ArrivalTimes arrivals_;
  RecentOrigins origins_, recent_readings_;
  std::set<uint64_t>
      claimed_;  // the keys of the lookups of all batches that are between their read and the end of their write
  Event released_;
  FutureWatch future_;
  std::vector<NewestWrites> newest_writes_;  // one for each shard
  size_t read_partitions_max_ = kReadPartitionsMax;
  Timestamp last_timestamp_{0};
  std::optional<Instant> awaits_majority_since_;  // for the columns of an MQTT message
  std::array<IngestCounts, 2> counts_;
  RecentRejections recent_rejections_;
  RecentNotices recent_notices_;
  MixedSeries mixed_series_;
  KeptRejections kept_rejections_;
  NameLearner names_;
  IngestSettings settings_;
  SharedSyncs shared_syncs_;
  SenderPace http_pace_;
  std::atomic<bool> stopping_{false};
  TaskGroup storing_;
};

// Large batches save fsyncs, but a slow disk or network must still finish their reads in time. Returns the next limit on partitions.
size_t adapted_read_limit(size_t limit, Duration last_batch);

// True if the same write or statement would fail again however long its sender waited.
bool is_permanent(const Error& error);

}  // namespace ringlet::ingest
