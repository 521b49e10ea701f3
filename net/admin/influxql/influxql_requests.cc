// Reads the parameters, waits for a turn, runs the statements in order and sends their results in pieces.
#include "net/admin/influxql/influxql_requests.h"

#include <algorithm>
#include <charconv>

#include "core/base/ascii.h"
#include "core/base/json.h"
#include "core/base/utf8.h"
#include "core/features/influxql/influxql_spec.h"
#include "core/features/ingest/line_protocol.h"
#include "core/features/ingest/schema/names.h"
#include "core/node/memory_plan.h"
#include "core/node/node.h"
#include "core/query/limited_access.h"
#include "core/query/trouble_log.h"
#include "core/replication/rules/node_info.h"
#include "core/replication/series/level_fallback.h"
#include "core/storage/gap.h"
#include "core/storage/log/commit_log.h"
#include "core/storage/shard/statement_run.h"
#include "net/admin/answers.h"
#include "net/admin/influx_answers.h"
#include "net/admin/influx_startup_requests.h"
#include "net/admin/influxql/query_places.h"
#include "net/admin/influxql/read_pace.h"
#include "net/admin/influxql/response_pipe.h"
#include "net/admin/influxql/result_encoder.h"
#include "net/admin/influxql/value_text.h"
#include "net/admin/json_body.h"
#include "net/http/limits.h"
#include "net/http/multipart.h"
#include "net/http/responder.h"
#include "net/transport/peer_host.h"

namespace ringlet::http {
namespace {

using influxql::Statement;
using Kind = Statement::Kind;

constexpr size_t kChunkRows = 10'000, kErrorHeaderBytesMax = 1024, kAuditedBytesMax = 1000;
// How long a query may wait for its client before it is parked or spools its response, or is ended if it can do neither and new queries wait.
constexpr Duration kParkAfter = millis(20), kEndAfter = seconds(1);
// For a statement whose table was replaced before any of its rows were sent.
constexpr int kRetriesMax = 20;
constexpr Duration kRetryAfter = millis(100);

// A parameter of the URL, or else a field of the body.
std::string input(const Request& request, std::string_view name) {
  if (auto value = request.parameter(name)) return *std::move(value);
  const std::string_view type = request.header("content-type").value_or("");
  if (!equal_ignoring_case(type.substr(0, type.find(';')), "multipart/form-data"))
    return form_value(request.body, name).value_or("");
  return std::string(multipart_value(type, request.body, name).value_or(""));
}

// What a writer sends when it starts.
std::optional<Statement> startup_statement(const Request& request) {
  if (request.body.size() > kProbeBytesMax || request.query.size() > kProbeBytesMax) return std::nullopt;
  return influxql::parse_database_statement(input(request, "q"));
}

// A device token may list names, and create only what a write would create.
bool is_device_probe(const Request& request) {
  const auto statement = startup_statement(request);
  return statement && (statement->kind == Kind::show_databases || statement->kind == Kind::show_policies ||
                       (statement->kind == Kind::create_database && !statement->has_options &&
                        (statement->policy.empty() || statement->policy == ingest::kDefaultPolicy)));
}

// As in InfluxDB, an unknown epoch means nanoseconds, and a bad chunk_size the default.
ResultStyle style_of(const Request& request) {
  const std::string_view accepted = request.header("accept").value_or("");
  ResultStyle style{.is_csv = accepted.find("/csv") < accepted.find("/json"),
                    .is_pretty = input(request, "pretty") == "true",
                    .escapes_formulas = input(request, "escape_formulas") == "true"};
  if (const std::string epoch = input(request, "epoch"); !epoch.empty() && epoch != "rfc3339")
    style.epoch_ns = epoch == "us" ? 1 : ingest::time_unit_ns(epoch).value_or(1);
  if (input(request, "chunked") != "true") return style;
  const std::string size = input(request, "chunk_size");
  std::from_chars(size.data(), size.data() + size.size(), style.chunk_rows);
  if (style.chunk_rows == 0) style.chunk_rows = kChunkRows;
  return style;
}

Result<std::optional<Consistency>> level_of(const Request& request) {
  const std::string name = input(request, "consistency");
  if (name.empty()) return std::nullopt;
  for (const Consistency level : {Consistency::one, Consistency::local_one, Consistency::two, Consistency::three,
                                  Consistency::quorum, Consistency::local_quorum, Consistency::all})
    if (equal_ignoring_case(name, to_string(level))) return level;
  return fail(Errc::invalid, "invalid consistency " + ingest::excerpt(name) + ": use one, quorum, local_quorum or all");
}

std::string message_of(const Response& refusal) { return parse_json(refusal.body).value("error", ""); }

// The requests of one node.
struct Queue {
  std::shared_ptr<ReadPace> pace;
  QueryPlaces places;
  size_t requests = 0, not_started = 0, bytes = 0;
};

class QueryRequest final : influxql::ResultSink {
 public:
  QueryRequest(Node& node, Queue& queue, const Request& request, const Identity& who)
      : node_(node),
        clock_(node.env().clock),
        queue_(queue),
        request_(request),
        style_(style_of(request)),
        encoder_(style_),
        options_{.who = who,
                 .database = input(request, "db"),
                 .policy = input(request, "rp"),
                 .address = host_of(request.peer)},
        memory_(queue.places.place_bytes()),
        context_{.clock = clock_, .deadline = clock_.now() + seconds(kInfluxqlSecondsMax), .memory = &memory_},
        pipe_(node.env(), *request.responder) {
    if (style_.is_csv) response_.content_type = "text/csv";
    if (style_.is_csv) fallback_.lowest = Consistency::quorum;
  }

