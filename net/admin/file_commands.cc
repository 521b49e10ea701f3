// Finds the tables that a request names, and works on one after the other.
#include "net/admin/file_commands.h"

#include <algorithm>

#include "core/base/json.h"
#include "core/base/limits.h"
#include "core/base/numbers.h"
#include "core/data/data_set.h"
#include "core/membership/cleanups.h"
#include "core/membership/repairs.h"
#include "core/node/startup/clock_mark.h"
#include "core/node/startup/foreign_files.h"
#include "core/node/startup/known_damage.h"
#include "core/snapshot/ring_snapshots.h"
#include "net/admin/answers.h"
#include "net/admin/clock_requests.h"
#include "net/admin/compaction_report.h"
#include "net/admin/json_body.h"
#include "net/admin/shapes.h"

namespace ringlet::http {
namespace {

using Json = nlohmann::ordered_json;

constexpr const char* kWorkNames[] = {"flush",   "compact", "cleanup",    "scrub", "upgrade",
                                      "upgrade", "verify",  "timestamps", "repair"};

Json file_work_json(const FileWorkReport& report) {
  return {{"files", report.files},
          {"rewritten", report.rewritten},
          {"bytes_in", report.bytes_in},
          {"bytes_out", report.bytes_out},
          {"damage", report.damage}};
}

constexpr BodyCondition kSetsLimits{"without `cancel`", [](const Json& body) { return !is_set(body, "cancel"); }};

}  // namespace

void FileCommands::add_to(Routes& routes) {
  const auto add_work = [&](RouteSpec spec, Work work) {
    spec.field("keyspace", field::string, "Default: all keyspaces.")
        .field("table", field::string, "Requires `keyspace`. Default: all tables.")
        .field("goes_on_with", field::object(kScopeShape).lenient().unlogged(),
               work != Work::repair
                   ? "Only `repair` uses it."
                   : "For a client that repairs one table per request: the `keyspace` that it will cover, or an empty "
                     "object for all. The node finishes those tables if it restarts.")
        .example(R"({"keyspace": "plant", "table": "readings"})");
    routes.add(std::move(spec), [this, work](const Call& call) { return carry_out(call.body, work); });
  };
  constexpr const char* kTablesDone = "`done`, with `keyspace` and `table` for each table, and `seconds`.";
  constexpr const char* kFilesDone =
      "`done`: for each table, `keyspace`, `table`, `files`, `rewritten`, `bytes_in`, `bytes_out` and `damage` (a list "
      "of messages); and `seconds`.";
  add_work(RouteSpec("POST", "/api/v1/flush", Need::administrator, "Writes memtables to sstables.")
               .exposed_for(Exposure::maintenance)
               .returns(kTablesDone),
           Work::flush);
  add_work(
      RouteSpec("POST", "/api/v1/compact", Need::administrator, "Merges each table's sstables and purges deleted data.")
          .exposed_for(Exposure::maintenance)
          .returns(kTablesDone),
      Work::compact);
  add_work(RouteSpec("POST", "/api/v1/cleanup", Need::administrator,
                     "Rewrites sstables without the data that this node does not own.")
               .exposed_for(Exposure::maintenance)
               .strict()
               .returns(kFilesDone),
           Work::cleanup);
  add_work(RouteSpec("POST", "/api/v1/scrub", Need::administrator,
                     "Rewrites sstables with the data that is still readable, and quarantines corrupt files.")
               .exposed_for(Exposure::maintenance)
               .strict()
               .returns(kFilesDone),
           Work::scrub);
  add_work(RouteSpec("POST", "/api/v1/upgrade", Need::administrator,
                     "Rewrites sstables of an older format in the current format.")
               .field("all", field::boolean.lenient(), "Also rewrite sstables that are in the current format.")
               .exposed_for(Exposure::maintenance)
               .returns(kFilesDone),
           Work::upgrade);
  add_work(RouteSpec("POST", "/api/v1/verify", Need::administrator,
                     "Verifies the checksums of all sstables. Corruption is reported in `damage`, with status 200.")
               .exposed_for(Exposure::maintenance)
               .returns(kFilesDone),
           Work::verify);
  add_work(RouteSpec("POST", "/api/v1/timestamps", Need::administrator,
                     "Resets timestamps in the future to the current time. The clock must be trusted.")
               .strict()
               .returns("The same as for `scrub`. `uplink_warning` says what to do if an uplink has forwarded such "
                        "timestamps, because its target keeps them."),
           Work::timestamps);
  add_work(RouteSpec("POST", "/api/v1/repair", Need::administrator,
                     "Compares this node's data with the other replicas and synchronizes any differences.")
               .field("allow_incomplete", field::boolean.lenient(),
                      "Respond with 200 instead of 503 if replicas were unreachable.")
               .returns("`done`: for each table, `keyspace`, `table`, `parts` (ranges compared), `differed` and "
                        "`writes`; and `seconds`. If replicas were unreachable, the others are still synchronized: the "
                        "table then has "
                        "`unreachable` (their addresses) and `incomplete_parts`, and the response has an `error`."),
           Work::repair);
  routes.add(
      RouteSpec("GET", "/api/v1/compaction", Need::login,
                "Reports the compaction limits and the running sstable tasks.")
          .exposed_for(Exposure::monitoring)
          .returns(
              "`bytes_per_second`, `flash_write_budget` and `tasks`, each with `id`, `keyspace`, `table`, `kind`, "
              "`sstables`, `bytes_total`, `bytes_done`, `bytes_written`, `percent`, `seconds` and `seconds_left`."),
      [this](const Request&) { return show_work(); });
  routes.add(
      RouteSpec("POST", "/api/v1/compaction", Need::administrator,
                "Changes the compaction limits until the node restarts, or cancels the maintenance requests "
                "that are running.")
          .field("bytes_per_second", field::integer.used(kSetsLimits), "Limit on compaction I/O; 0 means no limit.")
          .field("flash_write_budget", field::integer.used(kSetsLimits),
                 "Daily write budget in bytes; 0 means no limit.")
          .field("cancel", field::boolean, "Cancel running maintenance instead. Completed work is not undone.")
          .example(R"({"bytes_per_second": 8388608})")
          .exposed_for(Exposure::maintenance)
          .strict(kSetsLimits)
          .returns("The same as GET; after `cancel`, the list `cancelled`."),
      [this](const Call& call) { return change_work(call); });
}

Task<Response> FileCommands::show_work() {
  const auto found = co_await reporter_.report();
  if (!found) co_return refuse(found.error());
  co_return Response{.body = compaction_text(*found, node_)};
}

Task<Response> FileCommands::change_work(const Call& call) {
  if (is_set(call.body, "cancel")) co_return co_await cancel();
  const Status set = set_compaction_bounds(call.body, node_);
  if (!set) co_return refuse(set.error());
  co_return co_await show_work();
}

Json FileCommands::oldest() const {
  const auto found = std::ranges::find_if(working_, [](const Progress& p) { return p.work != Work::flush; });
  if (found == working_.end()) return nullptr;
  return {{"what", found->what()}, {"tables_done", found->done}, {"tables", found->tables.size()}};
}

Result<std::vector<TableRef>> FileCommands::tables_of(const Json& json) const {
  const std::string keyspace = string_of(json, "keyspace");
  const std::string table = string_of(json, "table");
  if (keyspace.empty() && !table.empty()) return fail(Errc::invalid, "\"table\" requires \"keyspace\"");
  std::vector<TableRef> tables;
  const SchemaRef schema = node_.catalog().schema();
  if (!table.empty()) {
    const KeyspaceRef named = schema->keyspace(keyspace);
    if (named && named->tables.contains(table)) return std::vector{named->tables.at(table)};
    return fail(Errc::not_found, "there is no table " + keyspace + "." + table);
  }
  for (const auto& [name, candidate] : schema->keyspaces)
    for (const auto& [table_name, ref] : candidate->tables)
      if (keyspace.empty() || name == keyspace) tables.push_back(ref);
  if (tables.empty() && !keyspace.empty() && !schema->keyspace(keyspace))
    return fail(Errc::not_found, "there is no keyspace " + keyspace);
  return tables;
}

std::string FileCommands::Progress::what() const {
  const std::string verb = kWorkNames[static_cast<size_t>(work)];
  if (tables.empty()) return verb;
  const TableRef& at = tables[std::min(done, tables.size() - 1)];
  return verb + " of " + at->keyspace + "." + at->name;
}

// A flush is in nobody's way. Where two would do their work on one table, the second one would only do it again.
std::string FileCommands::in_the_way_of(const std::vector<TableRef>& tables) const {
  if (working_.size() >= kAdminWorksMax) return std::to_string(working_.size()) + " commands are";
  for (const Progress& other : working_)
    for (const TableRef& theirs : other.tables)
      if (other.work != Work::flush &&
          std::ranges::any_of(tables, [&theirs](const TableRef& ours) { return ours->id == theirs->id; }))
        return other.what() + " is";
  return {};
}

Task<Response> FileCommands::carry_out(const Json& body, Work work) {
  auto tables = tables_of(body);
  if (!tables) co_return refuse(tables.error());
  if (work == Work::timestamps && !node_.time().is_trusted())
    co_return refuse(409, "the clock is not trusted; if it is correct, run `ringlet clock trust` first");
  // The node must also forget the future time itself, or a start with an untrusted clock would continue from there.
  if (work == Work::timestamps)
    if (const Status settled = co_await node_.clock_mark().forget_future(); !settled) co_return refuse(settled.error());
  if (const std::string other = in_the_way_of(work == Work::flush ? std::vector<TableRef>{} : *tables); !other.empty())
    co_return refuse(409, other + " already running; retry later, or cancel with `ringlet compact --cancel`");
  if (work == Work::upgrade && is_set(body, "all")) work = Work::upgrade_all;
  const auto mine = working_.insert(working_.end(), Progress{work, *std::move(tables)});
  if (work == Work::repair && node_.repairs() != nullptr) {
    // A client that asks table by table names all of them in its first request: the node finishes them after a kill.
    const auto further = body.contains("goes_on_with") ? tables_of(body["goes_on_with"]) : mine->tables;
    co_await node_.repairs()->expect(further.value_or(mine->tables));
  }
  Response response = co_await work_on(*mine);
  if (work == Work::repair && mine->done == mine->tables.size() && is_set(body, "allow_incomplete"))
    response.status = 200;
  working_.erase(mine);
  co_return response;
}

Task<Response> FileCommands::work_on(Progress& progress) {
  const Instant began = node_.env().clock.now();
  Result<std::string> warning = std::string();  // the repair removes the evidence, so this comes first
  if (progress.work == Work::timestamps) warning = co_await uplink_warning_for_repair(node_, progress.tables);
  if (!warning) co_return refuse(warning.error());
  Json done = Json::array();
  auto flush_next = [&progress](Shard& shard) {
    const auto rest = std::span(progress.tables).subspan(progress.done);
    return shard.engine.flush_together(rest.first(std::min(rest.size(), kTablesFlushedTogether)));
  };
  bool is_flushed = false;  // after a failure the tables are flushed one by one, which finds the table to report
  for (const TableRef& table : progress.tables) {
    const std::string told = "; " + std::to_string(progress.done) + " of " + std::to_string(progress.tables.size()) +
                             " tables were completed";
    if (stopping_) co_return refuse(503, "the node is stopping" + told);
    Json line = {{"keyspace", table->keyspace}, {"table", table->name}};
    if (progress.work == Work::flush && progress.tables.size() > 1 && progress.done % kTablesFlushedTogether == 0)
      is_flushed = (co_await node_.shards().run_on_all(flush_next)).has_value();
    const Status status =
        progress.cancelled || is_flushed ? Status{} : co_await work_on_table(table, progress.work, line);
    if (progress.cancelled) co_return refuse(503, progress.what() + " was cancelled" + told);
    if (!status && node_.catalog().schema()->table(table->id))  // one that was dropped meanwhile is no failure
      co_return refuse(
          Error{status.error().code, table->keyspace + "." + table->name + ": " + status.error().detail, {}});
    ++progress.done;
    done.push_back(std::move(line));
  }
  const double took = static_cast<double>((node_.env().clock.now() - began).nanos) / 1e9;
  const bool is_complete =
      std::none_of(done.begin(), done.end(), [](const Json& line) { return line.contains("unreachable"); });
  Json body = {{"done", std::move(done)}, {"seconds", took}};
  if (!warning->empty()) body["uplink_warning"] = *warning;
  if (!is_complete)
    body["error"] = "the repair is incomplete, because replicas are unreachable: run it again when they are back";
  co_return Response{.status = is_complete ? 200 : 503, .body = dump(body)};
}

Task<Response> FileCommands::cancel() {
  Json cancelled = Json::array();
  std::vector<TableId> tables;
  for (Progress& progress : working_) {
    if (progress.work == Work::flush || progress.tables.empty()) continue;
    progress.cancelled = true;
    cancelled.push_back(progress.what());
    tables.push_back(progress.tables[std::min(progress.done, progress.tables.size() - 1)]->id);
  }
  auto end = [&tables](Shard& shard) -> Task<Status> {
    for (const TableId& table : tables) shard.engine.cancel_work(table);
    co_return Status{};
  };
  if (Repairs* repairs = node_.repairs()) repairs->cancel();
  const Status ended = co_await node_.shards().run_on_all(end);
  if (!ended) co_return refuse(ended.error());
  co_return Response{.body = dump(Json{{"cancelled", std::move(cancelled)}})};
}

Task<Status> FileCommands::work_on_table(TableRef table, Work work, Json& told) {
  if (work == Work::repair) co_return co_await repair(std::move(table), told);
  if (work == Work::flush || work == Work::compact) {
    auto run = [&table, work](Shard& shard) {
      return work == Work::flush ? shard.engine.flush(table->id) : shard.engine.compact(table->id);
    };
    co_return co_await node_.shards().run_on_all(run);
  }
  if (work == Work::cleanup) {
    const CleanupParts parts{
        node_.catalog(),      node_.shards(), [this] { return node_.ring_snapshots().is_restoring(); },
        node_.info().host_id, stopping_,      node_.repairs()};
    CO_TRY(const FileWorkReport cleaned, co_await clean_up(parts, std::move(table)));
    told.update(file_work_json(cleaned));
    co_return Status{};
  }
  const FileWork what = work == Work::scrub         ? FileWork::scrub
                        : work == Work::upgrade     ? FileWork::upgrade
                        : work == Work::upgrade_all ? FileWork::upgrade_all
                        : work == Work::timestamps  ? FileWork::timestamps
                                                    : FileWork::verify;
  // The repair lowers timestamps no further than the horizon.
  if (HorizonKeeper* const keeper = node_.shards()[ShardId{0}].horizons.keeper;
      keeper != nullptr && work == Work::timestamps)
    co_await keeper->await_lowering(node_.env().clock.now() + seconds(60));
  uint64_t fetched = 0;
  if (what == FileWork::scrub && is_data_set(table->id)) {
    CO_TRY(fetched, co_await data_sets_.mend(table));
  }
  FileWorkReport report;
  auto run = [&](Shard& shard) -> Task<Status> {
    CO_TRY(FileWorkReport more, co_await shard.engine.work_on_files(table->id, what, std::nullopt));
    report.add(std::move(more));
    co_return Status{};
  };
  Status done;
  if (what == FileWork::scrub) done = co_await node_.service<ForeignFiles>().scrub(table->id, report);
  for (uint16_t s = 0; done && s < node_.shards().count(); ++s) done = co_await node_.shards().run_on(ShardId{s}, run);
  if (what == FileWork::scrub) co_await node_.known_damage().add_scrub(table->id, report.damage);
  CO_TRY_STATUS(done);
  if (fetched > 0)
    report.damage.push_back(counted(fetched, "file") + " of the data set downloaded again; no data was lost");
  told.update(file_work_json(report));
  co_return Status{};
}

// Where this node is alone there is nobody to compare with.
Task<Status> FileCommands::repair(TableRef table, Json& told) {
  RepairReport report;
  if (Repairs* repairs = node_.repairs()) {
    CO_TRY(report, co_await repairs->repair(std::move(table), Repairs::IfAway::go_on));
  }
  told.update(Json{{"parts", report.parts}, {"differed", report.differed}, {"writes", report.writes}});
  for (const std::string& address : report.away) told["unreachable"].push_back(address);
  if (!report.away.empty()) told["incomplete_parts"] = report.incomplete;
  co_return Status{};
}

}  // namespace ringlet::http
