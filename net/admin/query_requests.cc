// JSON to a request of the query processor, and its result to JSON. Rows are written as text at once: a tree of a hundred thousand
// cells would take ten times their memory.
#include "net/admin/query_requests.h"

#include "core/base/error_payload.h"
#include "core/base/json.h"
#include "core/data/json.h"
#include "core/data/text_value.h"
#include "core/data/value.h"
#include "core/env/event.h"
#include "core/query/processor.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"
#include "net/http/limits.h"
#include "net/transport/peer_host.h"

namespace ringlet::http {
namespace {

using Json = nlohmann::ordered_json;

struct Asked {
  std::string text, keyspace, page_state;
  QueryOptions options;
  bool trace = false;
};

Result<Consistency> consistency_of(const std::string& name) {
  for (uint16_t code = 0; code <= static_cast<uint16_t>(Consistency::local_one); ++code)
    if (name == to_string(static_cast<Consistency>(code))) return static_cast<Consistency>(code);
  return fail(Errc::invalid, "unknown consistency level \"" + name + "\"");
}

Status read(const std::string& body, Asked& asked) {
  const Json json = parse_json(body);
  if (!json.is_object()) return fail(Errc::invalid, "the body must be a JSON object: {\"text\": \"SELECT ...\"}");
  TRY(asked.text, string_of(json, "text"));
  if (!json.contains("text"))
    return fail(Errc::invalid, "\"text\" is required: the body must be {\"text\": \"SELECT ...\"}");
  TRY(asked.keyspace, string_of(json, "keyspace"));
  TRY(const std::string consistency, string_of(json, "consistency"));
  TRY(const std::string page_state, string_of(json, "page_state"));
  if (!from_hex(page_state, asked.page_state))
    return fail(Errc::invalid, "\"page_state\" is invalid: pass the value from the previous response unchanged");
  if (!page_state.empty()) asked.options.paging_state = asked.page_state;
  if (!consistency.empty()) {
    TRY(asked.options.consistency, consistency_of(consistency));
  }
  const Json rows = json.value("page_size", Json(kQueryRowsMax));
  if (!rows.is_number_unsigned() || rows.get<uint64_t>() == 0 || rows.get<uint64_t>() > kQueryRowsMax)
    return fail(Errc::invalid, "\"page_size\" must be a number from 1 to " + std::to_string(kQueryRowsMax));
  asked.options.page_size = rows.get<int32_t>();
  asked.trace = json.value("trace", Json()) == Json(true);
  return {};
}

std::string cell_text(const Type& type, BytesView bytes) {
  const bool is_plain = !type.is_collection() && type.kind < TypeKind::user;
  if (!is_plain) return to_literal(type, bytes);
  const std::string text = show_text(type.kind, bytes);
  return type.kind == TypeKind::duration && text.empty() ? "0s" : text;
}

void append_rows(const RowsResult& rows, std::string& out) {
  out += "\"columns\": [";
  const auto& columns = rows.metadata->columns;
  for (size_t i = 0; i < columns.size(); ++i)
    out += (i > 0 ? ", " : "") + std::string("{\"name\": ") + json_quoted(columns[i].name) +
           ", \"type\": " + json_quoted(to_cql(*columns[i].type)) + "}";
  out += "], \"rows\": [";
  ByteReader in(rows.cells);
  for (uint32_t row = 0; row < rows.row_count; ++row) {
    out += row > 0 ? ",\n[" : "\n[";
    for (size_t i = 0; i < columns.size(); ++i) {
      if (i > 0) out += ", ";
      const auto bytes = static_cast<int32_t>(in.big<uint32_t>());
      out += bytes < 0 ? "null" : json_quoted(cell_text(*columns[i].type, in.bytes(static_cast<size_t>(bytes))));
    }
    out += ']';
  }
  out += "], \"page_state\": " + (rows.paging_state ? json_quoted(to_hex(*rows.paging_state)) : "null");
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

std::string answer_text(const QueryResult& result, const Trace* trace, Duration took) {
  std::string out = "{";
  if (const auto* rows = std::get_if<RowsResult>(&result.body))
    append_rows(*rows, out);
  else
    out += "\"columns\": [], \"rows\": [], \"page_state\": null";
  if (const auto* use = std::get_if<SetKeyspaceResult>(&result.body))
    out += ", \"keyspace\": " + json_quoted(use->keyspace);
  out += ", \"changed\": ";
  if (const auto* change = std::get_if<SchemaChange>(&result.body))
    out += "{\"change\": " + json_quoted(change->change) + ", \"target\": " + json_quoted(change->target) +
           ", \"keyspace\": " + json_quoted(change->keyspace) + ", \"name\": " + json_quoted(change->name) + "}";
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

Response refuse_statement(const Error& error) {
  const auto* at = error.payload.get<SyntaxPosition>();
  if (error.code != Errc::syntax || at == nullptr) return refuse(error);
  return {.status = 400, .body = dump(Json{{"error", error.detail}, {"line", at->line}, {"column", at->column}})};
}

class Queries {
 public:
  explicit Queries(Node& node) : node_(node) {}

  Task<Response> run(const Request& request, const Identity& who) {
    Asked asked;
    const Status read_well = read(request.body, asked);
    if (!read_well) co_return refuse(read_well.error());
    co_await running_.acquire();
    Response response = co_await run_now(asked, request.peer, who);
    running_.release();
    co_return response;
  }

 private:
  Task<Response> run_now(const Asked& asked, const std::string& peer, const Identity& who) {
    const Clock& clock = node_.env().clock;
    QueryProcessor& processor = node_.processor(ShardId{0});
    ClientState client;
    client.keyspace = asked.keyspace;
    client.identity = who;
    client.address = host_of(peer);
    MemoryBudget memory(kQueryBytes);  // a page ends early where it is short
    const Instant began = clock.now();
    std::unique_ptr<Trace> trace = asked.trace ? processor.begin_trace(client) : nullptr;
    const RequestContext context{
        .clock = clock, .deadline = began + seconds(kQuerySecondsMax), .trace = trace.get(), .memory = &memory};
    const auto result = co_await processor.query(asked.text, asked.options, client, context);
    Response response = result ? Response{.body = answer_text(*result, trace.get(), clock.now() - began)}
                               : refuse_statement(result.error());
    if (trace) processor.end_trace(std::move(trace));
    co_return response;
  }

  Node& node_;
  Semaphore running_{kQueriesMax};
};

}  // namespace

void add_query_requests(Routes& routes, Node& node) {
  routes.add_for_caller(
      RouteSpec(
          "POST", "/api/v1/query", Need::login,
          "Runs one CQL statement with the permissions of the caller's role. The statement cannot have bind markers, "
          "so write values as CQL literals and double any single quote in a string. It times out after 10 seconds.")
          .field("text", "string", "The statement. Required.")
          .field("keyspace", "string", "Keyspace for table names that have none.")
          .field("consistency", "string", "Consistency level in capitals, such as `QUORUM`. Default: `ONE`.")
          .field("page_size", "integer",
                 "Rows per page, from 1 to 1000 (the default). A page of large rows can be shorter.")
          .field("page_state", "string",
                 "`page_state` of the previous response, to get the next page of the same statement.")
          .field("trace", "boolean", "Include a trace of the execution.")
          .example(R"({"text": "SELECT cluster_name FROM system.local"})")
          .returns("`columns` (each with `name` and `type`) and `rows`. A row is a list of values, each a string in "
                   "the format of `ringlet export`, or null; numbers are strings too, so that none loses precision. "
                   "`page_state` is null on the last page. Also `warnings`, `micros` (execution time), `trace`, "
                   "`changed` (the schema change, if any) and, after USE, `keyspace`. A syntax error has status 400 "
                   "and adds `line` (from 1) and `column` (from 0) to `error`."),
      [queries = std::make_shared<Queries>(node)](const Request& request, const Identity& who) {
        return queries->run(request, who);
      });
}

}  // namespace ringlet::http
