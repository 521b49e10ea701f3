// One task tells the story, and keep_watch() runs beside it, so that a power cut can strike within any of the story's requests.
#include "tests/sim/combined_scene.h"

#include <algorithm>

#include "core/catalog/catalog.h"
#include "core/features/retention/retention.h"
#include "core/features/retention/retention_hold.h"
#include "tests/sim/corruption.h"
#include "tests/sim/figures.h"
#include "tests/sim/ring_scene.h"

namespace ringlet::sim::combined {
namespace {

constexpr Duration kWatchEvery = millis(25), kPollEvery = millis(7), kQuietTime = millis(10);
constexpr Duration kPatience = seconds(60), kRetryAfter = millis(500);
constexpr Duration kPeersNoticeWithin = seconds(2), kAfterSkip = millis(300);
constexpr int64_t kSyncTime = 100'000;  // of an fsync, and until a power cut is noticed
constexpr int kTriesMax = 40;
// max_bytes is 1 MiB. An index may triple the rows, and the horizon may pass one whole write.
constexpr uint64_t kSizeLimitKeepsBytes = 200'000;

}  // namespace

Task<Status> select_on(Node& node, Select select, Records& records) {
  records.clear();
  for (std::optional<Bytes> page;;) {
    QueryOptions options{.consistency = select.level, .page_size = select.page_rows, .paging_state = page};
    for (const std::string& value : select.values) options.values.push_back({BoundValue::Kind::bytes, value});
    const RequestContext context{.clock = node.env().clock, .deadline = node.env().clock.now() + seconds(10)};
    ClientState client;
    if (node.catalog().schema()->access) client.identity = {kNodeItself};  // a hub has passwords
    CO_TRY(const QueryResult answer, co_await node.processor(ShardId{0}).query(select.text, options, client, context));
    if (select.warnings != nullptr)
      for (const std::string& warning : answer.warnings) *select.warnings += warning + "\n";
    const auto* rows = std::get_if<RowsResult>(&answer.body);
    if (rows == nullptr) break;
    ByteReader cells(rows->cells);
    for (uint32_t row = 0; row < rows->row_count; ++row) {
      auto& record = records.emplace_back();
      for (const ResultColumn& column : rows->metadata->columns)
        if (const auto bytes = cells.big<int32_t>(); bytes >= 0)
          record[column.name] = cells.bytes(static_cast<size_t>(bytes));
    }
    page = rows->paging_state;
    if (!page) break;
  }
  co_return Status{};
}

Scene::Scene(SimCluster& machines, uint64_t seed, ReadSettings read_settings)
    : cluster(machines), dice(seed), plan(seed), read_settings_(std::move(read_settings)), machines_(machines.size()) {}

// --- time ---------------------------------------------------------------------------------------------------------------

int64_t Scene::now() const { return cluster.world(0).clock.system_wall().raw; }

Task<void> Scene::sleep(Duration time) const {
  co_await Executor::current()->sleep_until(cluster.scheduler.now() + time);
}

// A backup waits long for a machine without power, so the power returns after a while.
Task<void> Scene::join_background() {
  for (const Instant end = cluster.scheduler.now() + kPeersNoticeWithin; background.running() > 0;) {
    if (cluster.scheduler.now() > end) machines_[below(machines_.size())].back_at = 0;
    co_await sleep(kPollEvery);
  }
}

Task<void> Scene::skip(Duration time) {
  co_await join_background();
  for (const Instant end = cluster.scheduler.now() + time; cluster.scheduler.now() < end;) {
    const int64_t before = now();
    if (cluster.scheduler.skip_idle_time(end, kQuietTime))
      skipped_ += now() - before;
    else
      co_await sleep(kPollEvery);
  }
  if (cluster.size() > 1) co_await sleep(kAfterSkip);
}

// --- machines -----------------------------------------------------------------------------------------------------------

void Scene::configure(size_t m) {
  MachineSettings settings = read_settings_(plan.settings_file());
  NodeDriver& driver = cluster.node(m);
  settings.options.join = driver.options().join;
  settings.options.members = driver.options().members;
  settings.options.info.advertised_name = driver.options().info.advertised_name;
  driver.options() = settings.options;
  driver.enable_services().telemetry = settings.has_telemetry;
  driver.enable_services().verify_every_seconds = settings.verify_every_seconds;
  cluster.set_shards(m, settings.shards);
  cluster.world(m).clock.vouch(settings.is_clock_trusted);
  const LogOptions& log = settings.options.log;
  machines_[m].log_period = log.mode == LogMode::periodic ? std::optional(log.period) : std::nullopt;
}

Task<void> Scene::start_machines() {
  for (size_t m = 0; m < cluster.size(); ++m) configure(m);
  if (cluster.size() > 1 && plan["names"] == "--members") {
    cluster.give_member_list();
    for (size_t m = cluster.size(); m-- > 0;) co_await cluster.power_on(m);
    co_return co_await settle(cluster, cluster.size());
  }
  if (cluster.size() > 1 && plan.has("names")) cluster.give_names();
  co_await cluster.found({});
  for (size_t m = 1; m < cluster.size(); ++m) co_await cluster.join(m);
  if (cluster.size() > 1) co_await settle(cluster, cluster.size());
}

Task<void> Scene::end_node(size_t m) {
  Machine& machine = machines_[m];
  const bool is_cut = cluster.world(m).disk.crashed();
  trace("node " + std::to_string(m) + (is_cut ? " has lost power" : " restarts"));
  add_figure(is_cut ? "combined: power cuts" : "combined: restarts");
  for (const auto& hook : before_node_ends) hook(cluster.node(m).node());
  const auto lose_unsynced = [&] {
    if (machine.log_period && is_cut)
      model.lose_unsynced(running_time() - (machine.log_period->nanos / 1000) - kSyncTime, now());
  };
  if (!is_cut) cluster.world(m).disk.clear_faults();
  may_have_lost_unsynced |= machine.log_period && is_cut;
  lose_unsynced();
  machine.back_at = now() + (chance(50) ? 0 : static_cast<int64_t>(dice.below(400)) * kSecond);
  if (is_cut)
    co_await cluster.crash(m);
  else
    co_await cluster.shut_down(m);
  lose_unsynced();
  machine.wants_restart = false;
}

Task<void> Scene::keep_watch(const TaskGroup& story) {
  while (story.running() > 0) {
    co_await sleep(kWatchEvery);
    follow_horizon();
    for (size_t m = 0; m < cluster.size(); ++m) {
      if (machines_[m].is_being_exchanged) continue;
      if (cluster.is_up(m) && (!has_power(m) || machines_[m].wants_restart)) co_await end_node(m);
      if (cluster.is_up(m) || machines_[m].back_at > now()) continue;
      if (plan["changes"].contains("options"))
        trace("the setting " + plan.redraw(Scope::setting, dice) + " is drawn again");
      if (cluster.size() > 1 && plan.has("names") && chance(50))
        cluster.move(m, "address " + std::to_string(cluster.scheduler.steps()));
      configure(m);
      cluster.world(m).disk.clear_faults();
      for (const auto& hook : before_node_starts) hook(m);
      co_await cluster.wake(m, dice.below(100));
    }
  }
}

Task<void> Scene::draw_trouble() {
  constexpr std::pair<const char*, DiskOp> kAims[] = {
      {"commitlog", DiskOp::write}, {"commitlog", DiskOp::sync},  {"sstables", DiskOp::write},
      {"sstables", DiskOp::sync},   {"sstables", DiskOp::remove}, {"uplinks", DiskOp::remove},
      {"uplinks", DiskOp::link},    {"snapshots", DiskOp::link},  {"backups", DiskOp::write},
      {"metadata", DiskOp::write},  {"metadata", DiskOp::sync}};
  const size_t m = below(cluster.size());
  if (!has_power(m)) co_return;
  if (chance(5)) {
    co_await join_background();
    machines_[m].wants_restart = true;
  } else if (plan["power cuts"] == "between operations" && chance(15)) {
    cluster.world(m).disk.crash();
  } else if (plan["power cuts"] == "within operations" && chance(25)) {
    const auto& [path, op] = kAims[below(std::size(kAims))];
    cluster.world(m).disk.plan({.op = op, .nth = 1 + dice.below(4), .path_contains = path});
  }
}

Task<void> Scene::heal() {
  co_await join_background();
  bool has_waited = false;
  for (size_t m = 0; m < cluster.size(); ++m) cluster.world(m).disk.clear_faults();
  for (size_t m = 0; m < cluster.size(); ++m)
    for (; !has_power(m) || machines_[m].wants_restart; has_waited = true) {
      machines_[m].back_at = 0;
      co_await sleep(kPollEvery);
    }
  if (has_waited && cluster.size() > 1) co_await sleep(kPeersNoticeWithin);
}

Task<void> Scene::exchange_node(size_t m, bool dies) {
  trace("node " + std::to_string(m) + (dies ? " dies and is replaced" : " leaves, and another joins"));
  machines_[m].is_being_exchanged = true;
  if (dies) {
    co_await cluster.crash(m);
    co_await cluster.replace(m);
  } else {
    co_await decommission(cluster, m, cluster.size() - 1);
    cluster.lose_disk(m);
    co_await cluster.wake(m, 0);
  }
  co_await settle(cluster, cluster.size());
  machines_[m].is_being_exchanged = false;
  add_figure("combined: nodes exchanged");
}

Task<void> Scene::corrupt_metadata(size_t m) {
  trace("node " + std::to_string(m) + " has corrupt metadata");
  machines_[m].is_being_exchanged = true;
  co_await cluster.shut_down(m);
  Dice faults(dice.next());
  (plan["corrupt metadata"] == "truncated" ? truncate_metadata : flip_metadata_bit)(cluster.world(m).disk, faults);
  co_await cluster.wake_corrupt(m);
  co_await settle(cluster, cluster.size());
  machines_[m].is_being_exchanged = false;
  add_figure("combined: corrupt metadata");
}

TableRef Scene::table(const std::string& name) {
  for (size_t m = 0; m < cluster.size(); ++m) {
    if (!cluster.is_up(m)) continue;
    SchemaRef schema = cluster.node(m).node().catalog().schema();
    if (!newest_schema_ || schema->version > newest_schema_->version) newest_schema_ = std::move(schema);
  }
  return newest_schema_ ? newest_schema_->table("k", name) : nullptr;
}

Task<size_t> Scene::pick() {
  for (const Instant end = cluster.scheduler.now() + kPatience; cluster.scheduler.now() < end;) {
    std::ignore = table("t");
    std::vector<size_t> current;
    size_t running = 0;
    for (size_t m = 0; m < cluster.size(); ++m) {
      if (!has_power(m)) continue;
      ++running;
      // A node that has just started may still be applying what its catalog has; `ringlet serve` admits no client until then.
      Shards& shards = cluster.node(m).node().shards();
      const Shard& last = shards[ShardId{static_cast<uint16_t>(shards.count() - 1)}];
      if (last.schema->version == newest_schema_->version) current.push_back(m);
    }
    if (running > cluster.size() / 2 && !current.empty()) co_return current[below(current.size())];
    if (has_failed()) break;
    machines_[below(cluster.size())].back_at = 0;
    co_await sleep(kWatchEvery);
  }
  violate("a node with the newest schema runs", "none after a minute");
  co_return 0;
}

// --- requests -----------------------------------------------------------------------------------------------------------

Task<Status> Scene::ask(Work work) {
  const size_t m = co_await pick();
  Status answer = co_await cluster.ask(m, std::move(work));
  std::ignore = table("t");
  co_return answer;
}

Task<void> Scene::insist(std::string what, Work work) {
  for (int tries = 1; !has_failed(); ++tries) {
    const Status done = co_await ask(work);
    if (done) co_return;
    trace(what + " failed: " + done.error().detail);
    // A node that is healing counts toward no quorum, and needs its peers, so their power returns.
    for (size_t m = 0; tries == kTriesMax / 2 && m < cluster.size(); ++m) {
      if (!has_power(m) || co_await cluster.ask(m, check_healed)) continue;
      for (Machine& machine : machines_) machine.back_at = 0;
      for (const Instant end = cluster.scheduler.now() + kPatience; cluster.scheduler.now() < end;) {
        co_await sleep(kRetryAfter);
        if (has_power(m) && co_await cluster.ask(m, check_healed)) break;
      }
    }
    if (tries == kTriesMax) violate("a valid request succeeds", what + ": " + done.error().detail);
    co_await sleep(kRetryAfter);
  }
}

Task<void> Scene::execute(std::string statement) {
  co_await join_background();
  trace(statement);
  std::ignore = co_await select({std::move(statement)});
}

Task<Records> Scene::select(Select select) {
  Records records;
  co_await insist(select.text, [&](Node& node) { return select_on(node, select, records); });
  co_return records;
}

Task<Rows> Scene::read(Select select, const Model& columns_of) {
  co_return rows_in(co_await this->select(std::move(select)), columns_of);
}

Rows Scene::rows_in(const Records& records, const Model& columns_of) {
  Rows rows;
  for (const auto& record : records) {
    const auto time = record.find("time");
    const RowKey key{record.at(this->key()), time == record.end() ? kStaticRow : integer_of(time->second)};
    if (time != record.end() && !rows.try_emplace(key).second)
      violate("a read returns each row once", columns_of.describe(key, "the row", nullptr));
    for (const auto& [name, value] : record) {
      if (name == this->key() || name == "time" || name == "nanos") continue;
      const auto column = columns_of.columns.find(name);
      const bool is_static = column != columns_of.columns.end() && column->second.is_static;
      rows[{key.series, is_static ? kStaticRow : key.time_ms}][name] = value;
    }
  }
  return rows;
}

Reading Scene::reading_since(int64_t began) {
  follow_horizon();
  if (const TableRef source = table("t"); source && horizons_.contains(source->id))
    model.retire(horizons_[source->id], {began, now()}, is_cut_by_size_);
  return {.time = {began, now()}, .may_miss_deletions = purges_early && (cluster.size() > 1 || has_merged)};
}

// --- retention ----------------------------------------------------------------------------------------------------------

Limits Scene::planned_limits() const {
  return {plan.number("retention", "max_age"), plan["retention"].contains("max_bytes")};
}

void Scene::note_options() {
  const Limits planned = planned_limits();
  if (planned.max_age_seconds != 0 && (limits.max_age_seconds == 0 || planned.max_age_seconds < limits.max_age_seconds))
    limits.max_age_seconds = planned.max_age_seconds;
  limits.has_max_bytes |= planned.has_max_bytes;
  const std::string& mode = plan["tombstone_gc"];
  const bool has_short_grace = plan.has("gc_grace_seconds") && plan.number("gc_grace_seconds") < 86400;
  const bool uses_grace = cluster.size() == 1 ? !mode.contains("disabled") : mode.contains("timeout");
  purges_early |= mode.contains("immediate") || (has_short_grace && uses_grace);
}

void Scene::settle_limits() {
  follow_horizon();
  limits = planned_limits();
}

void Scene::take_horizon_back(int64_t to) {
  limits = planned_limits();
  horizons_[table("t")->id] = to;
  undone_horizon_ = horizon_of("t");
}

int64_t Scene::horizon_of(const std::string& table_name) {
  int64_t horizon = INT64_MIN;
  const TableRef found = table(table_name);
  for (size_t m = 0; found && m < cluster.size(); ++m)
    if (cluster.is_up(m))
      horizon = std::max(horizon, cluster.node(m).node().service<Retention>().holds().horizon(found->id).raw);
  return horizon;
}

// The horizon is the one figure that the model takes from the product, so the table's limits must justify each rise.
void Scene::follow_horizon(const std::string& series) {
  const Interval time{std::exchange(watched_at_, now()), now()};
  const int64_t horizon = horizon_of("t");
  const TableRef source = table("t");
  if (!source) return;
  const bool has_risen = horizon > 0 && horizon > horizons_[source->id];
  const bool is_by_size = has_risen && limits.has_max_bytes && model.bytes_since(horizon) >= kSizeLimitKeepsBytes;
  const bool is_justified =
      is_by_size || (limits.max_age_seconds != 0 && horizon <= now() - (limits.max_age_seconds * kSecond));
  if (has_risen && (is_justified || horizon > undone_horizon_)) {
    horizons_[source->id] = horizon;
    highest_horizon = std::max(highest_horizon, horizon);
    is_cut_by_size_ = is_by_size;
    trace("the horizon rises to " + shown_time(horizon));
    if (!is_justified) violate("only the table's limits raise its horizon", shown_time(horizon));
    model.retire(horizon, time, is_cut_by_size_);
  } else if (!series.empty() && horizons_.contains(source->id)) {
    model.retire(horizons_[source->id], time, is_cut_by_size_, series);
  }
}

// --- the record ---------------------------------------------------------------------------------------------------------

void Scene::trace(const std::string& event) {
  constexpr size_t kShownBytesMax = 400;
  cluster.network.timeline().add("STORY " + shown_time(now()) + " " + event.substr(0, kShownBytesMax));
}

void Scene::violate(const std::string& rule, const std::string& example) {
  if (has_failed()) return;
  violation = "broken rule: " + rule + "\n  at " + shown_time(now()) + ": " + example;
  trace(violation);
}

}  // namespace ringlet::sim::combined
