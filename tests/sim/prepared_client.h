// A statement as a driver's connection carries it out: prepared, then by the short way, and by the long one where that declines.
#pragma once

#include "tests/sim/sim_cluster.h"

namespace ringlet::sim {

class PreparedClient final : DirectWaiter {
 public:
  Task<Result<QueryResult>> run(SimCluster& cluster, size_t machine, std::string text, Consistency level) {
    Result<QueryResult> answer;
    const auto work = [&](Node& node) -> Task<Status> {
      answer = co_await run_on(node.processor(ShardId{0}), text, level, cluster.node(machine).context());
      co_return Status{};
    };
    CO_TRY_STATUS(co_await cluster.ask(machine, work));
    co_return answer;
  }
  std::optional<int64_t> timestamp;  // the driver's default
  bool went_short_way = false;       // the last one, all of it

  // The two halves, on the node's executor, for statements that share a connection.
  static Task<Result<Bytes>> prepare(QueryProcessor& processor, std::string text, ClientState& client,
                                     RequestContext context) {
    CO_TRY(const QueryResult prepared, co_await processor.prepare(text, std::nullopt, client, context));
    co_return std::get<PreparedResult>(prepared.body).id;
  }
  Task<Result<QueryResult>> execute(QueryProcessor& processor, Bytes id, Consistency level, ClientState& client,
                                    RequestContext context) {
    using Direct = QueryProcessor::Direct;
    QueryOptions options;
    options.consistency = level;
    options.timestamp = timestamp;
    RowsResult rows;
    outcome_.reset();
    Direct how = processor.execute_directly(id, options, client, *this, rows);
    while ((how == Direct::entered || how == Direct::fetching) && !outcome_) co_await told_.wait();
    if (outcome_) CO_TRY_STATUS(*outcome_);
    if (how == Direct::fetching && row_ && processor.finish_read(*this, *row_, client, rows)) how = Direct::rows;
    went_short_way = how == Direct::entered || how == Direct::rows;
    if (how == Direct::blocked || how == Direct::fetching)
      co_return co_await processor.continue_read(*this, client, context);
    if (how == Direct::entered) co_return QueryResult{};
    if (how == Direct::rows) co_return QueryResult{std::move(rows), {}};
    co_return co_await processor.execute(id, options, client, context);
  }

 private:
  Task<Result<QueryResult>> run_on(QueryProcessor& processor, std::string text, Consistency level,
                                   RequestContext context) {
    ClientState client;
    CO_TRY(Bytes id, co_await prepare(processor, std::move(text), client, context));
    co_return co_await execute(processor, std::move(id), level, client, context);
  }
  void written(const Status& status) override {
    outcome_ = status;
    told_.notify_all();
  }
  void fetched(std::optional<BytesView> found) override {
    row_ = found;
    written({});
  }
  void timed_out(Error error) override { written(fail(std::move(error))); }

  std::optional<Status> outcome_;
  std::optional<Bytes> row_;
  Event told_;
};

}  // namespace ringlet::sim