  Task<Response> respond() {
    if (startup_statement(request_)) {
      Response response = co_await run_all();
      co_await pipe_.drain();
      co_return response;
    }
    const size_t bytes = request_.query.size() + request_.body.size();
    if (queue_.requests == kInfluxqlQueuedMax || queue_.bytes + bytes > kInfluxqlQueuedBytesMax)
      co_return reject({Errc::overloaded, "the queue of InfluxQL queries is full: refresh fewer panels at once"});
    context_.cancelled = &request_.responder->watch_client();
    queue_.bytes += bytes;
    const bool waits = ++queue_.requests > kInfluxqlRunningMax;
    ++queue_.not_started;
    co_await queue_.places.acquire();
    --queue_.not_started;
    has_place_ = true;
    co_await pause_for_writes();
    if (waits) request_.responder->check_client();
    Response response = co_await run_all();
    queue_.pace->charge(working_since_, clock_.now());
    co_await Executor::current()->yield_if_due();
    queue_.places.release();
    co_await pipe_.drain();
    --queue_.requests;
    queue_.bytes -= bytes;
    co_return response;
  }

 private:
  Task<void> pause_for_writes() {
    const Instant last = clock_.now() + ReadPace::kPauseMax;
    while (true) {
      working_since_ = clock_.now();
      const Instant until = std::min(last, queue_.pace->pause_until(working_since_, node_.log().counts().records));
      if (until <= working_since_ || !context_.check()) co_return;
      co_await Executor::current()->sleep_until(until);
    }
  }

  // Runs after the wait, so that waiting requests hold no syntax trees.
  Result<std::vector<Statement>> parse() {
    text_ = input(request_, "q");
    if (text_.find_first_not_of(" \t\r\n") == text_.npos)
      return fail(Errc::invalid, R"(missing required parameter "q")");
    TRY(const auto level, level_of(request_));
    // A write is acknowledged by any one replica, so the default is to ask all of them, and fewer only while some are down.
    options_.level = level.value_or(Consistency::all);
    options_.fallback = level || node_.is_alone() ? nullptr : &fallback_;
    TRY(auto statements, influxql::parse(text_, input(request_, "params")));
    for (const Statement& statement : statements)
      if (statement.kind == Kind::unsupported && !statement.database.empty())
        without_history_.insert(statement.database);
    for (const Statement& statement : statements) {
      if (statement.kind == Kind::unsupported) return fail(Errc::invalid, statement.advice);
      if ((statement.changes_schema() || statement.deletes()) &&
          is_limited(*node_.catalog().schema(), options_.who.role))
        return refuse_limited(options_.who);
      if ((statement.kind == Kind::read || statement.deletes()) && node_.info().is_witness)
        return fail(Errc::invalid, "this node is a witness and stores no rows: send the query to a data node");
    }
    return statements;
  }

