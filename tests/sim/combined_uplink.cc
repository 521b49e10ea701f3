// The uplink of the combined simulation. Its target is a node of its own, which an audit reads once nothing waits.
// If that node is a hub, the ring joins it with a token and sends column blocks under a site's login and limits.
//
// The newest acknowledged write to a cell must be at the target if the table still holds it, unless it has waited for longer than
// --keep-days. Otherwise it must be there or be counted.
#include <algorithm>

#include "core/catalog/catalog_retry.h"
#include "core/env/read_file.h"
#include "core/features/fleet/sites/hub.h"
#include "core/features/fleet/sites/hub_client.h"
#include "core/features/fleet/updates/firmware_files.h"
#include "core/features/fleet/updates/installer.h"
#include "core/features/fleet/updates/rollouts.h"
#include "core/features/fleet/updates/signing_keys.h"
#include "core/features/uplink/uplinks.h"
#include "net/admin/setup/setup_service.h"
#include "tests/sim/combined_features.h"
#include "tests/sim/figures.h"
#include "tests/sim/hub_link.h"
#include "tests/sim/update_signer.h"
#include "tests/sim/uplink_target.h"

namespace ringlet::sim::combined {
namespace {

constexpr int kDrainStepsMax = 150;

class UplinkFeature final : public Feature {
 public:
  explicit UplinkFeature(Scene& scene)
      : scene_(scene),
        plan_(scene.plan),
        cloud_(scene.dice.below(UINT32_MAX), scene.cluster.scheduler, scene.cluster.network),
        first_round_(plan_["uplink"].contains("later") ? 1 + static_cast<int>(scene.below(kRounds / 2)) : 0) {}

  Task<void> prepare() override {
    if (is_hub()) cloud_.site.node.enable_services();
    co_await cloud_.site.start();
    const HubDoor door{[this] { return reach_hub(); }, cloud_.site.clients};
    for (size_t m = 0; m < scene_.cluster.size(); ++m)
      scene_.cluster.node(m).enable_services().dial_uplink =
          is_hub() ? hub_dialer(door) : cloud_.dialer(static_cast<int>(m));
    if (is_hub() && plan_.has("hub offers a setup")) prepare_setup();
    if (!is_hub() || !plan_.has("hub offers an update")) co_return;
    hub_updates::Signer signer(1);
    update_ = signer.update(2);
    for (size_t m = 0; m < scene_.cluster.size(); ++m)
      scene_.cluster.node(m).enable_services().update_key = signer.public_key();
  }
  Task<void> finish() override { return cloud_.site.stop(); }

  Task<void> step(int round) override {
    if (round < first_round_) co_return;
    if (round == first_round_) co_await add();
    if (!setup_.empty() && round == first_round_ + kRounds / 4) co_await roll_out_setup();
    if (!update_.empty() && round == first_round_ + kRounds / 3) co_await roll_out_update();
    if (plan_["uplink tables"].contains("roll-up") && tables_.size() == 1 && scene_.needs_change_log)
      co_await add_rollup();
    if (scene_.chance(20)) co_await add_columns_at_target();
    if (!scene_.chance(is_troubled_ ? 15 : 30)) co_return;
    set_trouble(!is_troubled_);
  }

  Task<void> audit(bool is_last) override {
    if (tables_.empty() || (is_troubled_ && !is_last)) co_return;
    set_trouble(false);
    const UplinkReport report = co_await drain();
    drained_at_.push_back(scene_.now());
    co_await scene_.sleep(seconds(2));  // a value that expired while it waited lives for a second there
    const int64_t began = scene_.now();
    const Rows there = co_await read_target("SELECT * FROM k.t");
    judge(there, {.time = {began, scene_.now()}, .is_forwarded = true}, report.losses.rows + report.refused_rows);
    if (tables_.size() > 1) co_await check_rollup();
  }

 private:
  // --- the hub ----------------------------------------------------------------------------------------------------------

  // A hub adds columns by itself, so the plans about missing columns keep their ordinary target.
  bool is_hub() const { return plan_.has("uplink to a hub") && plan_["uplink create-table"] == "yes"; }

  // A hub rejects rows only by its real limits, so a full target is an outage here.
  Node* reach_hub() {
    const Weather& weather = cloud_.weather;
    const bool is_cut = weather.is_down || weather.rejection || scene_.chance(weather.cut_percent / 2);
    return is_cut || !cloud_.site.up ? nullptr : &cloud_.site.node.node();
  }

