// Sensors behind a broker, in a keyspace of their own. They publish whether or not a node is connected, links are cut, and an overlapping
// rule comes and goes. Every reading must become one row, and the broker's session must never count as lost.
// One sensor has an old retained message without a time, which no replay may store again.
#include <functional>
#include <string>

#include "core/catalog/catalog_retry.h"
#include "core/features/ingest/service/mqtt_ingest.h"
#include "core/features/ingest/service/mqtt_sources.h"
#include "tests/sim/combined_features.h"
#include "tests/sim/figures.h"
#include "tests/sim/sim_broker.h"

namespace ringlet::sim::combined {
namespace {

class SourceFeature final : public Feature {
 public:
  explicit SourceFeature(Scene& scene) : scene_(scene), broker_(scene.dice.below(UINT32_MAX)) {}

  Task<void> prepare() override {
    broker_.newest_version = scene_.plan["broker"] == "MQTT 5" ? 5 : 4;
    broker_.window = broker_.newest_version == 5 ? 1024 : 20;
    broker_.serve(scene_.cluster);
    co_return;
  }

  Task<void> step(int round) override {
    if (round % 8 == 0) co_await scene_.join_background();
    if (round == 0) {
      co_await scene_.insist("mqtt add", [](Node& node) { return add_rule(node, "broker/{sensor}/a"); });
      co_await scene_.insist("mqtt source add", add_source);
      co_await wait_until("a source subscribes", [this] { return broker_.filters().contains("broker/+/a"); });
      broker_.publish("broker/stale/a", "-7", true);
      co_await drain();
      stale_rows_ = co_await rows_of_stale_message();  // a live message is repeated if its acknowledgement is lost
      broker_.publish("broker/stale/a", "-8");
    }
    if (round == 8) co_await scene_.insist("mqtt add", [](Node& node) { return add_rule(node, kOverlapping); });
    if (round == 16) co_await scene_.insist("mqtt remove", remove_rule);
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
    co_await scene_.insist("a session that the broker kept is not reported as lost", check_session);
    if (is_last) add_figure("combined: rows from a broker", rows);
  }

  Task<void> after_exchange(bool /*has_lost_parts*/) override {
    publish(3);
    co_await drain();
  }

 private:
  static constexpr const char* kOverlapping = "broker/other/{sensor}";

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

  static Task<Status> add_rule(Node& node, std::string filter) {
    const ingest::MqttRule rule{.filter = filter, .keyspace = "broker", .table = "t", .level = Consistency::quorum};
    CO_TRY_STATUS(co_await node.service<ingest::MqttIngest>().add_rule(rule, ingest::UnknownNames::add, {}));
    co_return Status{};
  }

  static Task<Status> remove_rule(Node& node) {
    const Status removed = co_await node.service<ingest::MqttIngest>().remove_rule(kOverlapping);
    co_return !removed && removed.error().code == Errc::not_found ? Status{} : removed;
  }

  static Task<Status> add_source(Node& node) {
    return change_entry(node.catalog(), "a source", [](const Schema&, const CatalogEntries& entries) {
      return ingest::plan_source(entries, "plant", {{"broker", 1883}}, 1);
    });
  }

  static Task<Status> check_session(Node& node) {
    const auto losses = node.service<ingest::MqttSources>().lost_sessions();
    co_return losses.empty() ? Status{} : fail(Errc::invalid, losses.front().text);
  }

  Scene& scene_;
  SimBroker broker_;
  size_t sent_ = 0, stale_rows_ = 0;
};

}  // namespace

FeatureRef source_feature(Scene& scene, Writers& /*writers*/) {
  return scene.plan.has("broker") ? std::make_unique<SourceFeature>(scene) : nullptr;
}

}  // namespace ringlet::sim::combined
