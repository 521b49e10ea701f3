// Requests about the clock: each a few calls of core/node/startup/clock_mark.h.
#include "net/admin/clock_requests.h"

#include <algorithm>

#include "core/base/json.h"
#include "core/features/uplink/uplinks.h"
#include "core/node/startup/clock_mark.h"
#include "core/storage/table_store.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"

namespace ringlet::http {

using Json = nlohmann::ordered_json;

std::string clock_text(const NodeReport& report, const Node& node) {
  const Clock& clock = node.env().clock;
  const Timestamp newest = node.time().newest_write();
  const Json json = {{"now_ms", clock.wall().raw / 1000},
                     {"trusted", node.time().is_trusted()},
                     {"vouched", clock.vouched()},
                     {"behind_data", node.time().is_behind_data()},
                     {"newest_write_ms", newest.raw / 1000},
                     {"future_sstables", report.engine().future_sstables},
                     {"uses_ring_time", clock.uses_ring_time()},
                     {"system_ms", clock.system_wall().raw / 1000},
                     {"agrees_with_hub", clock.agrees_with_hub()}};
  return json.dump(2) + "\n";
}

namespace {

// Uses the same margin as EngineCounts::future_sstables.
Task<Result<bool>> has_future_data(Node& node, TableId table) {
  constexpr int64_t kMarginMicros = 60'000'000;
  const Timestamp soon{node.env().clock.wall().raw + kMarginMicros};
  bool found = false;
  auto look = [&](Shard& shard) -> Task<Status> {
    const Result<TableLock> lock = co_await shard.engine.lock_table(table);
    if (!lock) co_return lock.error().code == Errc::not_found ? Status{} : fail(lock.error());
    const TableStore& store = *lock->store();
    found |= store.active->max_timestamp() > soon;
    for (const auto& memtable : store.frozen) found |= memtable->max_timestamp() > soon;
    for (const auto& file : *store.files)
      found |= !store.damaged.contains(file->id()) && file->statistics().max_timestamp > soon;
    co_return Status{};
  };
  for (uint16_t s = 0; !found && s < node.shards().count(); ++s)
    CO_TRY_STATUS(co_await node.shards().run_on(ShardId{s}, look));
  co_return found;
}

Task<Result<Json>> uplinks_with_future_data(Node& node, const std::vector<TableRef>* among = nullptr) {
  CO_TRY(const auto lines, co_await node.service<Uplinks>().report());
  Json all = Json::array();
  for (const Uplinks::Line& line : lines) {
    Json tables = Json::array();
    const std::vector<UplinkTable> forwarded = forwarded_tables(*line.settings, *node.catalog().schema());
    for (const UplinkTable& wanted : forwarded) {
      const TableRef table = node.catalog().schema()->table(wanted.keyspace, wanted.table);
      const auto is_it = [&table](const TableRef& other) { return other->id == table->id; };
      if (!table || (among != nullptr && std::ranges::none_of(*among, is_it))) continue;
      CO_TRY(const bool is_ahead, co_await has_future_data(node, table->id));
      if (is_ahead) tables.push_back(wanted.name());
    }
    if (!tables.empty()) all.push_back({{"name", line.settings->name}, {"tables", std::move(tables)}});
  }
  co_return all;
}

std::string warning_about(const Json& uplinks) {
  std::string text;
  for (const Json& uplink : uplinks) {
    std::string tables;
    for (const Json& table : uplink.at("tables")) tables += (tables.empty() ? "" : ", ") + table.get<std::string>();
    text +=
        "the uplink " + uplink.at("name").get<std::string>() + " forwards the future timestamps of " + tables + ".\n";
  }
  if (text.empty()) return text;
  return text +
         "The repair changes neither an uplink's backlog nor its target, where later\n"
         "overwrites would lose without notice. This order ends with equal tables:\n"
         "  1. Stop all writers of these tables, including line protocol and MQTT.\n"
         "  2. Wait until `ringlet uplink` shows no waiting rows. If the target rejects\n"
         "     them, as a hub does, run `ringlet uplink skip NAME`.\n"
         "  3. Run `ringlet clock trust` and `ringlet clock repair` on the target.\n"
         "  4. Run `ringlet clock repair` here.\n"
         "  5. Run `ringlet uplink copy NAME`, and check with `ringlet compare`.\n"
         "If step 4 came first, do steps 1 to 3, then export the tables here and import\n"
         "them again. See `ringlet manual specification tables-with-an-uplink`.";
}

// The uplinks are listed only on request, because that waits for the tables' locks.
Task<Response> show_clock(Reporter& reporter, bool lists_uplinks = false) {
  const auto report = co_await reporter.report();
  if (!report) co_return refuse(report.error());
  std::string text = clock_text(*report, reporter.node());
  if (!lists_uplinks) co_return Response{.body = std::move(text)};
  Result<Json> uplinks = co_await uplinks_with_future_data(reporter.node());
  if (!uplinks) co_return refuse(uplinks.error());
  Json json = parse_json(text);
  if (!uplinks->empty()) json["uplink_warning"] = warning_about(*uplinks);
  json["future_uplinks"] = *std::move(uplinks);
  co_return Response{.body = json.dump(2) + "\n"};
}

Task<Response> change_clock(const Call& call, Reporter& reporter) {
  reporter.node().env().clock.vouch(is_set(call.body, "trusted"));
  const Status vouched = co_await reporter.node().clock_mark().settle();
  if (!vouched) co_return refuse(vouched.error());
  co_return co_await show_clock(reporter);
}

}  // namespace

Task<Result<std::string>> uplink_warning_for_repair(Node& node, std::vector<TableRef> tables) {
  CO_TRY(const Json uplinks, co_await uplinks_with_future_data(node, &tables));
  co_return warning_about(uplinks);
}

void add_clock_requests(Routes& routes, Reporter& reporter) {
  routes.add(
      RouteSpec("GET", "/api/v1/clock", Need::login, "Reports the node's time and whether it is trusted.")
          .parameter("uplinks", field::boolean.lenient(),
                     "Add `future_uplinks`: the `name` of each uplink that forwards tables with future timestamps, and "
                     "those `tables`. If there are any, also add the `uplink_warning` that a repair would return.")
          .returns("`now_ms`, `trusted`, `vouched` (an operator confirmed the clock), `behind_data` (stored "
                   "writes are later than the clock), `newest_write_ms` and `future_sstables`. With "
                   "`uses_ring_time`, `now_ms` is the ring's time and not the machine's, which is `system_ms`. "
                   "With `agrees_with_hub`, a site's hub has confirmed the clock."),
      [&reporter](const Call& call) { return show_clock(reporter, is_set(call.query, "uplinks")); });
  routes.add(RouteSpec("POST", "/api/v1/clock", Need::administrator,
                       "Confirms that the clock is correct, until the node stops, or revokes that.")
                 .field("trusted", field::boolean.required(), "Whether the clock is correct.")
                 .example(R"({"trusted": true})")
                 .strict()
                 .returns("The same as GET."),
             [&reporter](const Call& call) { return change_clock(call, reporter); });
}

}  // namespace ringlet::http
