// JSON to a request of the query processor, and its result to JSON. Rows are written as text at once: a tree of a hundred thousand
// cells would take ten times their memory.
#include "net/admin/query_requests.h"

#include "core/base/error_payload.h"
#include "core/base/json.h"
#include "core/data/json.h"
#include "core/data/json_object.h"
#include "core/data/json_value.h"
#include "core/data/text_value.h"
#include "core/data/value.h"
#include "core/env/event.h"
#include "core/env/task_group.h"
#include "core/membership/ring_keeper.h"
#include "core/query/epoch_times.h"
#include "core/query/processor.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"
#include "net/admin/query_body.h"
#include "net/http/limits.h"
#include "net/transport/peer_host.h"

namespace ringlet::http {
namespace {

using Json = nlohmann::ordered_json;

// Executions of one `values_list` in flight. They share the syncs of the commit log.
constexpr size_t kExecutionsMax = 128;

std::string cell_text(const Type& type, BytesView bytes) {
  const bool is_plain = !type.is_collection() && type.kind < TypeKind::user;
  if (!is_plain) return to_literal(type, bytes);
  const std::string text = show_text(type.kind, bytes);
  return type.kind == TypeKind::duration && text.empty() ? "0s" : text;
}

// A timestamp is text in every format, and has ISO 8601's T, which SELECT JSON omits.
std::string cell_json(const Type& type, BytesView bytes, RowFormat format) {
  const bool is_text = format == RowFormat::text || type.kind == TypeKind::timestamp;
  return is_text ? json_quoted(cell_text(type, bytes)) : to_json(type, bytes);
}

void append_rows(const RowsResult& rows, RowFormat format, std::string& out) {
  const bool as_objects = format == RowFormat::objects;
  out += "\"columns\": [";
  const auto& columns = rows.metadata->columns;
  for (size_t i = 0; i < columns.size(); ++i)
    out += (i > 0 ? ", " : "") +
           JsonObject(JsonObject::kSpaced).text("name", columns[i].name).text("type", to_cql(*columns[i].type)).done();
  out += "], \"rows\": [";
  ByteReader in(rows.cells);
  for (uint32_t row = 0; row < rows.row_count; ++row) {
    out += row > 0 ? ",\n" : "\n";
    out += as_objects ? '{' : '[';
    for (size_t i = 0; i < columns.size(); ++i) {
      if (i > 0) out += ", ";
      if (as_objects) out += json_quoted(columns[i].name) + ": ";
      const auto bytes = static_cast<int32_t>(in.big<uint32_t>());
      out += bytes < 0 ? "null" : cell_json(*columns[i].type, in.bytes(static_cast<size_t>(bytes)), format);
    }
    out += as_objects ? '}' : ']';
  }
  out += "], \"page_state\": " + (rows.paging_state ? json_quoted(to_hex(*rows.paging_state)) : "null");
  if (columns.empty()) return;
  out += ", \"source\": " +
         JsonObject(JsonObject::kSpaced).text("keyspace", columns[0].keyspace).text("table", columns[0].table).done();
}

void append_trace(const Trace& trace, std::string& out) {
  out += "{\"id\": " + json_quoted(to_string(trace.session())) + ", \"events\": [";
  bool first = true;
  for (const Trace::Told& event : trace.told()) {
    out += first ? "[" : ", [";
    first = false;
    out += std::to_string(event.elapsed_micros) + ", " + json_quoted(event.thread) + ", " +
           json_quoted(event.activity) + "]";
  }
  out += "]}";
}

std::string answer_text(const QueryResult& result, RowFormat format, const Trace* trace, Duration took) {
  std::string out = "{";
  if (const auto* rows = std::get_if<RowsResult>(&result.body))
    append_rows(*rows, format, out);
  else
    out += "\"columns\": [], \"rows\": [], \"page_state\": null";
  if (const auto* use = std::get_if<SetKeyspaceResult>(&result.body))
    out += ", \"keyspace\": " + json_quoted(use->keyspace);
  out += ", \"changed\": ";
  if (const auto* change = std::get_if<SchemaChange>(&result.body))
    out += JsonObject(JsonObject::kSpaced)
               .text("change", change->change)
               .text("target", change->target)
               .text("keyspace", change->keyspace)
               .text("name", change->name)
               .done();
  else
    out += "null";
  out += ", \"warnings\": [";
  for (size_t i = 0; i < result.warnings.size(); ++i) out += (i > 0 ? ", " : "") + json_quoted(result.warnings[i]);
  out += "], \"micros\": " + std::to_string(took.nanos / 1000) + ", \"trace\": ";
  if (trace != nullptr)
    append_trace(*trace, out);
  else
    out += "null";
  return out + "}\n";
}

Response refuse_field(const FieldError& error, int status = 400) {
  if (error.field.empty()) return refuse(status, error.message);
  return {.status = status, .body = dump(Json{{"error", error.message}, {"field", error.field}})};
}

// One request, from its body to its response.
class Query {
 public:
  Query(Node& node, QueryBody body, const Request& request, const Identity& who)
      : node_(node),
        processor_(node.processor(ShardId{0})),
        body_(std::move(body)),
        client_{.keyspace = body_.keyspace, .identity = who, .address = host_of(request.peer)},
        trace_(body_.trace ? processor_.begin_trace(client_) : nullptr),
        began_(node.env().clock.now()),
        context_{.clock = node.env().clock,
                 .deadline = began_ + seconds(kQuerySecondsMax),
                 .trace = trace_.get(),
                 .memory = &memory_} {}