  Task<Response> run_all() {
    const auto statements = parse();
    for (const std::string& database : without_history_)
      co_await influxql::note_continuous_query(node_, options_.who, database);
    if (!statements) co_return reject(statements.error());
    if (std::ranges::any_of(*statements, &Statement::deletes))
      if (auto refusal = refusal_to_delete()) co_return styled(*std::move(refusal));
    Status done;
    for (const Statement& statement : *statements) {
      if (!done) {
        if (!style_.is_csv) encoder_.end_statement("not executed");
        continue;
      }
      warning_ = statement.warning;
      if (statement.deletes()) {
        done = co_await remove(statement);
      } else if (!statement.changes_schema()) {
        done = co_await read(statement);
      } else if (auto refusal = co_await change_database(node_, request_, options_.who, statement, warning_)) {
        if (!has_sent_) co_return styled(*std::move(refusal));
        done = fail(Errc::invalid, message_of(*refusal));
      }
      if (!done && !has_sent_ && (style_.is_csv || done.error().code == Errc::unauthorized))
        co_return styled(refuse(done.error()));
      encoder_.end_statement(done ? "" : done.error().detail, warning_);
      put_into_header(warning_);
      co_await Executor::current()->yield_if_due();
    }
    encoder_.end_response();
    encoder_.take(response_.body);
    // Readers of CSV, and some readers of chunks, do not look for an error. The transfer has to fail for them.
    if (!done && has_sent_ && (style_.is_csv || style_.chunk_rows != 0)) response_.status = 500;
    co_return std::move(response_);
  }

  // CSV has no place for a warning. Those about origins are known before a statement's first row.
  void put_into_header(const std::string& warning) {
    if (!style_.is_csv || has_sent_ || warning.empty()) return;
    std::string text = printable(warning.substr(0, kErrorHeaderBytesMax));
    std::ranges::replace_if(text, [](char c) { return c < ' ' || c > '~'; }, '?');
    const auto is_same = [&text](const auto& header) { return header.second == text; };
    if (response_.headers.size() < kWarningsMax && std::ranges::none_of(response_.headers, is_same))
      response_.headers.emplace_back(kWarningHeader, std::move(text));
  }

  std::optional<Response> refusal_to_delete() const {
    if (node_.info().is_export_only) return refuse(409, "this node runs with --export-only and accepts no changes");
    if (request_.method == "POST") return std::nullopt;
    Response refusal = refuse(405, "a GET changes nothing: send DELETE and DROP with POST");
    refusal.headers.emplace_back("Allow", "POST");
    return refusal;
  }

  Task<Status> remove(const Statement& statement) {
    Status done = context_.check();
    if (done) done = co_await influxql::run_deletion(node_, statement, options_, warning_, context_);
    if (done && fallback_.level != Consistency::all)
      warning_.append(warning_.empty() ? "" : ". ")
          .append(
              "Some replicas did not respond, so points that only they have may remain: repeat this when they are "
              "back");
    if (!done && LevelFallback::lacks_replicas(done.error()))
      done.error().detail += ". Some points may have been deleted: repeat the statement for the rest";
    if (!done && !warning_.empty()) done.error().detail += ". " + warning_;
    if (!std::exchange(is_audited_, true) || !done)
      node_.env().log.write(
          done ? LogLevel::info : LogLevel::warning, "audit",
          printable(options_.who.name + " from " + options_.address + " in " + options_.database.substr(0, 64) +
                    (done ? ": " : " failed: ") + text_.substr(0, kAuditedBytesMax)));
    co_return done;
  }

