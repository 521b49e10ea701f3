// Lines are filtered after their number is taken, so that whoever follows does not get those it left out again.
#include "net/admin/log_requests.h"

#include <charconv>

#include "core/base/json.h"
#include "net/admin/answers.h"

namespace ringlet::http {
namespace {

using Json = nlohmann::ordered_json;

struct Wanted {
  uint64_t after = 0;
  LogLevel least = LogLevel::debug;
};

Result<Wanted> wanted_by(const Request& request) {
  Wanted wanted;
  if (const auto after = request.parameter("after")) {
    const auto [end, error] = std::from_chars(after->data(), after->data() + after->size(), wanted.after);
    if (error != std::errc{} || end != after->data() + after->size())
      return fail(Errc::invalid, "'after' must be a line number");
  }
  if (const auto level = request.parameter("level")) {
    const auto least = log_level_of(*level);
    if (!least) return fail(Errc::invalid, "'level' must be debug, info, warning or error");
    wanted.least = *least;
  }
  return wanted;
}

Task<Response> show_log(const Request& request, const Log& log) {
  const auto wanted = wanted_by(request);
  if (!wanted) co_return refuse(wanted.error());
  std::vector<LogLine> lines = log.lines_after(wanted->after);
  uint64_t last = wanted->after;
  if (lines
          .empty()) {  // a number from before a restart may be higher than all there are now, where the clock was set back
    const auto all = log.lines_after(0);
    if (!all.empty() && all.back().number < last) lines = all;
  }
  if (!lines.empty()) last = lines.back().number;
  Json told = Json::array();
  for (const LogLine& line : lines)
    if (line.level >= wanted->least)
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
                 .parameter("after", "integer", "Return only lines with a higher number.")
                 .parameter("level", "string", "Lowest level: `debug` (the default), `info`, `warning` or `error`.")
                 .returns("`lines`, each with `number`, `time_ms`, `level`, `component` and `text`, and `last`, the "
                          "value for `after` in the next request."),
             [&node](const Request& request) { return show_log(request, node.env().log); });
}

}  // namespace ringlet::http