  Task<Response> run() {
    Response response;
    if (body_.is_list || !body_.value_sets.empty())
      response = co_await run_with_values();
    else
      response = co_await respond(co_await execute({}));
    if (trace_) processor_.end_trace(std::move(trace_));
    co_return response;
  }

 private:
  Task<Response> run_with_values() {
    const auto result = co_await processor_.prepare(body_.text, std::nullopt, client_, context_);
    if (!result) co_return co_await refuse_statement(result.error());
    const auto& prepared = std::get<PreparedResult>(result->body);
    if (body_.is_list && (prepared.conditional || !prepared.result->columns.empty()))
      co_return refuse_field({"values_list", R"("values_list" is for writes without IF: use "values" to get rows)"});
    const auto sets = bind_values(body_, prepared.binds);
    if (!sets) co_return refuse_field(sets.error());
    prepared_id_ = prepared.id;
    if (body_.is_list) co_return co_await execute_all(*sets);
    co_return co_await respond(co_await execute(sets->front()));
  }

  Task<Result<QueryResult>> execute(std::span<const std::optional<Bytes>> values) {
    QueryOptions options{.consistency = body_.consistency, .page_size = body_.page_size};
    if (!body_.page_state.empty()) options.paging_state = body_.page_state;
    for (const std::optional<Bytes>& value : values)
      options.values.push_back(value ? BoundValue{BoundValue::Kind::bytes, *value} : BoundValue{});
    if (!prepared_id_.empty()) {
      auto result = co_await processor_.execute(prepared_id_, options, client_, context_);
      if (result || result.error().code != Errc::unprepared) co_return result;
    }
    co_return co_await processor_.query(body_.text, options, client_, context_);
  }

  // Executions start in order, so their timestamps rise and the last write of a row wins.
  Task<Response> execute_all(const std::vector<MarkerValues>& sets) {
    TaskGroup running;
    for (size_t i = 0; i < sets.size() && !failure_; ++i) {
      running.spawn(execute_one_of(sets, i));
      if ((i + 1) % kExecutionsMax == 0) co_await running.join();
    }
    co_await running.join();
    if (!failure_) co_return co_await respond(QueryResult{.warnings = std::move(list_warnings_)});
    Error error = co_await with_down_nodes(node_, failure_->error);
    const std::string field = body_.field_of(failure_->index);
    co_return refuse_field({field, '"' + field + "\" failed: " + error.detail}, refuse(error).status);
  }

  Task<void> execute_one_of(const std::vector<MarkerValues>& sets, size_t index) {
    auto result = co_await execute(sets[index]);
    if (result && list_warnings_.empty()) list_warnings_ = std::move(result->warnings);
    if (!result && (!failure_ || index < failure_->index)) failure_ = {index, std::move(result.error())};
  }

  Task<Response> respond(Result<QueryResult> result) {
    if (!result) co_return co_await refuse_statement(result.error());
    const Duration took = node_.env().clock.now() - began_;
    std::ranges::move(body_.warnings, std::back_inserter(result->warnings));
    if (auto warning = epoch_unit_warning(body_.text, body_.keyspace, *node_.catalog().schema()))
      result->warnings.push_back(*std::move(warning));
    co_return Response{.body = answer_text(*result, body_.format, trace_.get(), took)};
  }

  Task<Response> refuse_statement(Error error) {
    const auto* at = error.payload.get<SyntaxPosition>();
    if (error.code != Errc::syntax || at == nullptr)
      co_return refuse(co_await with_down_nodes(node_, std::move(error)));
    co_return Response{.status = 400,
                       .body = dump(Json{{"error", error.detail}, {"line", at->line}, {"column", at->column}})};
  }

