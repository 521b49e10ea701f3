// JSON to jobs and schedules, and their outcomes to JSON.
#include "net/admin/remote_backup_requests.h"

#include <algorithm>

#include "core/base/json.h"
#include "core/data/time_text.h"
#include "core/features/backup/remote_backups.h"
#include "core/features/backup/sealed_object.h"
#include "core/node/node.h"
#include "core/snapshot/auto_snapshots.h"
#include "core/snapshot/restore_until.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"
#include "net/admin/setup/setup_kind.h"
#include "net/admin/shapes.h"
#include "net/admin/store_field.h"

namespace ringlet::http {
namespace {

using Json = JsonBody;

constexpr const char* kScheduledHelp = "Use the account and key of the destination's schedule instead of `store`.";
constexpr const char* kKindNames[] = {"backup", "restore", "verify", "delete"};
constexpr const char* kStageNames[] = {"transfer", "commit", "clean"};
constexpr const char* kWorkerStateNames[] = {"working", "done", "failed"};

Result<BackupTarget> target_of(const Json& body) {
  BackupTarget target;
  TRY(target.store, store_of(body, "destination"));
  if (!target.store.is_directory() && !target.store.is_s3())
    return fail(Errc::invalid,
                "'" + target.store.url +
                    "' is neither a directory nor s3://BUCKET/PREFIX; the URL of an S3 server goes into --s3-endpoint");
  const std::string key = string_of(member_of(body, "store"), "key");
  if (!from_hex(key, target.key) || (!key.empty() && target.key.size() != kBackupKeyBytes))
    return fail(Errc::invalid, "\"key\" must be 64 hexadecimal digits");
  return target;
}

// For reading, a schedule can supply its account and key.
Result<BackupTarget> source_of(const Json& body, Node& node) {
  TRY(BackupTarget target, target_of(body));
  const auto is_scheduled = flag_of(body, "scheduled");
  if (is_scheduled != true) return target;
  for (BackupSchedule& schedule : schedules_in(*node.catalog().entries()))
    if (schedule.target.store.url == target.store.url) return std::move(schedule.target);
  return fail(Errc::not_found, "there is no backup schedule for " + target.store.url + ": give its \"store\" instead");
}

Result<BackupJob> job_of(const Json& body, BackupKind kind, Node& node) {
  BackupJob job{.kind = kind};
  RestoreRequest& request = job.request;
  TRY(job.target, kind == BackupKind::restore ? source_of(body, node) : target_of(body));
  request.snapshot = string_of(body, "name");
  request.keyspace = string_of(body, "keyspace");
  request.table = string_of(body, "table");
  if (request.keyspace.empty() && !request.table.empty()) return fail(Errc::invalid, R"("table" requires "keyspace")");
  if (kind != BackupKind::restore) return job;
  for (const auto& [name, flag] : {std::pair{"replace", &request.replace},
                                   {"incomplete", &request.incomplete},
                                   {"accept_data_loss", &request.accepts_loss},
                                   {"take_over", &job.takes_over},
                                   {"roles", &job.with_roles},
                                   {"uplinks", &job.with_uplinks}}) {
    const auto given = flag_of(body, name);
    *flag = given.value_or(*flag);
  }
  if (body.contains("until")) {
    const std::string until = string_of(body, "until");
    TRY(request.until, parse_until(until));
  }
  if (!body.contains("as")) return job;
  request.as_keyspace = string_of(body["as"], "keyspace");
  request.as_table = string_of(body["as"], "table");
  if (request.as_keyspace.empty() || request.as_table.empty() || request.table.empty())
    return fail(Errc::invalid, R"("as" requires a keyspace and a table, and applies only to a single table)");
  return job;
}

Json outcome_json(const BackupOutcome& outcome) {
  return {{"kind", kKindNames[static_cast<size_t>(outcome.kind)]},
          {"name", outcome.name},
          {"destination", outcome.destination},
          {"files", outcome.counts.files},
          {"bytes", outcome.counts.bytes},
          {"transferred_bytes", outcome.counts.moved_bytes},
          {"notes", outcome.notes},
          {"problem", outcome.error}};
}

void add_restored(const BackupOutcome& outcome, Node& node, Json& json) {
  Json& tables = json["restored"] = Json::array();
  for (const RestoredTable& t : outcome.tables)
    tables.push_back({{"keyspace", t.keyspace},
                      {"table", t.table},
                      {"files", t.files},
                      {"bytes", t.bytes},
                      {"hidden_rows", t.hidden_rows}});
  json["missing"] = outcome.missing;
  if (!outcome.kept.empty()) json["kept"] = {{"snapshot", outcome.kept}, {"hours", node.auto_snapshots().hours()}};
}

Json running_json(const RemoteBackupStatus& status) {
  if (!status.running || status.running->restores_snapshot()) return nullptr;
  const BackupJob& job = *status.running;
  Json nodes = Json::array();
  for (const BackupWorker& worker : job.workers)
    nodes.push_back({{"address", worker.address},
                     {"state", kWorkerStateNames[static_cast<size_t>(worker.state)]},
                     {"problem", worker.error}});
  return {
      {"kind", kKindNames[static_cast<size_t>(job.kind)]},
      {"name", job.request.snapshot},
      {"destination", job.target.store.url},
      {"step", job.is_copying() ? "commit" : kStageNames[static_cast<size_t>(job.stage)]},
      {"bytes_total", status.bytes},
      {"bytes_done", status.bytes_done},
      {"percent",
       status.bytes == 0 ? 0.0 : 100.0 * static_cast<double>(status.bytes_done) / static_cast<double>(status.bytes)},
      {"nodes", std::move(nodes)}};
}

Json status_json(Node& node) {
  const RemoteBackupStatus status = node.service<RemoteBackups>().status();
  Json schedules = Json::array();
  for (const ScheduleStatus& s : status.schedules)
    schedules.push_back({{"destination", s.destination},
                         {"every_seconds", s.every_seconds},
                         {"keep", s.keep},
                         {"encrypted", s.is_encrypted},
                         {"last_backup", s.last_backup},
                         {"seconds_since_success", s.seconds_since_success},
                         {"seconds_until_due", s.seconds_until_due},
                         {"overdue", s.is_overdue},
                         {"problem", s.problem}});
  return Json{{"running", running_json(status)},
              {"last", status.last ? outcome_json(*status.last) : Json()},
              {"schedules", std::move(schedules)}};
}

Task<Result<std::string>> show_status(const Json&, Node& node) { co_return dump(status_json(node)); }

Task<Result<std::string>> run_job(const Json& body, Node& node, BackupKind kind) {
  const Instant began = node.env().clock.now();
  CO_TRY(BackupJob job, job_of(body, kind, node));
  if (std::string& name = job.request.snapshot; name.empty() && kind == BackupKind::backup) {
    name = timestamp_text(node.env().clock.wall().raw / 1000, 'T');
    name.pop_back();
    std::ranges::replace(name, ':', '-');
  }
  CO_TRY(const BackupOutcome outcome, at_location(co_await node.service<RemoteBackups>().run(std::move(job))));
  if (!outcome.error.empty()) co_return fail(Errc::io, outcome.error);
  Json json = outcome_json(outcome);
  json["seconds"] = static_cast<double>((node.env().clock.now() - began).nanos) / 1e9;
  if (kind == BackupKind::restore) add_restored(outcome, node, json);
  co_return dump(json);
}

Task<Result<std::string>> list_remote(const Json& body, Node& node) {
  CO_TRY(BackupTarget target, source_of(body, node));
  CO_TRY(const BackupListing listing, at_location(co_await node.service<RemoteBackups>().list(std::move(target))));
  Json lines = Json::array();
  for (const auto& [head, problem] : listing.backups)
    lines.push_back({{"name", head.name},
                     {"taken_ms", head.taken_at.raw / 1000},
                     {"nodes", head.nodes.size()},
                     {"files", head.files},
                     {"bytes", head.bytes},
                     {"full", head.whole},
                     {"complete", problem.empty() && head.is_complete()},
                     {"encrypted", !head.key_id.empty()},
                     {"problem", problem}});
  co_return dump(Json{{"backups", std::move(lines)}, {"unfinished", listing.unfinished}});
}

Task<Result<std::string>> cancel_job(const Json& body, Node& node) {
  CO_TRY_STATUS(co_await node.service<RemoteBackups>().cancel());
  co_return co_await show_status(body, node);
}

Task<Result<std::string>> set_schedule(const Json& body, Node& node) {
  CO_TRY(BackupTarget target, target_of(body));
  const auto every = count_of(body, "every_seconds");
  const auto keep = count_of(body, "keep");
  std::vector<std::string> warnings;
  CO_TRY_STATUS(at_location(co_await node.service<RemoteBackups>().schedule(std::move(target), every.value_or(0),
                                                                            keep.value_or(0), &warnings)));
  Json status = status_json(node);
  status["notes"] = warnings;
  co_return dump(status);
}

Task<Result<std::string>> remove_schedule(const Json& body, Node& node) {
  CO_TRY(const BackupTarget target, target_of(body));
  CO_TRY_STATUS(co_await node.service<RemoteBackups>().unschedule(target.store.url));
  co_return co_await show_status(body, node);
}

using RemoteHandler = std::function<Task<Result<std::string>>(const Json&, Node&)>;

Task<Response> respond(RemoteHandler handler, const Json& body, Node& node) {
  if (node.find_service<RemoteBackups>() == nullptr) co_return refuse(503, "this node has no remote backups");
  auto done = co_await handler(body, node);
  co_return answer(std::move(done));
}

RouteSpec at_destination(std::string_view method, std::string_view path, std::string_view help) {
  return RouteSpec(method, path, Need::administrator, help)
      .field("destination", field::string.required(), "An absolute path on the nodes, or `s3://BUCKET/PREFIX`.")
      .field("store", field::object(kStoreShape), kStoreFieldHelp)
      .example(R"({"destination": "/mnt/usb/backups"})");
}

RouteSpec of_backup(std::string_view method, std::string_view path, std::string_view help) {
  return at_destination(method, path, help)
      .field("name", field::string, "The backup. Required, except that a new one defaults to the current time.")
      .example(R"({"destination": "/mnt/usb/backups", "name": "monday"})")
      .returns(
          "When the job has ended: `kind`, `name`, `destination`, `files`, `bytes`, `transferred_bytes`, `notes` and "
          "`seconds`. A restore adds `restored`, `missing` and `kept`.");
}

RouteSpec schedule_spec() {
  return at_destination("POST", "/api/v1/remote-backups/schedule", "Creates or changes the schedule of a destination.")
      .field("every_seconds", field::integer.required(), "Time between backups.")
      .field("keep", field::integer.required(), "Number of complete backups to keep.")
      .example(R"({"destination": "/mnt/usb/backups", "every_seconds": 86400, "keep": 7})")
      .returns("The same as GET `/api/v1/remote-backups`, and `notes` with warnings about the destination.");
}

JsonBody listed_schedules(const CatalogState& state) {
  std::map<std::string, Json> by_destination;
  for (const BackupSchedule& schedule : schedules_in(*state.entries)) {
    const StoreAddress& address = schedule.target.store;
    Json& one = by_destination[address.url];
    one["id"] = schedule.id;
    one["destination"] = address.url;
    one["every_seconds"] = schedule.every_seconds;
    one["keep"] = schedule.keep;
    Json& store = one["store"];
    store["endpoint"] = address.endpoint;
    store["region"] = address.region;
    store["user"] = address.user;
    store["password"] = address.password;
    store["token"] = address.token;
    store["ca"] = address.ca;
    store["key"] = to_hex(schedule.target.key);
  }
  Json all = Json::array();
  for (auto& [destination, one] : by_destination) all.push_back(std::move(one));
  return all;
}

Status put_schedule(setup::Draft& draft, const JsonBody& body) {
  TRY(const BackupTarget target, target_of(body));
  if (target.store.is_directory() && !target.store.url.starts_with('/'))
    return invalid(R"("destination" must be an absolute path, or s3://BUCKET/PREFIX)");
  if (target.store.url != string_of(body, "destination"))
    return invalid(R"(write "destination" as )" + target.store.url);
  Bytes id;
  ByteWriter(id).big(draft.new_id());
  return draft.set(plan_schedule(draft.entries(), target, *count_of(body, "every_seconds"), *count_of(body, "keep"),
                                 to_hex(id.substr(0, 6))));
}

Task<Status> probe_schedule(Node& node, const JsonBody& body) {
  CO_TRY(BackupTarget target, target_of(body));
  co_return co_await node.service<RemoteBackups>().prepare_destination(std::move(target));
}

}  // namespace

SetupKind backup_schedule_kind() {
  const RouteSpec spec = schedule_spec();
  const auto remove = [](setup::Draft& draft, const JsonBody& listed) {
    return draft.change(SetEntry{std::string(kBackupSchedulePrefix) + string_of(listed, "id"), std::nullopt});
  };
  const auto keeps_fewer = [](const JsonBody& before, const JsonBody& after) {
    return !after.is_null() && count_of(after, "keep") < count_of(before, "keep");
  };
  return {.section = "backup_schedule",
          .path = spec.path,
          .prefix = kBackupSchedulePrefix,
          .fields = spec.fields,
          .key = {"destination"},
          .secrets = {"store.password", "store.token", "store.key"},
          .sensitive = {"store.user"},
          .addresses = {"store.endpoint"},
          .list = listed_schedules,
          .put = put_schedule,
          .remove = remove,
          .discards = keeps_fewer,
          .probe = probe_schedule,
          .keeps_copies = true};
}

void add_remote_backup_requests(Routes& routes, Node& node) {
  const auto add = [&](const RouteSpec& spec, const RemoteHandler& handler) {
    routes.add(spec, [handler, &node](const Call& call) { return respond(handler, call.body, node); });
  };
  const auto job = [](BackupKind kind) -> RemoteHandler {
    return [kind](const Json& body, Node& at) { return run_job(body, at, kind); };
  };
  add(RouteSpec("GET", "/api/v1/remote-backups", Need::login, "Reports the ring's backup job and schedules.")
          .returns(
              "`running` (null, or `kind`, `name`, `destination`, `step`, `nodes` and this node's `percent`), `last` "
              "(the previous job, with its `problem`) and `schedules`, each with `destination`, `every_seconds`, "
              "`keep`, "
              "`encrypted`, `last_backup`, `seconds_since_success`, `seconds_until_due`, `overdue` and `problem`."),
      show_status);
  add(of_backup("POST", "/api/v1/remote-backups", "Backs up the ring to a directory or an S3 bucket.")
          .field("keyspace", field::string, "Default: all keyspaces, with roles, grants and uplinks.")
          .field("table", field::string, "Requires `keyspace`. Default: all tables."),
      job(BackupKind::backup));
  add(of_backup("DELETE", "/api/v1/remote-backups", "Deletes a backup at a destination.").strict(),
      job(BackupKind::remove));
  add(of_backup("POST", "/api/v1/remote-backups/verify", "Reads and checks every byte of a backup."),
      job(BackupKind::verify));
  add(of_backup("POST", "/api/v1/remote-backups/restore",
                "Restores a backup on this ring, merging it with the current data.")
          .strict()
          .field("scheduled", field::boolean, kScheduledHelp)
          .field("keyspace", field::string, "Default: all keyspaces, with roles, grants and uplinks.")
          .field("table", field::string, "Requires `keyspace`. Default: all tables.")
          .field("as", field::object(kScopeShape), "`keyspace` and `table` to restore the one named table into.")
          .field("replace", field::boolean, "Replace the current data instead of merging.")
          .field("until", field::string,
                 "Ignore writes and deletions with later timestamps: a CQL timestamp, or microseconds. Requires `as` "
                 "or `replace`.")
          .field("incomplete", field::boolean, "Restore what is readable even if files are corrupt or missing.")
          .field("accept_data_loss", field::boolean, "With `replace`: go ahead although token ranges are missing.")
          .field("take_over", field::boolean,
                 "Replace the dead box that wrote the backup: also restore its MQTT port, active destinations, "
                 "schedules and CA.")
          .field("roles", field::boolean, "If false, restore no roles or grants.")
          .field("uplinks", field::boolean, "If false, restore no uplinks."),
      job(BackupKind::restore));
  add(at_destination("POST", "/api/v1/remote-backups/list", "Lists the backups at a destination.")
          .field("scheduled", field::boolean, kScheduledHelp)
          .returns(
              "`backups`, each with `name`, `taken_ms`, `nodes`, `files`, `bytes`, `full`, `complete`, `encrypted` and "
              "`problem`; and `unfinished`, the names of failed backups whose files are still there."),
      list_remote);
  add(RouteSpec("POST", "/api/v1/remote-backups/cancel", Need::administrator, "Cancels the running job.")
          .returns("The same as GET `/api/v1/remote-backups`."),
      cancel_job);
  add(schedule_spec(), set_schedule);
  add(at_destination("DELETE", "/api/v1/remote-backups/schedule",
                     "Removes the schedule of a destination. Its backups stay.")
          .returns("The same as GET `/api/v1/remote-backups`."),
      remove_schedule);
}

}  // namespace ringlet::http
