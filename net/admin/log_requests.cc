// Lines are filtered after their number is taken, so that whoever follows does not get those it left out again.
#include "net/admin/log_requests.h"

#include "core/base/json.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"

namespace ringlet::http {
namespace {

using Json = nlohmann::ordered_json;

Task<Response> show_log(const Call& call, const Log& log) {
  const uint64_t after = count_of(call.query, "after").value_or(0);
  const LogLevel least = log_level_of(string_of(call.query, "level")).value_or(LogLevel::debug);
  std::vector<LogLine> lines = log.lines_after(after);
  uint64_t last = after;
  if (lines
          .empty()) {  // a number from before a restart may be higher than all there are now, where the clock was set back
    const auto all = log.lines_after(0);
    if (!all.empty() && all.back().number < last) lines = all;
  }
  if (!lines.empty()) last = lines.back().number;
  Json told = Json::array();
  for (const LogLine& line : lines)
    if (line.level >= least)
      told.push_back({{"number", line.number},
                      {"time_ms", line.at.raw / 1000},
                      {"level", name_of(line.level)},
                      {"component", line.component},
                      {"text", line.text}});
  co_return Response{.body = dump(Json{{"last", last}, {"lines", std::move(told)}})};
}

}  // namespace

void add_log_requests(Routes& routes, Node& node) {
  routes.add(RouteSpec("GET", "/api/v1/log", Need::administrator,
                       "Returns the recent log lines that are in memory, oldest first.")
                 .parameter("after", field::integer, "Return only lines with a higher number.")
                 .parameter("level", field::string.one_of("debug|info|warning|error"),
                            "Lowest level: `debug` (the default), `info`, `warning` or `error`.")
                 .returns("`lines`, each with `number`, `time_ms`, `level`, `component` and `text`, and `last`, the "
                          "value for `after` in the next request."),
             [&node](const Call& call) { return show_log(call, node.env().log); });
}

}  // namespace ringlet::http
