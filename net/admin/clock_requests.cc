// Requests about the clock: each a few calls of core/recovery/clock_mark.h.
#include "net/admin/clock_requests.h"

#include "core/base/json.h"
#include "core/recovery/clock_mark.h"
#include "net/admin/answers.h"

namespace ringlet::http {

using Json = nlohmann::ordered_json;

std::string clock_text(const NodeReport& report, const Node& node) {
  const Clock& clock = node.env().clock;
  const Timestamp newest = node.clock_mark().newest();
  const Json json = {{"now_ms", clock.wall().raw / 1000},
                     {"trusted", clock.trusted()},
                     {"vouched", clock.vouched()},
                     {"behind_data", node.clock_mark().behind()},
                     {"newest_write_ms", newest.raw / 1000},
                     {"future_sstables", report.engine().future_sstables},
                     {"uses_ring_time", clock.uses_ring_time()},
                     {"system_ms", clock.system_wall().raw / 1000}};
  return json.dump(2) + "\n";
}

namespace {

Task<Status> vouch_for_clock(std::string body, Node& node) {
  const Json json = parse_json(body);
  if (!json.is_object() || json.size() != 1 || !json.value("trusted", Json()).is_boolean())
    co_return fail(Errc::invalid, "the body must be {\"trusted\": true} or {\"trusted\": false}");
  node.env().clock.vouch(json["trusted"].get<bool>());
  co_return co_await node.clock_mark().settle();
}

Task<Response> show_clock(Reporter& reporter) {
  const auto report = co_await reporter.report();
  if (!report) co_return refuse(report.error());
  co_return Response{.body = clock_text(*report, reporter.node())};
}

Task<Response> change_clock(const Request& request, Reporter& reporter) {
  const Status vouched = co_await vouch_for_clock(request.body, reporter.node());
  if (!vouched) co_return refuse(vouched.error());
  co_return co_await show_clock(reporter);
}

}  // namespace

void add_clock_requests(Routes& routes, Reporter& reporter) {
  routes.add(RouteSpec("GET", "/api/v1/clock", Need::login, "Reports the node's time and whether it is trusted.")
                 .returns("`now_ms`, `trusted`, `vouched` (an operator confirmed the clock), `behind_data` (stored "
                          "writes are later than the clock), `newest_write_ms` and `future_sstables`. With "
                          "`uses_ring_time`, `now_ms` is the ring's time and not the machine's, which is `system_ms`."),
             [&reporter](const Request&) { return show_clock(reporter); });
  routes.add(RouteSpec("POST", "/api/v1/clock", Need::administrator,
                       "Confirms that the clock is correct, until the node stops, or revokes that.")
                 .field("trusted", "boolean", "Whether the clock is correct. Required.")
                 .example(R"({"trusted": true})")
                 .returns("The same as GET."),
             [&reporter](const Request& request) { return change_clock(request, reporter); });
}

}  // namespace ringlet::http
