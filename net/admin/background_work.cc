// The routes that start a table's maintenance in the background and report how it ended. They can be relayed, so one client reaches every node.
#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/json.h"
#include "net/admin/answers.h"
#include "net/admin/file_commands.h"
#include "net/admin/json_body.h"

namespace ringlet::http {
namespace {

constexpr const char* kMaintenancePath = "/api/v1/maintenance";
constexpr size_t kOutcomesKeptMax = 4, kWorkIdBytesMax = 64;

}  // namespace

void FileCommands::add_background_routes(Routes& routes) {
  routes.add(
      RouteSpec(
          "POST", kMaintenancePath, Need::administrator,
          "Starts the work of one of the routes above in the background, or cancels all such work. It can be relayed.")
          .field("action", field::string.required().one_of("compact|cleanup|scrub|verify|upgrade|repair|cancel"),
                 "`compact`, `cleanup`, `scrub`, `verify`, `upgrade`, `repair` or `cancel`.")
          .field("id", field::string,
                 "A random text of up to 64 bytes. A repeated request with the same one starts nothing. Required "
                 "except for `cancel`.")
          .field("keyspace", field::string, "Default: all keyspaces.")
          .field("table", field::string, "Requires `keyspace`. Default: all tables.")
          .field("all", field::boolean, "For `upgrade`: also rewrite sstables that are in the current format.")
          .example(R"({"action": "verify", "id": "4f1c9a", "keyspace": "plant"})")
          .strict()
          .returns("The same as GET; after `cancel`, the list `cancelled`."),
      [this](const Call& call) { return start(call); });
  routes.add(
      RouteSpec("GET", kMaintenancePath, Need::login, "Reports on the work that was started in the background.")
          .parameter("id", field::string, "As given at the start.")
          .returns(
              "`running`: null, or the node's oldest maintenance with `what`, `tables_done` and `tables`. `state` of "
              "the "
              "work with this `id`: `running`, `done`, `failed`, or `unknown`, as after a restart. Once it has ended, "
              "`result` is the response of the action's own route."),
      [this](const Call& call) { return show_started(string_of(call.query, "id")); });
}

Task<Response> FileCommands::start(const Call& call) {
  constexpr std::pair<std::string_view, Work> kActions[] = {{"compact", Work::compact}, {"cleanup", Work::cleanup},
                                                            {"scrub", Work::scrub},     {"verify", Work::verify},
                                                            {"upgrade", Work::upgrade}, {"repair", Work::repair}};
  const std::string action = string_of(call.body, "action"), id = string_of(call.body, "id");
  const auto* const named = std::ranges::find(kActions, action, [](const auto& one) { return one.first; });
  if (named == std::end(kActions)) co_return co_await cancel();
  if (id.empty() || id.size() > kWorkIdBytesMax) co_return refuse(400, "\"id\" must have 1 to 64 bytes");
  if (std::ranges::count(started_, id, &Started::id) > 0) co_return co_await show_started(id);
  if (stopping_) co_return refuse(503, "the node is stopping");
  if (node_.info().is_export_only) co_return refuse(409, "this node runs with --export-only and accepts no changes");
  const auto has_ended = [](const Started& one) { return one.outcome.has_value(); };
  while (started_.size() - background_.running() >= kOutcomesKeptMax)
    started_.erase(std::ranges::find_if(started_, has_ended));
  JsonBody body = call.body;
  body["allow_incomplete"] = true;
  background_.spawn(run_started(started_.emplace_back(Started{id, std::nullopt}), std::move(body), named->second));
  co_return co_await show_started(id);
}

Task<void> FileCommands::run_started(Started& started, JsonBody body, Work work) {
  started.outcome = co_await carry_out(body, work);
}

Task<Response> FileCommands::show_started(std::string id) const {
  JsonBody shown = {{"running", oldest()}, {"state", "unknown"}};
  if (const auto found = std::ranges::find(started_, id, &Started::id); found != started_.end()) {
    const auto& outcome = found->outcome;
    shown["state"] = !outcome ? "running" : outcome->status == 200 ? "done" : "failed";
    if (outcome) shown["result"] = parse_json(outcome->body);
  }
  co_return Response{.body = dump(shown)};
}

}  // namespace ringlet::http
