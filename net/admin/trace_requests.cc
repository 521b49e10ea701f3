// Reads the two tables of a trace, and writes what they say as a span.
#include "net/admin/trace_requests.h"

#include <algorithm>

#include "core/base/json.h"
#include "core/data/text_value.h"
#include "core/query/processor.h"
#include "net/admin/answers.h"

namespace ringlet::http {
namespace {

using Json = nlohmann::ordered_json;
using Cells = std::vector<std::optional<Bytes>>;

constexpr std::string_view kPath = "/api/v1/traces/";
constexpr int64_t kServerSpan = 2, kSecondsMax = 10;

std::vector<Cells> rows_of(const RowsResult& rows) {
  std::vector<Cells> all(rows.row_count, Cells(rows.metadata->columns.size()));
  ByteReader in(rows.cells);
  for (Cells& row : all)
    for (std::optional<Bytes>& cell : row) {
      const auto bytes = static_cast<int32_t>(in.big<uint32_t>());
      if (bytes >= 0) cell = in.bytes(static_cast<size_t>(bytes));
    }
  return all;
}

template <class Integer>
int64_t number_in(const std::optional<Bytes>& cell) {
  return cell && cell->size() == sizeof(Integer)
             ? static_cast<Integer>(load_big<std::make_unsigned_t<Integer>>(cell->data()))
             : 0;
}

Json attribute(const char* key, std::string value) {
  return {{"key", key}, {"value", {{"stringValue", std::move(value)}}}};
}

class TraceReader {
 public:
  TraceReader(Node& node, const Identity& who, Uuid id) : node_(node), id_(id) { client_.identity = who; }

  Task<Result<std::string>> read() {
    CO_TRY(const auto sessions,
           co_await select(
               "SELECT started_at, duration, request, client, parameters['query'], "
               "parameters['consistency_level'], coordinator FROM system_traces.sessions WHERE session_id = "));
    if (sessions.empty())
      co_return fail(Errc::not_found, "there is no trace " + to_string(id_) + "; it may not have been written yet");
    CO_TRY(const auto events,
           co_await select("SELECT source_elapsed, thread, activity, source, event_id FROM system_traces.events "
                           "WHERE session_id = "));
    co_return dump(traces(span(sessions.front(), events)));
  }

 private:
  Task<Result<std::vector<Cells>>> select(const char* what) {
    const std::string text = what + to_string(id_);
    const Clock& clock = node_.env().clock;
    const RequestContext context{.clock = clock, .deadline = clock.now() + seconds(kSecondsMax)};
    const QueryOptions options;
    CO_TRY(const QueryResult result, co_await node_.processor(ShardId{0}).query(text, options, client_, context));
    co_return rows_of(std::get<RowsResult>(result.body));
  }

  Json span(const Cells& session, const std::vector<Cells>& events) const {
    const int64_t begun_micros = number_in<int64_t>(session[0]) * 1000;
    const auto nanos = [begun_micros](int64_t elapsed) { return std::to_string(begun_micros + elapsed) + "000"; };
    const std::string id = to_hex(id_.bytes());
    Json span = {{"traceId", id},
                 {"spanId", id.substr(0, 16)},
                 {"name", session[2].value_or("request")},
                 {"kind", kServerSpan},
                 {"startTimeUnixNano", nanos(0)},
                 {"endTimeUnixNano", nanos(number_in<int32_t>(session[1]))},
                 {"attributes", Json::array({attribute("db.system.name", "cassandra")})},
                 {"events", Json::array()}};
    const auto add = [&span](const char* key, const std::optional<Bytes>& value) {
      if (value) span["attributes"].push_back(attribute(key, *value));
    };
    add("db.query.text", session[4]);
    add("cassandra.consistency.level", session[5]);
    if (session[3]) add("client.address", show_text(TypeKind::inet, *session[3]));
    // Each replica counts elapsed time from its own start, so only the ids place all events on one time line.
    const auto micros_of = [](const Cells& event) {
      return event[4] && event[4]->size() == 16 ? time_uuid_unix_micros(uuid_from_bytes(*event[4])) : 0;
    };
    const auto first = std::ranges::find_if(events, [&](const Cells& event) { return event[3] == session[6]; });
    const int64_t origin = first == events.end() ? begun_micros : micros_of(*first) - number_in<int32_t>((*first)[0]);
    for (const Cells& event : events)
      span["events"].push_back(
          {{"timeUnixNano", nanos(micros_of(event) - origin)},
           {"name", event[2].value_or("")},
           {"attributes",
            Json::array({attribute("thread.name", event[1].value_or("")),
                         attribute("server.address", event[3] ? show_text(TypeKind::inet, *event[3]) : "")})}});
    return span;
  }

  Json traces(Json span) const {
    const NodeInfo& info = node_.info();
    const Json service = {
        {"attributes", Json::array({attribute("service.name", "ringlet"), attribute("service.version", info.version),
                                    attribute("service.namespace", info.cluster_name),
                                    attribute("service.instance.id", to_string(info.host_id))})}};
    const Json spans = {{"scope", {{"name", "ringlet"}}}, {"spans", Json::array({std::move(span)})}};
    return {{"resourceSpans", Json::array({{{"resource", service}, {"scopeSpans", Json::array({spans})}}})}};
  }

  Node& node_;
  const Uuid id_;
  ClientState client_;
};

Task<Response> show_trace(const Request& request, const Identity& who, Node& node) {
  const auto id = parse_uuid(std::string_view(request.path).substr(kPath.size()));
  if (!id) co_return refuse(400, "the trace ID must be a UUID from system_traces.sessions");
  TraceReader reader(node, who, *id);
  co_return answer(co_await reader.read());
}

}  // namespace

void add_trace_requests(Routes& routes, Node& node) {
  routes.add_for_caller(
      RouteSpec("GET", kPath, Need::login,
                "Exports a request trace. ID is the session ID that drivers and `TRACING ON` report. The caller needs "
                "SELECT permission on `system_traces`.")
          .returns("The trace in OpenTelemetry's JSON format, as a collector accepts it at `/v1/traces`; 404 if it has "
                   "not been written yet."),
      [&node](const Request& request, const Identity& who) { return show_trace(request, who, node); });
}

}  // namespace ringlet::http
