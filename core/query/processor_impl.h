// The processor's parts, private to processor*.cc: planning with its caches, and carrying out.
#pragma once

#include "core/cql/syntax/parser.h"
#include "core/query/ddl/schema_statements.h"
#include "core/query/groups/kept_scans.h"
#include "core/query/origins.h"
#include "core/query/prepared.h"
#include "core/query/processor.h"
#include "core/query/removed_rows.h"
#include "core/query/select.h"
#include "core/query/system/system_tables.h"
#include "core/query/trouble_log.h"
#include "core/query/write_admission.h"
#include "core/storage/shard/statement_run.h"

namespace ringlet {

struct ModifyRequest;

// What a request writes, whether it came as one statement, as a batch's text or as a BATCH message.
struct WriteRequest {
  struct Part {
    const cql::ModifyPlan* plan = nullptr;
    const cql::Evaluation* evaluation = nullptr;
  };
  std::vector<Part> parts;
  bool is_batch = false, logged = false;
  uint32_t replication_factor = 1;
  cql::TermRef timestamp, timeout;  // of BEGIN BATCH USING; evaluated with the first part's values
  BlockGatherer* blocks = nullptr;
};

class Processor final : public QueryProcessor {
 public:
  explicit Processor(QueryServices services);
  bool wants_login() override { return services_.logins.wanted(*home().schema); }
  Task<Result<Identity>> log_in(LoginRequest request) override { return services_.logins.log_in(std::move(request)); }
  bool is_current(const Identity& identity) override { return ringlet::is_current(identity, *home().schema); }
  bool is_limited(const Identity& identity) override { return ringlet::is_limited(*home().schema, identity.role); }
  std::optional<Identity> log_in_by_certificate(const std::string& certificate) override;
  Task<Result<QueryResult>> query(std::string_view text, const QueryOptions& options, ClientState& client,
                                  const RequestContext& context) override;
  Task<Result<QueryResult>> prepare(std::string_view text, std::optional<std::string_view> keyspace,
                                    ClientState& client, const RequestContext& context) override;
  Task<Result<QueryResult>> execute(BytesView id, const QueryOptions& options, ClientState& client,
                                    const RequestContext& context) override;
  Direct execute_directly(BytesView id, const QueryOptions& options, ClientState& client, DirectWaiter& waiter,
                          RowsResult& rows) override;
  bool expect(BytesView id, std::span<const BoundValue> values) override;
  bool finish_read(DirectWaiter& waiter, BytesView fragments, const ClientState& client, RowsResult& rows) override;
  Task<Result<QueryResult>> continue_read(DirectWaiter& waiter, const ClientState& client,
                                          const RequestContext& context) override;
  void count_failed(const DirectWaiter& waiter, const Error& error) override {
    home().requests.statements.add_failure(waiter.kind, counted_code(error));
    services_.troubles.ended(services_.env.clock.now(), {}, &error);
  }
  Task<Result<QueryResult>> batch(const BatchRequest& request, ClientState& client,
                                  const RequestContext& context) override;
  std::unique_ptr<Trace> begin_trace(const ClientState& client) override;
  void end_trace(std::unique_ptr<Trace> trace) override;
  KeptScans& kept_scans() { return kept_scans_; }
  OriginsRef& origins() { return origins_; }
  RemovedRows& removed_rows() { return removed_rows_; }

