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
#include "net/admin/rules/put.h"
#include "net/admin/shapes.h"
#include "net/admin/store_field.h"

namespace ringlet::http {

constexpr const char* kBackupDestinationHelp = "An absolute path on the nodes, or `s3://BUCKET/PREFIX`.";

// target_of() reads the first two members, as it does for the other routes.
template <class Archive>
void serialize(Archive& archive, BackupSchedule& schedule) {
  const BackupTarget& target = schedule.target;
  archive(setting("destination", target.store.url, kBackupDestinationHelp, as.key()),
          setting("store", StoreMembers{target.store, to_hex(target.key)}, kStoreFieldHelp,
                  as.marked(FieldType::kUnlogged | FieldType::kUnlisted))
              .shape("Store"),
          setting("every_seconds", schedule.every_seconds, "Time between backups.", as.required())
              .flag({"--every", "TIME", Flag::Form::duration, "time between backups, such as 6h or 1d"}),
          setting("keep", schedule.keep, "Number of complete backups to keep.", as.required())
              .flag({.name = "--keep", .preset = "7"}),
          setting("at", schedule.time.at, "The time of day, such as `02:00`. The interval must then be whole days.")
              .only_if(!schedule.time.at.empty())
              .flag({"--at", "HH:MM", {}, "the time of day, such as 02:00; --every is then whole days (default: 1d)"}),
          setting("time_zone", schedule.time.zone, "The zone of `at`, such as `Europe/Berlin`. Default: `UTC`.")
              .only_if(!schedule.time.zone.empty())
              .flag({"--time-zone", "ZONE"}),
          identity(schedule.id));
}

template <class Archive>
void serialize(Archive& archive, ScheduleStatus& s) {
  BackupSchedule schedule{
      .target = {{.url = s.destination}}, .every_seconds = s.every_seconds, .keep = s.keep, .time = s.time};
  archive(schedule, shown("encrypted", s.is_encrypted), shown("last_backup", s.last_backup),
          shown("seconds_since_success", s.seconds_since_success), shown("seconds_until_due", s.seconds_until_due),
          shown("overdue", s.is_overdue), shown("problem", s.problem), shown("may_be_older", s.may_be_older));
}

template <class Archive>
void serialize(Archive& archive, BackupWorker& worker) {
  constexpr const char* kStates[] = {"working", "done", "failed"};
  archive(shown("address", worker.address), shown("state", kStates[static_cast<size_t>(worker.state)]),
          shown("problem", worker.error));
}

constexpr const char* kKindNames[] = {"backup", "restore", "verify", "delete"};

template <class Archive>
void serialize(Archive& archive, BackupOutcome& outcome) {
  archive(shown("kind", kKindNames[static_cast<size_t>(outcome.kind)]), shown("name", outcome.name),
          shown("destination", outcome.destination), shown("files", outcome.counts.files),
          shown("bytes", outcome.counts.bytes), shown("transferred_bytes", outcome.counts.moved_bytes),
          shown("notes", outcome.notes), shown("problem", outcome.error), shown("complete", outcome.is_complete()),
          shown("missing", outcome.missing),
          shown("ended_ms", outcome.ended.raw / 1000).only_if(outcome.ended.raw != 0));
}

namespace {

using Json = JsonBody;

struct RunningBackup {
  template <class Archive>
  void serialize(Archive& archive) {
    constexpr const char* kStageNames[] = {"transfer", "commit", "clean"};
    archive(shown("kind", kKindNames[static_cast<size_t>(job.kind)]), shown("name", job.request.snapshot),
            shown("destination", job.target.store.url),
            shown("step", job.is_copying() ? "commit" : kStageNames[static_cast<size_t>(job.stage)]),
            shown("bytes_total", bytes), shown("bytes_done", bytes_done),
            shown("percent", bytes == 0 ? 0.0 : 100.0 * static_cast<double>(bytes_done) / static_cast<double>(bytes)),
            shown("nodes", job.workers).shape("BackupWorker"));
  }
  BackupJob job;
  uint64_t bytes = 0, bytes_done = 0;
};

struct BackupsListing {
  template <class Archive>
  void serialize(Archive& archive) {
    std::optional<RunningBackup> running;
    if (status.running && !status.running->restores_snapshot())
      running = {*status.running, status.bytes, status.bytes_done};
    archive(shown("running", running).shape("RunningBackup"), shown("last", status.last).shape("BackupOutcome"),
            shown("schedules", status.schedules).shape("BackupSchedule"),
            shown("notes", notes.value_or(std::vector<std::string>())).only_if(notes.has_value()));
  }
  RemoteBackupStatus status;
  std::optional<std::vector<std::string>> notes;  // after a schedule was set
};

constexpr const char* kScheduledHelp = "Use the account and key of the destination's schedule instead of `store`.";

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

// A schedule can supply its account and key.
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
  TRY(job.target, source_of(body, node));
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

void add_restored(const BackupOutcome& outcome, Node& node, Json& json) {
  Json& tables = json["restored"] = Json::array();
  for (const RestoredTable& t : outcome.tables)
    tables.push_back({{"keyspace", t.keyspace},
                      {"table", t.table},
                      {"files", t.files},
                      {"bytes", t.bytes},
                      {"hidden_rows", t.hidden_rows}});
  if (!outcome.kept.empty()) json["kept"] = {{"snapshot", outcome.kept}, {"hours", node.auto_snapshots().hours()}};
}

Task<Result<std::string>> show_status(const Json&, Node& node) {
  co_return dump(json_of(BackupsListing{node.service<RemoteBackups>().status()}));
}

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
  Json json = json_of(outcome);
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

constexpr Editing<BackupSchedule> kScheduleEditing{
    .complete = [](JsonBody& body, const BackupSchedule& /*former*/, BackupSchedule& schedule) -> Status {
      TRY(schedule.target, target_of(body));
      return {};
    }};

Task<Result<std::string>> set_schedule(const Json& body, Node& node) {
  CO_TRY(BackupSchedule wanted, put(kScheduleEditing, body));
  RemoteBackups& backups = node.service<RemoteBackups>();
  std::vector<std::string> notes;
  CO_TRY_STATUS(at_location(
      co_await backups.schedule(std::move(wanted.target), wanted.every_seconds, wanted.keep, &notes, wanted.time)));
  co_return dump(json_of(BackupsListing{backups.status(), std::move(notes)}));
}

Task<Result<std::string>> remove_schedule(const Json& body, Node& node) {
  CO_TRY(const BackupTarget target, target_of(body));
  CO_TRY_STATUS(co_await node.service<RemoteBackups>().unschedule(target.store.url));
  co_return co_await show_status(body, node);
}

using RemoteHandler = std::function<Task<Result<std::string>>(const Json&, Node&)>;

Task<Response> respond(RemoteHandler handler, const Json& body, Node& node) {
  if (node.find_service<RemoteBackups>() == nullptr)
    co_return refuse(503, "this node takes no backups, because it is a witness or only exports: ask a data node");
  auto done = co_await handler(body, node);
  co_return answer(std::move(done));
}

RouteSpec at_destination(std::string_view method, std::string_view path, std::string_view help) {
  return RouteSpec(method, path, Need::administrator, help)
      .field("destination", field::string.required(), kBackupDestinationHelp)
      .field("store", store_type(), kStoreFieldHelp)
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

JsonBody listed_schedules(const CatalogState& state) {
  std::vector<BackupSchedule> all = schedules_in(*state.entries);
  std::ranges::sort(all, {}, [](const BackupSchedule& one) { return one.target.store.url; });
  return stored_json(all);
}

Status put_schedule(setup::Draft& draft, const JsonBody& body) {
  TRY(const BackupSchedule wanted, put(kScheduleEditing, body));
  const BackupTarget& target = wanted.target;
  if (target.store.is_directory() && !target.store.url.starts_with('/'))
    return invalid(R"("destination" must be an absolute path, or s3://BUCKET/PREFIX)");
  if (target.store.url != string_of(body, "destination"))
    return invalid(R"(write "destination" as )" + target.store.url);
  TRY_STATUS(require_format(draft.format(), wanted.time.needed_format(), R"(a backup schedule with "at")"));
  Bytes id;
  ByteWriter(id).big(draft.new_id());
  return draft.set(
      plan_schedule(draft.entries(), target, wanted.every_seconds, wanted.keep, to_hex(id.substr(0, 6)), wanted.time));
}

Task<Status> probe_schedule(Node& node, const JsonBody& body) {
  CO_TRY(BackupTarget target, target_of(body));
  co_return co_await node.service<RemoteBackups>().prepare_destination(std::move(target));
}

}  // namespace

SetupKind backup_schedule_kind() {
  const auto remove = [](setup::Draft& draft, const JsonBody& listed) {
    return draft.change(SetEntry{std::string(kBackupSchedulePrefix) + string_of(listed, "id"), std::nullopt});
  };
  const auto keeps_fewer = [](const JsonBody& before, const JsonBody& after) {
    return !after.is_null() && count_of(after, "keep") < count_of(before, "keep");
  };
  return declared_kind<BackupSchedule>(
      {.section = "backup_schedule",
       .noun = "the backup schedule",
       .path = "/api/v1/remote-backups/schedule",
       .prefix = kBackupSchedulePrefix,
       .example = R"({"destination": "/mnt/usb/backups", "every_seconds": 86400, "keep": 7})",
       .key_example = R"({"destination": "/mnt/usb/backups"})",
       .listing = object_type<BackupsListing>("Backups"),
       .repeat = SetupKind::Repeat::replaces,
       .list = listed_schedules,
       .put = put_schedule,
       .remove = remove,
       .discards = keeps_fewer,
       .probe = probe_schedule,
       .keeps_copies = true});
}

void add_remote_backup_requests(Routes& routes, Node& node) {
  const auto add = [&](const RouteSpec& spec, const RemoteHandler& handler) {
    routes.add(spec, [handler, &node](const Call& call) { return respond(handler, call.body, node); });
  };
  const SetupKind schedules = backup_schedule_kind();
  const auto job = [](BackupKind kind) -> RemoteHandler {
    return [kind](const Json& body, Node& at) { return run_job(body, at, kind); };
  };
  add(RouteSpec("GET", "/api/v1/remote-backups", Need::login, "Reports the ring's backup job and schedules.")
          .responds(schedules.listing)
          .returns(
              "`running` (null, or `kind`, `name`, `destination`, `step`, `nodes` and this node's `percent`), `last` "
              "(the previous job, with its `problem`, `notes`, `complete`, `missing` and `ended_ms`) and `schedules`, "
              "each with "
              "`destination`, "
              "`every_seconds`, "
              "`keep`, "
              "`encrypted`, `last_backup`, `seconds_since_success`, `seconds_until_due`, `overdue` and `problem`. "
              "With `may_be_older`, no trusted clock dates the last backup, so its age leaves out outages."),
      show_status);
  add(of_backup("POST", "/api/v1/remote-backups", "Backs up the ring to a directory or an S3 bucket.")
          .field("scheduled", field::boolean, kScheduledHelp)
          .field("keyspace", field::string, "Default: all keyspaces, with roles, grants and uplinks.")
          .field("table", field::string, "Requires `keyspace`. Default: all tables."),
      job(BackupKind::backup));
  add(of_backup("DELETE", "/api/v1/remote-backups", "Deletes a backup at a destination.").strict(),
      job(BackupKind::remove));
  add(of_backup("POST", "/api/v1/remote-backups/verify", "Reads and checks every byte of a backup.")
          .field("scheduled", field::boolean, kScheduledHelp),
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
  add(RouteSpec("POST", "/api/v1/remote-backups/cancel", Need::administrator,
                "Cancels the running job, or else this node's requests that wait for a destination.")
          .returns("The same as GET `/api/v1/remote-backups`."),
      cancel_job);
  add(schedules.add_route("Sets the schedule of a destination.")
          .audited_as("schedule backups")
          .returns("The same as GET `/api/v1/remote-backups`, and `notes` with warnings about the destination."),
      set_schedule);
  add(schedules.remove_route("Removes the schedule of a destination. Its backups stay.")
          .field("store", store_type(), kStoreFieldHelp)
          .returns("The same as GET `/api/v1/remote-backups`."),
      remove_schedule);
}

}  // namespace ringlet::http