  Task<void> on_target(Work work) {
    Executor& caller = *Executor::current();
    co_await cloud_.site.world.shards.front()->hop();
    const Status done = co_await work(cloud_.site.node.node());
    co_await caller.hop();
    if (!done) scene_.violate("the target answers its operator", done.error().detail);
  }

  Task<void> join_hub() {
    if (const int64_t limit = plan_.number("uplink to a hub")) limits_.bytes_per_day = static_cast<uint64_t>(limit);
    std::string token;
    co_await on_target([&](Node& node) -> Task<Status> {
      CO_TRY_STATUS(co_await propose_with_retry(node.catalog(), [](const Schema& schema) {
        return CatalogCommand{schema.version, {PutRole{{RoleId{1}, "admin", true, true}}}};
      }));
      const fleet::Invitation invitation{.token = {"north", "", {{"hub"}}, {"k"}, {}}, .limits = limits_};
      CO_TRY(token, co_await node.service<fleet::Hub>().invite(invitation));
      co_return Status{};
    });
    co_await scene_.insist("hub join", [&](Node& node) { return node.service<fleet::HubClient>().join_hub({token}); });
    const Uplinks::Edit edit = [this](UplinkSettings& settings) {
      apply_plan(settings);
      return Status{};
    };
    co_await scene_.insist("uplink set", [&](Node& node) { return node.service<Uplinks>().change(name_, edit); });
    add_figure("combined: hubs joined");
  }

  Task<void> raise_daily_limit() {
    add_figure("combined: daily limits raised");
    limits_.bytes_per_day = limits_.bytes_per_day.value_or(0) + 200'000;
    return on_target([this](Node& node) { return node.service<fleet::Hub>().set_limits("north", limits_); });
  }

  Task<void> offer_to_all(const Bytes& file) {
    return on_target([&file](Node& node) -> Task<Status> {
      CO_TRY(const std::string id, co_await node.service<Rollouts>().store("", 0, file));
      co_return co_await node.service<Rollouts>().offer(id, [](Rollout& rollout) { rollout.share = 100; });
    });
  }

  void prepare_setup() {
    SeededRngSource rng(1);
    const std::string key = make_signing_key(rng).value();
    const std::string offline = make_signing_key(rng).value(), line = public_key_line(key).value();
    const Endorsement endorsement = endorse_key(line, 1, {"*"}, offline).value();
    setup_ = sign_setup("[hub]\naddresses = ['moved']\n[values]\n", 1, {"*"}, key, true, endorsement).value();
    for (size_t m = 0; m < scene_.cluster.size(); ++m) {
      ServiceOptions& options = scene_.cluster.node(m).enable_services();
      options.hub_setup_key = public_key_pem(line).value();
      options.hub_offline_key = public_key_pem(public_key_line(offline).value()).value();
    }
  }

  // The uplink changes its address amid its backlog, unless the weather prevents that.
  Task<void> roll_out_setup() {
    co_await offer_to_all(setup_);
    bool has_moved = false;
    for (int step = 0; step < 6 && !has_moved; ++step) {
      std::ignore = co_await scene_.ask([&has_moved](Node& node) {
        if (node.find_service<setup::Applier>() == nullptr) http::add_setup(node, {});
        auto& client = node.service<fleet::HubClient>();
        has_moved = client.status().hosts == std::vector<UplinkHost>{{"moved"}};
        return client.report_now();
      });
      co_await scene_.sleep(seconds(1));
    }
    if (has_moved) add_figure("combined: setups from a hub");
  }

  // It meets the backlog, the weather and the planned power cuts of its round, which may also prevent it.
  Task<void> roll_out_update() {
    constexpr int kUpdateStepsMax = 20;
    co_await scene_.join_background();
    co_await offer_to_all(update_);
    co_await scene_.insist("rollout allow", [](Node& node) { return allow_hub_updates(node.catalog(), true); });
    for (int step = 0; step < kUpdateStepsMax && updated_.size() < scene_.cluster.size(); ++step) {
      for (size_t m = 0; m < scene_.cluster.size(); ++m) std::ignore = act_as_firmware(m);  // it may have no power
      co_await scene_.sleep(seconds(2));
      std::ignore = co_await scene_.ask([](Node& node) { return node.service<fleet::HubClient>().report_now(); });
    }
    co_await scene_.heal();
    co_await scene_.insist("forbid updates", [](Node& node) { return allow_hub_updates(node.catalog(), false); });
    co_await scene_.sleep(seconds(16));  // until the update's lock no longer prevents a restore
  }