 private:
  Shard& home() { return services_.shards[services_.shard]; }
  const SchemaRef& schema();  // the shard's, with the system's keyspaces
  // Those of clients; null for what the node asks for itself.
  RequestCounts* counts_for(const RequestContext& context) {
    return context.priority == Priority::interactive ? &home().requests : nullptr;
  }
  const Guardrails* guardrails_for(const Identity& who);  // null: none are set, or they are a superuser
  Status admit(const ModifyRequest& request, const WriteAdmission::Author& author, Timestamp horizon,
               std::vector<std::string>& warnings);
  void prefetch_expected();
  Direct read_directly(const PlanCache::Entry& entry, const cql::Evaluation& evaluation, const QueryOptions& options,
                       const ClientState& client, DirectWaiter& waiter, RowsResult& rows);
  Task<Status> complete_read(PointRead& point, DirectWaiter& waiter, RowsResult& rows, const RequestContext& context);
  Task<Status> load_and_take(PointRead& point, FragmentStream& stream, RowsResult& rows, const RequestContext& context);
  bool was_truncated_meanwhile(const PreparedStatement& statement, const Result<QueryResult>& done);
  void count_direct_read(const PointRead& point, Instant begun, const ClientState& client, RowsResult& rows);
  Direct write_directly(const PreparedRef& statement, const cql::Evaluation& evaluation, const QueryOptions& options,
                        ClientState& client, DirectWaiter& waiter);
  Status authorize(const PreparedStatement& statement, const ClientState& client);
  Result<std::shared_ptr<PreparedStatement>> plan(std::string_view text, const std::string& keyspace,
                                                  const SiteLogin* site = nullptr);
  // The same, but for what guardrails deny `who` of its text alone.
  Result<std::shared_ptr<PreparedStatement>> plan_for(const Identity& who, std::string_view text,
                                                      const std::string& keyspace);
  Task<Result<PreparedRef>> recall(BytesView id);  // Errc::unprepared
  Task<Result<PreparedTexts::Text>> recall_text(Bytes id);
  Task<Result<QueryResult>> run(const PreparedStatement& statement, const QueryOptions& options,
                                std::vector<BoundValue> values, ClientState& client, const RequestContext& context);
  // Tells the log what it should know of a request, and the client of a timeout how long that was.
  void note_end(Instant begun, const PreparedStatement& statement, const ClientState& client, Result<QueryResult>& done,
                size_t further_statements = 0);
  Task<Result<QueryResult>> select(const PreparedStatement& statement, const QueryOptions& options,
                                   const cql::Evaluation& evaluation, const Identity& who,
                                   const RequestContext& context);
  Task<Result<QueryResult>> write(const WriteRequest& request, const QueryOptions& options, ClientState& client,
                                  const RequestContext& context);
  // USE, DESCRIBE, roles, and all that changes the schema. `keyspace`: for names without one.
  Task<Result<QueryResult>> administer(const cql::Statement& statement, const std::string& keyspace,
                                       const QueryOptions& options, ClientState& client);
  Task<Result<QueryResult>> change_schema(const cql::Statement& statement, const std::string& keyspace,
                                          const Identity& who);
  Task<Result<QueryResult>> truncate(const cql::Truncate& truncate, const std::string& keyspace);
  Task<Status> truncate_by_new_id(TableRef table);
  DataCenters data_centers();
  void audit(const PreparedStatement& statement, const ClientState& client, const Result<QueryResult>& done);
  Result<uint32_t> factor_of(const Table& table);  // its keyspace's replication factor
  cql::WriteDefaults write_defaults(const QueryOptions& options, ClientClock& client, bool own_stamp);
  Seconds now_of(const QueryOptions& options) const;
  Task<void> store_trace(std::vector<Mutation> writes);

  QueryServices services_;
  std::unique_ptr<Rng> dice_;
  KeptScans kept_scans_{services_, *dice_};
  uint64_t node_bits_;
  SchemaRef catalog_schema_, schema_;
  PlanCache plans_;
  OriginsRef origins_;
  RemovedRows removed_rows_{services_.shards, services_.shard, services_.env.clock};
  uint32_t traces_writing_ = 0;
  cql::PlainWrite plain_write_;  // of execute_directly()
  struct {
    TableId table;
    std::vector<Token> tokens;     // that are not prefetched yet
    std::vector<BytesView> parts;  // scratch, as is `key`
    Bytes key;
  } expected_;
};

StatementKind kind_of(const cql::ModifyPlan& plan);
StatementKind kind_of(const PreparedStatement& statement);

// A plan that no cache keeps is the request's own, and counts for it in the shard's memory for requests. Errc::overloaded.
Status hold_plan(const PreparedRef& statement, MemoryShare& plans);

// Notes text, consistency levels and page size in a request's trace. The text is shown as it is: hide its passwords before.
void trace_request(TraceSink& trace, std::string shown_query, const QueryOptions& options);

std::unexpected<Error> unprepared(BytesView id);  // makes a driver prepare the statement again
Status refuse_read_only(const Table& table);      // Errc::invalid: a data set or a change log

// Errc::invalid where these statements may not stand together in a batch of this kind.
Status check_batch(BatchRequest::Kind kind, const std::vector<const cql::ModifyPlan*>& statements,
                   bool batch_timestamp);

// Bound values in marker order. Errc::invalid when their number or names do not fit.
Result<std::vector<BoundValue>> arrange_values(const QueryOptions& options, const std::vector<ResultColumn>& binds,
                                               bool prepared);

}  // namespace ringlet