  struct Failure {
    size_t index;
    Error error;
  };

  Node& node_;
  QueryProcessor& processor_;
  QueryBody body_;
  ClientState client_;
  std::unique_ptr<Trace> trace_;
  MemoryBudget memory_{kQueryBytes};  // a page ends early where it is short
  const Instant began_;
  const RequestContext context_;
  Bytes prepared_id_;
  std::optional<Failure> failure_;  // the earliest of a list
  std::vector<std::string> list_warnings_;
};

std::expected<QueryBody, FieldError> checked_body(const Call& call, std::vector<std::string>& warnings) {
  auto body = read_query_body(call.request.body);
  if (!body) return body;
  for (const std::string& name : body->unknown)
    if (const Status noted = note_unknown_member(call.spec, call.request, name, warnings); !noted)
      return std::unexpected(FieldError{name, noted.error().detail});
  return body;
}

class Queries {
 public:
  explicit Queries(Node& node) : node_(node) {}

  // The body is parsed after the wait, so that waiting requests hold no trees.
  Task<Response> run(const Call& call, const Identity& who) {
    co_await running_.acquire();
    Response response;
    std::vector<std::string> warnings;
    if (auto body = checked_body(call, warnings)) {
      Query query(node_, *std::move(body), call.request, who);
      response = co_await query.run();
      for (const std::string& warning : warnings) response.headers.emplace_back(kWarningHeader, warning);
    } else {
      response = refuse_field(body.error());
    }
    running_.release();
    co_return response;
  }

 private:
  Node& node_;
  Semaphore running_{kQueriesMax};
};

}  // namespace

Task<Error> with_down_nodes(Node& node, Error error) {
  if (error.code != Errc::unavailable) co_return error;
  const RingRef ring = co_await node.catalog().ring();
  if (!ring) co_return error;
  std::string down;
  for (const RingNode& entry : ring->nodes())
    if (entry.id != node.info().host_id && !node.ring_keeper().sight_of(entry.id).answers)
      down += (down.empty() ? "" : ", ") + entry.address;
  if (!down.empty()) error.detail += " (down: " + down + ")";
  co_return error;
}

void add_query_requests(Routes& routes, Node& node) {
  routes.add_for_caller(
      RouteSpec("POST", "/api/v1/query", Need::login,
                "Runs one CQL statement with the permissions of the caller's role. It times out after 10 seconds. "
                "[Connect an application](connect.md#curl) has examples.")
          .field("text", field::string.required(), "The statement.")
          .field("values", field::any,
                 "A value for each `?`, or a member for each `:name`, written as in `INSERT JSON`. A number for a "
                 "timestamp means milliseconds since 1970.")
          .field("values_list", field::any.list(),
                 "Runs a write once for each element, which has the form of `values`. All types are checked first. "
                 "If a write then fails, earlier ones stay. A body holds at most 20,000 JSON values.")
          .field("format", field::string.one_of("text|typed|objects"),
                 "`text` (the default): a row is a list of strings. `typed`: a list of JSON values. `objects`: an "
                 "object of JSON values by column name.")
          .field("keyspace", field::string, "Keyspace for table names that have none.")
          .field("consistency", field::string, "Consistency level, such as `QUORUM`. Default: `ONE`.")
          .field("page_size", field::integer.between(1, kQueryRowsMax),
                 "Rows per page, from 1 to 1000 (the default). A page of large rows can be shorter.")
          .field("page_state", field::string.or_null(),
                 "`page_state` of the previous response, to get the next page of the same statement and values.")
          .field("trace", field::boolean, "Include a trace of the execution.")
          .example(R"({"text": "SELECT cluster_name FROM system.local WHERE key = ?", "values": ["local"]})")
          .parses_own_input()
          .for_limited_logins()
          .returns("`columns` (each with `name` and `type`) and `rows`. In the format `text`, a value is null or a "
                   "string as `ringlet export` writes it, so that no number loses precision. The other formats have "
                   "the values of `SELECT JSON`, in which NaN and the infinities are null, with timestamp columns in "
                   "ISO 8601. `page_state` is null on the last page. Also `warnings`, `micros` (execution time), "
                   "`source` (the `keyspace` and `table` of the rows), "
                   "`trace`, `changed` (the schema change, if any) and, after USE, `keyspace`. A syntax error has "
                   "status 400 and adds `line` (from 1) and `column` (from 0) to `error`. An error in a field of the "
                   "body adds `field`, such as `values[2]`."),
      [queries = std::make_shared<Queries>(node)](const Call& call, const Identity& who) {
        return queries->run(call, who);
      });
}

}  // namespace ringlet::http