  Status act_as_firmware(size_t m) {
    SimDisk& disk = scene_.cluster.world(m).disk;
    TRY(const bool is_ordered, disk.exists(kFirmwareOrder));
    if (is_ordered && !updated_.contains(m)) {
      TRY(const Bytes file, read_file_now(disk, kFirmwareUpdate));
      if (file != update_) return disk.remove(kFirmwareOrder);  // a power cut has torn it
      updated_.insert(m);
      scene_.restart(m);
      add_figure("combined: updates installed");
    }
    if (is_ordered) TRY_STATUS(disk.remove(kFirmwareOrder));
    const std::string status = R"({"board": "box", "kept": true, "spare": "none", "doing": "", "built_s": )" +
                               std::to_string(1 + updated_.count(m)) + "}";
    if (read_file_now(disk, kFirmwareStatus).value_or("") == status) return {};
    TRY_STATUS(disk.make_directory("firmware"));
    std::ignore = disk.remove(kFirmwareStatus);
    TRY(const auto file, disk.open(kFirmwareStatus, OpenMode::create));
    TRY_STATUS(file->write_now(0, status));
    TRY_STATUS(file->sync_now());
    TRY_STATUS(disk.sync_directory("firmware"));
    return disk.sync_directory("");
  }

  // --- the operator -----------------------------------------------------------------------------------------------------

  void set_trouble(bool is_troubled) {
    const std::string& kind = plan_["target"];
    is_troubled_ = is_troubled && kind != "steady";
    cloud_.weather = {};
    cloud_.weather.denies_alter = plan_["uplink create-table"] == "without permission";
    scene_.trace(is_troubled_ ? "the target has " + kind : "the target is fine");
    if (!is_troubled_) return;
    if (kind == "lossy link")
      cloud_.weather.cut_percent = cloud_.weather.deaf_percent = cloud_.weather.twice_percent = 10;
    if (kind == "full at times") cloud_.weather.rejection = SimTarget::full_disk();
    cloud_.weather.is_down = kind == "outages";
  }

  Task<void> create_tables() {
    set_trouble(false);
    co_await scene_.insist("uplink check", [this](Node& node) -> Task<Status> {
      CO_TRY(const auto checks, co_await node.service<Uplinks>().check(name_, true));
      for (const Uplinks::TableCheck& check : checks)
        if (check.finding == Uplinks::TableCheck::Finding::missing ||
            check.finding == Uplinks::TableCheck::Finding::unreachable)
          co_return fail(Errc::unavailable, check.detail);
      co_return Status{};
    });
  }

  Task<void> copy() {
    return scene_.insist("uplink copy", [this](Node& node) { return node.service<Uplinks>().copy(name_); });
  }

  bool has_wildcard() const {
    return is_hub() || (plan_.has("uplink wildcard") && plan_["uplink create-table"] == "yes");
  }

  Task<void> raise_budget() {
    return scene_.insist("uplink set", [this](Node& node) {
      return node.service<Uplinks>().change(name_, [](UplinkSettings& settings) {
        settings.bytes_per_month *= 2;
        return Status{};
      });
    });
  }

  void apply_plan(UplinkSettings& settings) const {
    if (plan_.has("uplink keep-bytes")) settings.keep_bytes = static_cast<uint64_t>(plan_.number("uplink keep-bytes"));
    if (plan_.has("uplink keep seconds")) settings.keep_seconds = plan_.number("uplink keep seconds");
    settings.bytes_per_second = static_cast<uint64_t>(plan_.number("uplink rate"));
    settings.is_append_only = plan_.has("uplink append-only");
    settings.every_seconds = static_cast<uint64_t>(plan_.number("uplink every seconds"));
    settings.gather_seconds = static_cast<uint64_t>(plan_.number("uplink gather seconds"));
    settings.bytes_per_month = static_cast<uint64_t>(plan_.number("uplink monthly bytes"));
  }

  Task<void> add_plain() {
    UplinkSettings settings{.name = name_, .to = {{"target", 9042}}, .tables = {{"k", "t", {"k", "t", {}}}}};
    apply_plan(settings);
    settings.adds_columns = plan_.has("uplink create-table");
    if (plan_.has("uplink site")) settings.site = plan_["uplink site"];
    if (has_wildcard()) settings.tables = {{"k", "*", {"k", "*", {}}}};
    scene_.trace("uplink add");
    co_await scene_.insist("uplink add", [&settings](Node& node) -> Task<Status> {
      CO_TRY_STATUS(co_await node.service<Uplinks>().add(settings));
      co_return Status{};
    });
  }