  Task<Status> read(const Statement& statement) {
    StatementRun counted(&counts(), clock_, text_);
    counted.is(StatementKind::select);
    Status done = context_.check();
    std::string origin_warnings;
    options_.warnings = &origin_warnings;
    read_despite_gaps_ = false;
    if (!style_.is_csv) context_.read_despite_gaps = &read_despite_gaps_;  // CSV cannot carry a warning
    for (int retries = 0; done; ++retries) {
      done = co_await influxql::run(node_, statement, options_, *this, context_);
      if (done || done.error().code != Errc::schema_conflict || retries == kRetriesMax || !encoder_.discard_statement())
        break;
      co_await Executor::current()->sleep_until(clock_.now() + kRetryAfter);
      done = context_.check();
    }
    if (fallback_.level != Consistency::all && statement.kind == Kind::read) {
      warning_ = std::string("some replicas did not respond or are healing, so this was read at consistency ") +
                 to_string(fallback_.level) + ": points that only they have are missing";
      if (!done && style_.is_csv && LevelFallback::lacks_replicas(done.error()))
        done.error().detail +=
            ". CSV cannot carry a warning: add consistency=one to accept a result that may lack points";
    }
    context_.read_despite_gaps = nullptr;
    if (read_despite_gaps_) warning_ = kGapWarning;
    options_.warnings = nullptr;
    if (!origin_warnings.empty()) warning_.append(warning_.empty() ? "" : ". ").append(origin_warnings);
    if (!done && done.error().code == Errc::timeout && clock_.now() >= context_.deadline)
      done.error().detail = "query-timeout limit exceeded (" + std::to_string(kInfluxqlSecondsMax) +
                            " seconds): select a shorter time range, or query a roll-up";
    node_.troubles().ended(counted.begun(),
                           {text_, options_.who.name, options_.address, 0, options_.database.substr(0, 64)},
                           done ? nullptr : &done.error());
    co_return counted.ended(std::move(done));
  }

  // With estimates for the syntax trees and for the buffers of the encoder, the response and the connection.
  size_t held_bytes() const {
    constexpr size_t kSteps = 256, kTreeBytesPerByte = 32;
    size_t taken = 0;
    while (taken < memory_.bytes() && memory_.short_of(memory_.bytes() - taken)) taken += memory_.bytes() / kSteps;
    return taken + kTreeBytesPerByte * text_.size() + 4 * response_.body.size();
  }

  // Other queries run while the client is slow. Parking comes first, because it writes nothing.
  Task<Status> send_piece() {
    if (!has_place_) co_await pipe_.drain();
    while (pipe_.is_busy()) {
      is_slow_ |= waited_.nanos >= kParkAfter.nanos;
      if (const size_t bytes = held_bytes(); is_slow_ && !pipe_.is_spooling() && queue_.places.park(bytes)) {
        co_await pipe_.drain();
        co_await queue_.places.resume(bytes);
        waited_ = {};
      } else if (is_slow_ && co_await pipe_.spool(response_.body)) {
        co_return pipe_.status();
      } else if (waited_.nanos >= kEndAfter.nanos && queue_.not_started != 0) {
        request_.responder->cancel();
        co_await pipe_.drain();
      } else {
        const Instant since = clock_.now();
        co_await pipe_.became_idle().wait_until(since + kParkAfter);
        waited_.nanos += (clock_.now() - since).nanos;
      }
    }
    pipe_.send(response_);
    co_return pipe_.status();
  }

  Task<Status> write(const influxql::SeriesHead& head, bool begins_series, ResultEncoder::Rows rows) override {
    if (begins_series) encoder_.begin_series(head);
    while (true) {
      rows = encoder_.add_rows(head, rows);
      if (!encoder_.is_full()) co_return Status{};
      if (options_.warnings != nullptr) put_into_header(*options_.warnings);
      if (!std::exchange(has_sent_, true)) as_version_1(response_);
      encoder_.take(response_.body);
      queue_.pace->charge(working_since_, clock_.now());
      const Status sent = co_await send_piece();
      working_since_ = clock_.now();
      CO_TRY_STATUS(sent);
      co_await pause_for_writes();
      co_await Executor::current()->yield_if_due();
      CO_TRY_STATUS(context_.check());
    }
  }

  RequestCounts& counts() const { return node_.shards()[options_.shard].requests; }

  Response reject(const Error& error) const {
    counts().statements.add_failure(StatementKind::other, error.code);
    return styled(refuse(error));
  }

