// Sensors behind a broker, in a keyspace of their own. They publish whether or not a node is connected, links are cut, and an overlapping
// rule comes and goes. Every reading must become one row, and the broker's session must never count as lost.
// The rules may be bound to the source, store its name, or be shared subscriptions.
// One sensor has an old retained message without a time, which no replay may store again.
// In the end the broker is cut off for a while. Answers must warn while they lack its queue, and an excursion in it must be reported.
#include <functional>
#include <string>

#include "core/catalog/catalog_retry.h"
#include "core/features/ingest/service/mqtt_ingest.h"
#include "core/features/ingest/service/mqtt_sources.h"
#include "tests/sim/alert_scene.h"
#include "tests/sim/combined_features.h"
#include "tests/sim/figures.h"
#include "tests/sim/sim_broker.h"

namespace ringlet::sim::combined {
namespace {

class SourceFeature final : public Feature {
 public:
  SourceFeature(Scene& scene, uint64_t seed) : scene_(scene), broker_(seed), dice_(seed) {}

  Task<void> prepare() override {
    broker_.newest_version = scene_.plan["broker"] == "MQTT 5" ? 5 : 4;
    broker_.window = broker_.newest_version == 5 ? 1024 : 20;
    broker_.serve(scene_.cluster);
    scene_.before_node_ends.emplace_back(
        [this](Node& /*node*/) { has_ended_in_doubt_ |= scene_.now() <= doubt_until_; });
    co_return;
  }

  Task<void> step(int round) override {
    if (round % 8 == 0) co_await scene_.join_background();
    if (round == 0) {
      co_await scene_.insist("mqtt source add", add_source);
      co_await scene_.insist("mqtt add", [this](Node& node) { return add_rule(node, "broker/{sensor}/a"); });
      co_await wait_until("a source subscribes", [this] { return broker_.filters().contains(shared("broker/+/a")); });
      broker_.publish("broker/stale/a", "-7", true);
      co_await drain();
      stale_rows_ = co_await rows_of_stale_message();  // a live message is repeated if its acknowledgement is lost
      broker_.publish("broker/stale/a", "-8");
    }
    if (round == 8) co_await scene_.insist("mqtt add", [this](Node& node) { return add_rule(node, kOverlapping); });
    if (round == 16) {
      doubt_until_ = INT64_MAX;
      co_await scene_.insist("mqtt remove", [this](Node& node) { return remove_rule(node); });
      doubt_until_ = scene_.now() + kLastPingMicros;
    }
    publish(scene_.below(30));
    co_await scene_.sleep(millis(static_cast<int64_t>(scene_.below(10))));
    if (scene_.chance(20)) broker_.cut_connections();
  }

  Task<void> audit(bool is_last) override {
    co_await drain();
    const size_t rows = (co_await scene_.select({"SELECT value FROM broker.t WHERE value > 0 ALLOW FILTERING"})).size();
    if (co_await rows_of_stale_message() > stale_rows_ && !scene_.may_have_lost_unsynced)
      scene_.violate("a retained message is stored once", "a replay became a new reading");
    if (rows > sent_ || (rows < sent_ && !scene_.may_have_lost_unsynced))
      scene_.violate("each message of a broker is one row",
                     std::to_string(rows) + " rows for " + std::to_string(sent_) + " messages");
    co_await scene_.insist("a session that the broker kept is not reported as lost",
                           [this](Node& node) { return check_session(node); });
    if (is_last) add_figure("combined: rows from a broker", rows);
  }

  Task<void> after_exchange(bool /*has_lost_parts*/) override {
    publish(3);
    co_await drain();
  }

  Task<void> epilogue() override {
    co_await watch_door();
    co_await expect_recovery();
    for (size_t m = 0; m < scene_.cluster.size(); ++m) broker_.unreachable_from.insert(m);
    if (dice_.below(2) == 0) broker_.hang_connections();
    broker_.cut_connections();
    co_await scene_.sleep(millis(2));
    const int64_t opened_ms = publish_door(kDoorOpen);
    co_await scene_.skip(seconds(20));
    for (uint64_t count = 1 + dice_.below(40); count > 0; --count) {
      publish_door(0);
      co_await scene_.sleep(millis(2));
    }
    if (dice_.below(2) == 0) scene_.restart(static_cast<size_t>(dice_.below(scene_.cluster.size())));
    co_await scene_.heal();
    co_await scene_.skip(seconds(65));  // by then a silent source is overdue
    co_await scene_.sleep(seconds(2));  // a skip makes the nodes' timers late
    co_await is_door_settled();
    broker_.window = 1 + static_cast<size_t>(dice_.below(20));
    broker_.unreachable_from.clear();
    co_await expect_recovery();
    co_await wait_until("an excursion that waited at a broker is reported", [&] {
      return std::ranges::any_of(receiver_.changes, [&](const ReceivedChange& change) {
        return change.rule == "door" && change.state == "firing" && change.series.contains("door") &&
               change.time_ms >= opened_ms;
      });
    });
    add_figure("combined: outages of a broker");
  }

 private:
  static constexpr const char* kOverlapping = "broker/other/{sensor}";
  static constexpr int kDoorOpen = 100;
  static constexpr int64_t kLastPingMicros = 1'000'000;

  int64_t publish_door(int value) {
    const int64_t time_ms = scene_.now() / 1000;
    broker_.publish("broker/door/a",
                    R"({"value": )" + std::to_string(value) + R"(, "time": )" + std::to_string(time_ms) + "}");
    ++door_readings_;
    return time_ms;
  }

