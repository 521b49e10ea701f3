// JSON to requests, and reports to JSON, for snapshots, restores and backups.
#include "net/admin/snapshot_requests.h"

#include <algorithm>

#include "core/base/json.h"
#include "core/data/time_text.h"
#include "core/features/backup/remote_backups.h"
#include "core/snapshot/auto_snapshots.h"
#include "core/snapshot/restore_until.h"
#include "core/snapshot/restore_verdict.h"
#include "core/snapshot/ring_snapshots.h"
#include "core/snapshot/snapshot_folder.h"
#include "core/snapshot/snapshot_gaps.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"
#include "net/admin/shapes.h"

namespace ringlet::http {
namespace {

using Json = JsonBody;

Result<TableScope> scope_of(const Json& json) {
  TableScope scope;
  scope.keyspace = string_of(json, "keyspace");
  scope.table = string_of(json, "table");
  if (scope.keyspace.empty() && !scope.table.empty()) return fail(Errc::invalid, "\"table\" requires \"keyspace\"");
  return scope;
}

Json tables_json(const std::vector<SnapshotTable>& tables) {
  Json lines = Json::array();
  for (const SnapshotTable& t : tables) {
    lines.push_back({{"keyspace", t.keyspace},
                     {"table", t.table},
                     {"id", to_string(t.id)},
                     {"files", t.files},
                     {"bytes", t.bytes}});
    if (t.damaged_files > 0) lines.back()["damaged_files"] = t.damaged_files;  // known only of a snapshot just taken
  }
  return lines;
}

Json restored_json(const std::vector<SnapshotTable>& tables) {
  Json lines = tables_json(tables);
  for (size_t i = 0; i < tables.size(); ++i) lines[i]["hidden_rows"] = tables[i].hidden_rows;
  return lines;
}

Json summary_json(const SnapshotSummary& summary) {
  if (!summary.damage.empty()) return {{"name", summary.name}, {"damage", summary.damage}};
  uint64_t files = 0, bytes = 0;
  for (const SnapshotTable& t : summary.tables) {
    files += t.files;
    bytes += t.bytes;
  }
  return {{"name", summary.name},
          {"taken_ms", summary.taken_at.raw / 1000},
          {"shards", summary.shards},
          {"whole", summary.whole},
          {"files", files},
          {"bytes", bytes},
          {"alone_bytes", summary.alone_bytes},
          {"backup_run", summary.backup_run},
          {"tables", tables_json(summary.tables)}};
}

constexpr const char* kStates[] = {"whole", "damaged", "missing", "silent"};  // SnapshotOnNode::State

// With "nodes" where there are several.
Json ring_json(const SnapshotOfRing& snapshot) {
  Json json = summary_json(snapshot.all);
  for (const std::string& gap : gaps_of(snapshot.parts, {}).missing) json["missing"].push_back(gap);
  if (snapshot.nodes.size() < 2) return json;
  for (const SnapshotOnNode& node : snapshot.nodes) {
    Json line = {{"address", node.address}, {"state", kStates[static_cast<size_t>(node.state)]}};
    if (!node.why.empty()) line["why"] = node.why;
    json["nodes"].push_back(std::move(line));
  }
  return json;
}

Json run_json(const BackupRunReport& run) {
  if (!run.damage.empty()) return {{"run", run.number}, {"damage", run.damage}};
  Json json = {{"run", run.number},
               {"kind", run.of_restore ? "restore" : "flushes"},
               {"began_ms", run.began.raw / 1000},
               {"last_ms", run.last.raw / 1000},
               {"files", run.files},
               {"bytes", run.bytes}};
  json["gap_before"] = nullptr;
  if (!run.goes_on && !run.of_restore)
    json["gap_before"] = {{"since_ms", run.missing_since.raw / 1000}, {"why", run.why}};
  return json;
}

Json backups_json(const BackupReport& report) {
  Json runs = Json::array();
  for (const BackupRunReport& run : report.runs) runs.push_back(run_json(run));
  return {
      {"on", report.state.on},           {"linking", report.state.linking}, {"since_ms", report.state.since.raw / 1000},
      {"why", report.state.why},         {"files", report.files},           {"bytes", report.bytes},
      {"held_files", report.held_files}, {"held_bytes", report.held_bytes}, {"runs", std::move(runs)}};
}

Json progress_json(const SnapshotProgress& progress) {
  return {{"kind", progress.kind},
          {"name", progress.name},
          {"step", progress.step},
          {"files", progress.files},
          {"files_done", progress.files_done},
          {"bytes_total", progress.bytes_total},
          {"bytes_done", progress.bytes_done},
          {"percent", progress.done() * 100}};
}

Json running_json(Node& node) {
  const auto nodes = node.ring_snapshots().progress();
  const auto own = node.snapshots().progress();
  if (!own && nodes.empty()) return nullptr;
  Json json = progress_json(own ? *own : SnapshotProgress{.kind = "restore", .name = {}, .step = "wait"});
  double done = 0;
  for (const RingSnapshots::Progress& one : nodes) {
    json["nodes"].push_back({{"address", one.address}, {"step", one.step}, {"percent", one.done * 100}});
    done += one.done;
  }
  if (!nodes.empty()) json["percent"] = done * 100 / static_cast<double>(nodes.size());
  return json;
}

double seconds_since(Instant began, Node& node) {
  return static_cast<double>((node.env().clock.now() - began).nanos) / 1e9;
}

Task<Result<std::string>> list_snapshots(const Json&, Node& node) {
  CO_TRY(const auto found, co_await node.ring_snapshots().list());
  Json lines = Json::array();
  for (const SnapshotOfRing& snapshot : found) lines.push_back(ring_json(snapshot));
  CO_TRY(const BackupReport backups, co_await node.snapshots().backups());
  co_return dump(Json{{"snapshots", std::move(lines)},
                      {"auto_hours", node.auto_snapshots().hours()},
                      {"backups", backups_json(backups)},
                      {"running", running_json(node)}});
}

Task<Result<std::string>> take_snapshot(const Json& json, Node& node) {
  const Instant began = node.env().clock.now();
  if (const auto hours = json.find("auto_hours"); hours != json.end()) {
    if (json.size() != 1)
      co_return fail(Errc::invalid, "\"auto_hours\" must be a number of hours and the only field in the body");
    node.auto_snapshots().set_hours(hours->get<uint32_t>());
    co_return dump(Json{{"auto_hours", node.auto_snapshots().hours()}});
  }
  CO_TRY(const TableScope scope, scope_of(json));
  std::string name = string_of(json, "name");
  if (name.empty()) {  // 2026-01-02T03-04-05.678
    name = timestamp_text(node.env().clock.wall().raw / 1000, 'T');
    name.pop_back();
    std::ranges::replace(name, ':', '-');
  }
  CO_TRY(const SnapshotOfRing taken, co_await node.ring_snapshots().take(name, scope));
  co_return dump(Json{{"snapshot", ring_json(taken)}, {"seconds", seconds_since(began, node)}});
}

Task<Result<std::string>> delete_snapshot(const Json& json, Node& node) {
  const std::string name = string_of(json, "name");
  CO_TRY(const auto left_on, co_await node.ring_snapshots().remove(name));
  Json answer = {{"deleted", name}};
  if (!left_on.empty()) answer["left_on"] = left_on;
  co_return dump(answer);
}

Task<Result<std::string>> restore_snapshot(const Json& json, Node& node) {
  const Instant began = node.env().clock.now();
  CO_TRY(const TableScope scope, scope_of(json));
  RestoreRequest request{.keyspace = scope.keyspace, .table = scope.table};
  request.backups = is_set(json, "backups");
  request.incomplete = is_set(json, "incomplete");
  request.accepts_loss = is_set(json, "accept_data_loss");
  request.undo_losses = is_set(json, "undo_losses");
  request.replace = is_set(json, "replace");
  if (!request.backups && request.undo_losses)
    co_return fail(Errc::invalid, "\"undo_losses\" requires \"backups\": true");
  request.snapshot = string_of(json, "name");
  if (json.contains("until")) {
    const std::string until = string_of(json, "until");
    CO_TRY(request.until, parse_until(until));
  }
  if (const auto as = json.find("as"); as != json.end()) {
    request.as_keyspace = string_of(*as, "keyspace");
    request.as_table = string_of(*as, "table");
    if (request.as_keyspace.empty() || request.as_table.empty())
      co_return fail(Errc::invalid, "\"as\" requires a keyspace and a table");
  }
  RemoteBackups* const jobs = node.find_service<RemoteBackups>();
  if (jobs == nullptr) co_return fail(Errc::unavailable, "this node stores no rows: send the request to a data node");
  CO_TRY(const RestoredRing ring, co_await jobs->restore_snapshot(request));
  const RestoreReport& restored = ring.report;
  if (Status whole = check_restored_whole("snapshot", request, restored.missing); !whole) {
    if (!restored.kept.empty()) whole.error().detail += ". The replaced rows are in the snapshot " + restored.kept;
    co_return fail(std::move(whole).error());
  }
  Json answer = {{"restored", restored_json(restored.tables)}, {"seconds", seconds_since(began, node)}};
  if (!restored.kept.empty()) answer["kept"] = {{"snapshot", restored.kept}, {"hours", node.auto_snapshots().hours()}};
  if (!restored.notes.empty()) answer["notes"] = restored.notes;
  if (request.keyspace.empty() && !is_auto_snapshot(request.snapshot))
    answer["notes"].push_back(
        std::string(
            "no roles, grants or uplinks were restored, because only a backup made with `snapshot --to` has them") +
        (node.catalog().schema()->access ? "" : "; this ring has no roles and asks for no password on loopback"));
  if (!ring.waits_for.empty()) answer["waits_for"] = ring.waits_for;
  if (request.backups || request.incomplete) answer["missing"] = restored.missing;
  for (const std::string& gap : ring.gaps) answer["missing"].push_back(gap);
  if (request.backups)
    answer["through_ms"] = std::min(restored.through, request.until.value_or(restored.through)).raw / 1000;
  if (request.backups || !restored.left_out.empty()) answer["left_out"] = restored.left_out;
  co_return dump(answer);
}

Task<Result<std::string>> list_backups(const Json&, Node& node) {
  CO_TRY(const BackupReport report, co_await node.snapshots().backups());
  co_return dump(backups_json(report));
}

Task<Result<std::string>> switch_backups(const Json& json, Node& node) {
  CO_TRY_STATUS(co_await node.backups().switch_to(is_set(json, "on")));
  co_return co_await list_backups(json, node);
}

Task<Result<std::string>> clear_backups(const Json& json, Node& node) {
  const std::string before = string_of(json, "before");
  CO_TRY(const uint64_t cleared, co_await node.snapshots().clear_backups(before));
  co_return dump(Json{{"cleared_runs", cleared}});
}

constexpr BodyCondition kSetsAutoHours{"with `auto_hours`",
                                       [](const Json& body) { return body.contains("auto_hours"); }};

using Asked = Task<Result<std::string>> (*)(const Json& body, Node& node);

Task<Response> carry_out(Asked asked, const Json& body, Node& node) {
  auto done = co_await asked(body, node);
  co_return answer(std::move(done));
}

}  // namespace

Task<Response> SnapshotRequests::restore(const Call& call) {
  if (flag_of(call.body, "wait") != false) co_return co_await carry_out(restore_snapshot, call.body, node_);
  const bool is_incomplete = is_set(call.body, "incomplete");  // it may run without a majority
  if (const Status free = check_can_start(node_, JobKind::restore); !free && !is_incomplete)
    co_return refuse(free.error());
  if (node_.snapshots().progress() || behind_.running() > 0)
    co_return refuse(409, "another snapshot operation is in progress; retry when it has finished");
  last_ = "null";
  behind_.spawn(restore_behind(call.body));
  co_return co_await show_restore();
}

Task<void> SnapshotRequests::restore_behind(Json body) {
  const std::string name = string_of(body, "name");
  Json told = {{"name", name}};
  const auto done = co_await restore_snapshot(body, node_);
  if (done) {
    told.update(Json::parse(*done));
    node_.env().log.info("backup", "restored the snapshot " + name);
  } else {
    told["error"] = done.error().detail;
    node_.env().log.error("backup", "failed to restore the snapshot " + name + ": " + done.error().detail);
  }
  last_ = dump(told);
}

Task<Response> SnapshotRequests::show_restore() const {
  Json running = running_json(node_);
  if (running.is_null() && behind_.running() > 0)
    running = progress_json({.kind = "restore", .name = {}, .step = "wait"});
  co_return Response{.body = dump(Json{{"running", std::move(running)}, {"last", Json::parse(last_)}})};
}

void SnapshotRequests::add_to(Routes& routes) {
  const auto with_body = [this](Asked asked) {
    return [asked, this](const Call& call) { return carry_out(asked, call.body, node_); };
  };
  routes.add(RouteSpec("GET", "/api/v1/snapshots", Need::login, "Lists the ring's snapshots.")
                 .exposed_for(Exposure::monitoring)
                 .returns("`snapshots`, each with `name`, `taken_ms`, `whole`, `shards`, `files`, `bytes`, "
                          "`alone_bytes`, `backup_run`, `tables` and, in a ring, `nodes` and any `missing` rows; a "
                          "corrupt one has `name` and "
                          "`damage`. Also `auto_hours`, `backups` and `running`."),
             with_body(list_snapshots));
  routes.add(RouteSpec("POST", "/api/v1/snapshots", Need::administrator,
                       "Takes a snapshot on all nodes, or sets how long automatic snapshots are retained.")
                 .field("name", field::string, "Default: the current time.")
                 .field("keyspace", field::string, "Default: all keyspaces.")
                 .field("table", field::string, "Requires `keyspace`. Default: all tables.")
                 .field("auto_hours", field::integer.between(0, UINT32_MAX),
                        "Instead of taking a snapshot: hours to retain automatic snapshots, until the "
                        "node restarts. Must be the only field.")
                 .example(R"({"name": "monday"})")
                 .exposed_for(Exposure::maintenance)
                 .strict(kSetsAutoHours)
                 .returns("`snapshot`, as in the list, and `seconds`; or `auto_hours`."),
             with_body(take_snapshot));
  routes.add(RouteSpec("DELETE", "/api/v1/snapshots", Need::administrator, "Deletes a snapshot on all nodes.")
                 .field("name", field::string.required(), "The snapshot.")
                 .example(R"({"name": "monday"})")
                 .exposed_for(Exposure::maintenance)
                 .strict()
                 .returns("`deleted` and, if some nodes did not respond, their addresses in `left_on`."),
             with_body(delete_snapshot));
  routes.add(
      RouteSpec("GET", "/api/v1/backups", Need::login, "Reports this node's incremental backups.")
          .exposed_for(Exposure::monitoring)
          .returns("`on`, `linking` (backups are being made), `since_ms`, `why`, `files`, `bytes`, `held_files`, "
                   "`held_bytes` and `runs`. A run's `gap_before` describes data that is missing before it."),
      with_body(list_backups));
  routes.add(
      RouteSpec("POST", "/api/v1/backups", Need::administrator, "Enables or disables incremental backups on this node.")
          .field("on", field::boolean.required(), "")
          .example(R"({"on": true})")
          .exposed_for(Exposure::maintenance)
          .strict()
          .returns("The same as GET."),
      with_body(switch_backups));
  routes.add(RouteSpec("DELETE", "/api/v1/backups", Need::administrator, "Deletes this node's incremental backups.")
                 .field("before", field::string, "Delete only the backups made before this snapshot. Default: all.")
                 .example(R"({"before": "monday"})")
                 .exposed_for(Exposure::maintenance)
                 .strict()
                 .returns("`cleared_runs`."),
             with_body(clear_backups));
  routes.add(RouteSpec("GET", "/api/v1/restore", Need::login, "Reports the progress of a snapshot or restore.")
                 .exposed_for(Exposure::monitoring)
                 .returns("`running` (null, or `kind`, `name`, `step`, `percent` and counts of files and bytes) and "
                          "`last`, the outcome of the last restore started with `wait` false."),
             [this](const Request&) { return show_restore(); });
  routes.add(
      RouteSpec("POST", "/api/v1/restore", Need::administrator,
                "Restores a snapshot on all nodes, merging it with the current data.")
          .field("name", field::string.required(), "The snapshot.")
          .field("keyspace", field::string, "Default: all keyspaces.")
          .field("table", field::string, "Requires `keyspace`. Default: all tables.")
          .field("as", field::object(kScopeShape), "`keyspace` and `table` to restore the one named table into.")
          .field("replace", field::boolean, "Replace the current data instead of merging.")
          .field("until", field::string,
                 "Ignore writes and deletions with later timestamps: a CQL timestamp, or microseconds. Requires "
                 "`as` or `replace`.")
          .field("backups", field::boolean, "Also restore later incremental backups.")
          .field("undo_losses", field::boolean, "With `backups`: also restore what TRUNCATE or DROP removed later.")
          .field("incomplete", field::boolean, "Restore what is readable even if files are corrupt or missing.")
          .field("accept_data_loss", field::boolean, "With `replace`: go ahead although token ranges are missing.")
          .field("wait", field::boolean.lenient().unlogged(),
                 "If false, respond immediately and report the outcome through GET.")
          .example(R"({"name": "monday", "keyspace": "plant"})")
          .exposed_for(Exposure::maintenance)
          .strict()
          .returns("`restored` (the tables) and `seconds`. Where they apply: `kept` (the snapshot of the "
                   "replaced data), `waits_for` (nodes that restore their part when they are back), `missing`, "
                   "`left_out`, `through_ms` and `notes`."),
      [this](const Call& call) { return restore(call); });
}

}  // namespace ringlet::http