  Response styled(Response refusal) const {
    const std::string message = message_of(refusal);
    refusal.headers.emplace_back("X-Influxdb-Error", printable(message.substr(0, kErrorHeaderBytesMax)));
    refusal.content_type = response_.content_type;
    refusal.body = style_.is_csv ? "error\n" : R"({"error":)";
    (style_.is_csv ? append_csv_text : append_json_text)(refusal.body, message);
    refusal.body += style_.is_csv ? "\n" : "}\n";
    return refusal;
  }

  std::set<std::string> without_history_;  // the databases of the continuous queries that were refused
  Node& node_;
  const Clock& clock_;
  Queue& queue_;
  const Request& request_;
  const ResultStyle style_;
  ResultEncoder encoder_;
  influxql::RunOptions options_;
  MemoryBudget memory_;
  RequestContext context_;
  ResponsePipe pipe_;
  std::string text_, warning_;
  std::atomic<bool> read_despite_gaps_{false};
  LevelFallback fallback_;  // unless the client asks for a level
  Duration waited_{};       // for the client, in this turn
  Response response_;
  Instant working_since_ = clock_.now();
  bool has_sent_ = false, is_audited_ = false, has_place_ = false, is_slow_ = false;
};

Task<Response> query(Node& node, Queue& queue, const Request& request, const Identity& who) {
  MUST(request.responder != nullptr);
  QueryRequest running(node, queue, request, who);
  co_return co_await running.respond();
}

}  // namespace

void add_influxql_requests(Routes& routes, const std::shared_ptr<ReadPace>& pace, Node& node) {
  const auto queries = [&node, queue = std::make_shared<Queue>(
                                   Queue{pace, QueryPlaces(node.memory_plan().request_bytes * node.info().shards)})](
                           const Request& request, const Identity& who) { return query(node, *queue, request, who); };
  routes.add_for_caller(
      RouteSpec("GET", "/query", Need::login, "Reads with [InfluxQL](languages.md#influxql), as InfluxDB 1 does.")
          .parameter("q", field::string, "Statements, separated by `;`.")
          .parameter("db", field::string, "The keyspace.")
          .parameter("rp", field::string, "A retention policy.")
          .parameter("params", field::string, "A JSON object with a value for each `$name`.")
          .parameter("epoch", field::string, "Times as numbers: `ns`, `u`, `ms`, `s`, `m` or `h`.")
          .parameter("pretty", field::boolean, "Indents the JSON.")
          .parameter("escape_formulas", field::boolean,
                     "In CSV, puts an apostrophe before text that a spreadsheet would run as a formula.")
          .parameter("chunked", field::boolean, "One JSON document for each series or chunk.")
          .parameter("chunk_size", field::integer, "Rows per chunk. Default: 10,000.")
          .parameter("consistency", field::string,
                     "Default: `all`. While replicas are down, `quorum` or `one`, with a warning in `messages`. CSV "
                     "has it in the header `X-Ringlet-Warning`, and fails below `quorum`.")
          .parses_own_input()
          .succeeds_with({{200}, {200, "text/csv"}})
          .returns("`results`, or CSV with `Accept: text/csv`. Check each result for `error`, which can follow rows. "
                   "Such a late error also breaks off a chunked or CSV transfer.")
          .adapted_by(as_version_1)
          .for_limited_logins()
          .for_devices(is_device_probe),
      queries);
  routes.add_for_caller(
      RouteSpec("POST", "/query", Need::login,
                "The same, and deletes points, creates keyspaces or sets their retention.")
          .parameter("q", field::string,
                     "Also [`DELETE`, `DROP SERIES` and `DROP MEASUREMENT`](corrections.md#delete-with-influxql), "
                     "`CREATE DATABASE`, and "
                     "`CREATE` or `ALTER RETENTION POLICY`. Parameters may be fields of a form in the body.")
          .parses_own_input()
          .succeeds_with({{200}, {200, "text/csv"}})
          .returns("`results`.")
          .adapted_by(as_version_1)
          .for_limited_logins()
          .for_devices(is_device_probe),
      queries);
}

}  // namespace ringlet::http