  // A node takes its sender of alerts at its start.
  Task<void> watch_door() {
    receiver_.connect(scene_.cluster);
    for (size_t m = 0; m < scene_.cluster.size(); ++m) {
      scene_.restart(m);
      co_await scene_.heal();
    }
    co_await scene_.insist("a session that the broker kept is not reported as lost",
                           [this](Node& node) { return check_session(node); });
    co_await scene_.insist("a loss is dismissed", [](Node& node) -> Task<Status> {
      if (node.service<ingest::MqttSources>().lost_sessions().empty()) co_return Status{};
      co_return co_await remove_reminders(node.catalog(), ingest::kSessionLost);
    });
    const alerts::Rule door{.name = "door",
                            .to = {"ops"},
                            .keyspace = "broker",
                            .table = "t",
                            .column = "value",
                            .limit = kDoorOpen - 1,
                            .for_ms = dice_.below(2) == 0 ? 0 : 10'000,
                            .every_ms = 2000,
                            .late_ms = 30'000};
    co_await scene_.insist("a door is watched", [&](Node& node) -> Task<Status> {
      auto& service = node.service<alerts::Alerts>();
      CO_TRY_STATUS(co_await service.add_destination({.name = "ops", .url = "http://localhost/"}, true));
      co_return co_await service.add_rule(door, true);
    });
    co_await scene_.skip(seconds(10));
  }

  // Whether no node warns. All readings of the door are older than a source may be silent, so an answer without a warning has them.
  Task<bool> is_door_settled() {
    bool is_settled = true;
    for (size_t m = 0; m < scene_.cluster.size(); ++m) {
      std::string warnings;
      Records rows;
      const Select select{.text = "SELECT value FROM broker.t WHERE sensor = 'door' ALLOW FILTERING",
                          .warnings = &warnings};
      const Status read = co_await scene_.cluster.ask(m, [&](Node& node) { return select_on(node, select, rows); });
      if (!read || warnings.contains("may be incomplete"))
        is_settled = false;
      else if (rows.size() != door_readings_)
        scene_.violate("an answer that lacks a broker's queue has a warning",
                       "node " + std::to_string(m) + " has " + std::to_string(rows.size()) + " of " +
                           std::to_string(door_readings_) + " rows");
    }
    co_return is_settled;
  }

  Task<void> expect_recovery() {
    constexpr int kLooksMax = 200;
    for (int look = 0; !co_await is_door_settled() && !scene_.has_failed(); ++look) {
      if (look == kLooksMax)
        scene_.violate("answers stop warning once a broker's queue is stored", "not within 100 seconds");
      co_await scene_.sleep(millis(500));
    }
  }

  void publish(size_t count) {
    for (; count > 0; --count, ++sent_)
      broker_.publish("broker/s" + std::to_string(scene_.below(3)) + "/a",
                      R"({"value": 1, "time": )" + std::to_string(1'700'000'000 + sent_) + "}", scene_.chance(20));
  }

  Task<size_t> rows_of_stale_message() {
    co_return (
        co_await scene_.select({"SELECT value FROM broker.t WHERE sensor = 'stale' AND value = -7 ALLOW FILTERING"}))
        .size();
  }

  Task<void> drain() {
    return wait_until("a broker's queue drains", [this] { return broker_.unacknowledged() == 0; });
  }

  Task<void> wait_until(std::string rule, std::function<bool()> holds) {
    constexpr int kPollsMax = 1200;
    for (int poll = 0; !holds() && !scene_.has_failed(); ++poll) {
      if (poll == kPollsMax) scene_.violate(rule, "not within two minutes");
      co_await scene_.sleep(millis(100));
    }
  }

  bool rules_are(std::string_view what) const { return scene_.plan["broker rules"].contains(what); }
  std::string shared(const std::string& filter) const { return rules_are("shared") ? "$share/db/" + filter : filter; }

  Task<Status> add_rule(Node& node, std::string filter) const {
    ingest::MqttRule rule{.filter = shared(filter), .keyspace = "broker", .table = "t", .level = Consistency::quorum};
    if (rules_are("bound")) rule.sources = {"plant"};
    if (rules_are("source column")) rule.source_column = "source";
    CO_TRY_STATUS(co_await node.service<ingest::MqttIngest>().add_rule(rule, ingest::UnknownNames::add, {}));
    co_return Status{};
  }

  Task<Status> remove_rule(Node& node) const {
    const Status removed = co_await node.service<ingest::MqttIngest>().remove_rule(shared(kOverlapping));
    co_return !removed && removed.error().code == Errc::not_found ? Status{} : removed;
  }

  static Task<Status> add_source(Node& node) {
    return change_entry(node.catalog(), "a source", [](const Schema&, const CatalogEntries& entries) {
      return ingest::plan_source(entries, "plant", {{"broker", 1883}}, 1);
    });
  }

  // A source that is disconnected cannot know that nothing was queued for the rule that goes. Neither can a node that ends before its
  // broker has answered that question.
  Task<Status> check_session(Node& node) const {
    auto losses = node.service<ingest::MqttSources>().lost_sessions();
    std::erase_if(losses, [this](const Reminder& loss) {
      return loss.text.contains("lost a rule") || (has_ended_in_doubt_ && loss.text.contains("when its node stopped"));
    });
    co_return losses.empty() ? Status{} : fail(Errc::invalid, losses.front().text);
  }

  Scene& scene_;
  SimBroker broker_;
  SeededRng dice_;  // of the epilogue
  AlertReceiver receiver_;
  int64_t doubt_until_ = 0;
  bool has_ended_in_doubt_ = false;
  size_t sent_ = 0, stale_rows_ = 0, door_readings_ = 0;
};

}  // namespace

FeatureRef source_feature(Scene& scene, Writers& /*writers*/) {
  return scene.plan.has("broker") ? std::make_unique<SourceFeature>(scene, scene.dice.below(UINT32_MAX)) : nullptr;
}

}  // namespace ringlet::sim::combined