  Task<void> add() {
    co_await (is_hub() ? join_hub() : add_plain());
    added_at_ = scene_.now();
    tables_ = {"t"};
    if (is_hub()) co_return;  // joining does the rest
    co_await create_tables();
    if (first_round_ > 0) co_await copy();
  }

  Task<void> add_rollup() {
    const std::string name = rollup_table(plan_);
    tables_.push_back(name);
    if (has_wildcard()) co_return;
    const Uplinks::Edit edit = [&name](UplinkSettings& settings) {
      if (settings.tables.size() == 1) settings.tables.push_back({"k", name, {"k", name, {}}});
      return Status{};
    };
    scene_.trace("the uplink takes " + name);
    co_await scene_.insist("uplink set", [&](Node& node) { return node.service<Uplinks>().change(name_, edit); });
    co_await create_tables();
    co_await copy();
  }

  Task<void> add_columns_at_target() {
    if (plan_["uplink create-table"] == "yes") co_return;
    for (const std::string& name : tables_) {
      const TableRef table = scene_.table(name);
      if (!table) continue;
      for (const auto* columns : {&table->statics, &table->regulars})
        for (const Column& column : *columns)
          co_await cloud_.site.run("ALTER TABLE k." + name + " ADD IF NOT EXISTS " + column.name + " " +
                                   to_cql(*column.type) + (columns == &table->statics ? " STATIC" : ""));
    }
  }

  Task<UplinkReport> drain() {
    Uplinks::Line line;
    const auto ask = [&](Node& node) -> Task<Status> {
      CO_TRY(auto lines, co_await node.service<Uplinks>().ring_report());
      std::erase_if(lines, [this](const Uplinks::Line& one) { return one.settings->name != name_; });
      if (lines.empty() ||
          !std::ranges::all_of(lines.front().nodes, [](const auto& one) { return one.report.has_value(); }))
        co_return fail(Errc::unavailable, "a node does not report the uplink");
      line = lines.front();
      co_return Status{};
    };
    for (int step = 0; step < kDrainStepsMax && !scene_.has_failed(); ++step) {
      co_await add_columns_at_target();
      co_await scene_.insist("uplink", ask);
      if (scene_.has_failed() || std::string_view(line.state()) == "up to date") co_return line.report;
      if (line.report.is_over_budget) co_await raise_budget();
      if (line.report.trouble.contains("bytes a day")) co_await raise_daily_limit();
      if (step % 2 == 1) co_await scene_.skip(seconds(15));
      co_await scene_.sleep(millis(700));
    }
    scene_.violate("an uplink catches up",
                   std::to_string(line.report.waiting_rows) + " rows wait " + line.report.trouble);
    co_return line.report;
  }

  // --- checks -----------------------------------------------------------------------------------------------------------

  Task<Rows> read_target(std::string query) {
    Records records;
    co_await on_target([&](Node& node) { return select_on(node, {query}, records); });
    for (auto& record : records) record.erase("site");
    co_return scene_.rows_in(records, scene_.model);
  }

  bool limits_days() const { return plan_.has("uplink keep seconds") && !plan_.has("uplink append-only"); }

  bool has_waited_too_long(const Write& write) const {
    const int64_t since = std::max(write.is_import ? write.time.to : write.time.from, added_at_);
    return limits_days() &&
           *std::ranges::lower_bound(drained_at_, since) - since >= plan_.number("uplink keep seconds") * kSecond;
  }

  // The table holds a tombstone until it may be purged, or the horizon passes it.
  bool is_held(const History& history, const Version& version, const Reading& reading) const {
    const Write& write = scene_.model.write_of(version);
    const auto later = std::ranges::subrange(&version, history.data() + history.size());
    if (std::ranges::any_of(later, [](const Version& one) { return one.is_local || one.is_retired(); })) return false;
    const bool is_tombstone = !version.value || write.expiry().from <= reading.time.to;
    return !is_tombstone || (!scene_.purges_early && write.time.from >= scene_.highest_horizon);
  }

  // Overwriting a collection deletes its old elements. If that tombstone is purged before it is sent, the target merges both values, and
  // the row must be counted like any other missed deletion.
  bool is_merged(const std::string& column, const History& history, const std::string* value) const {
    const auto known = scene_.model.columns.find(column);
    if (!scene_.purges_early || value == nullptr || history.size() < 2 || known == scene_.model.columns.end())
      return false;
    const auto is_shorter = [value](const Version& one) { return one.value && one.value->size() < value->size(); };
    return known->second.type->kind == ColumnType::Kind::collection &&
           std::ranges::count(history, *value, &Version::value) == 0 && std::ranges::any_of(history, is_shorter);
  }

  Rows without_merged(Rows rows) const {
    for (const auto& [key, row] : scene_.model.rows())
      for (const auto& [name, history] : row)
        if (is_merged(name, history, value_in(rows, key, name))) rows[key].erase(name);
    return rows;
  }

  void judge(const Rows& there, const Reading& reading, uint64_t counted) {
    const Model& model = scene_.model;
    std::ignore = scene_.reading_since(reading.time.from);
    if (const std::string invented = model.first_invented(without_merged(there)); !invented.empty())
      scene_.violate("the target has only what was written", invented);
    std::set<RowKey> missing;  // a deletion counts as one row, however many it covers
    std::string example;
    for (const auto& [key, row] : model.rows())
      for (const auto& [name, history] : row) {
        const std::string* const value = value_in(there, key, name);
        if (!model.columns.contains(name) || model.allows(history, value, reading)) continue;
        const auto is_owed = [&](const Version& one) { return !one.is_local && model.write_of(one).is_sure(); };
        const auto owed = std::ranges::find_if(history.rbegin(), history.rend(), is_owed);
        if (owed == history.rend()) continue;
        const Write& write = model.write_of(*owed);
        const bool holds = is_held(history, *owed, reading) && !is_merged(name, history, value),
                   is_older = write.time.from < added_at_;
        if (write.time.from < model.columns.at(name).added_at || (is_older && (first_round_ == 0 || !holds))) continue;
        if (example.empty()) example = model.describe(key, name, value);
        if (holds && !has_waited_too_long(write))
          scene_.violate("the target has every row that the table still holds", model.describe(key, name, value));
        if (key.time_ms != kStaticRow)
          missing.insert(owed->value ? key : RowKey{"", static_cast<int64_t>(owed->write)});
      }
    if (counted < std::max<size_t>(missing.size(), example.empty() ? 0 : 1))
      scene_.violate("a row that is missing at the target is counted",
                     std::to_string(missing.size()) + " missing, " + std::to_string(counted) + " counted; " + example);
    add_figure("combined: rows at the target", there.size());
    add_figure("combined: rows missing at the target, and counted", missing.size());
  }

  // A periodic log can lose the last version of a window after the target has got it.
  Task<std::set<RowKey>> windows_lost_after_sending() {
    std::set<RowKey> newer;
    if (!scene_.may_have_lost_unsynced) co_return newer;
    const std::string query =
        "SELECT " + scene_.key() + ", time, writetime(samples) AS written FROM k." + tables_.back();
    const Rows here = co_await scene_.read({query}, scene_.model), there = co_await read_target(query);
    for (const auto& [key, cells] : here) {
      const std::string *const own = value_in(here, key, "written"), *const sent = value_in(there, key, "written");
      if (own != nullptr && sent != nullptr && integer_of(*sent) > integer_of(*own)) newer.insert(key);
    }
    co_return newer;
  }

  // The roll-up's table holds all of its windows. It may write one again at any time, so a difference must persist.
  Task<void> check_rollup() {
    if (limits_days()) co_return;
    std::string difference;
    for (int tries = 0; tries < 3; ++tries) {
      const Rows here = co_await scene_.read({"SELECT * FROM k." + tables_.back()}, scene_.model);
      std::ignore = co_await drain();
      const Rows there = co_await read_target("SELECT * FROM k." + tables_.back());
      const std::set<RowKey> newer_there = co_await windows_lost_after_sending();
      difference.clear();
      for (const auto& [key, cells] : here)
        for (const auto& [name, value] : cells)
          if (const std::string* const arrived = value_in(there, key, name);
              arrived == nullptr || (*arrived != value && !newer_there.contains(key)))
            difference = name + " of " + key.series + " at " + shown_time(std::max<int64_t>(key.time_ms, 0) * 1000);
      if (difference.empty()) co_return;
    }
    scene_.violate("the target has every window of the roll-up", difference);
  }

  Scene& scene_;
  const Plan& plan_;
  const std::string name_ = is_hub() ? fleet::kHubUplink : "cloud";
  SimTarget cloud_;
  fleet::SiteLimits limits_;
  Bytes setup_, update_;
  std::set<size_t> updated_;  // machines
  const int first_round_;
  std::vector<std::string> tables_;
  int64_t added_at_ = 0;
  std::vector<int64_t> drained_at_;
  bool is_troubled_ = false;
};

}  // namespace

FeatureRef uplink_feature(Scene& scene, Writers& /*writers*/) {
  return scene.plan.has("uplink") ? std::make_unique<UplinkFeature>(scene) : nullptr;
}

}  // namespace ringlet::sim::combined
