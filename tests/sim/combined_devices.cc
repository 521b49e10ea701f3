// Devices that share a topic, in a keyspace of their own. Their rule has a key member and an array of points, and may take the arrival
// time, in which case their clock is stuck. Each message has two readings of one device, and the field begins as text.
#include <bit>
#include <set>
#include <string>
#include <utility>

#include "core/features/ingest/service/mqtt_ingest.h"
#include "tests/sim/combined_features.h"

namespace ringlet::sim::combined {
namespace {

class DevicesFeature final : public Feature {
 public:
  explicit DevicesFeature(Scene& scene)
      : scene_(scene), takes_arrival_(scene.plan["shared topic"] == "with arrival times") {}

  Task<void> step(int round) override {
    if (round % 4 != 0) co_return;
    co_await scene_.join_background();
    if (round == 0) co_await scene_.insist("mqtt add --key", [this](Node& node) { return add_rule(node); });
    std::string payload =
        R"({"time": )" + std::to_string(takes_arrival_ ? 0 : round) + R"(, "values": [{"id": "c", "v": "unavailable"})";
    for (const char* id : {"a", "b", "a"}) {
      const std::string value = std::to_string(sent_.size());
      payload.append(R"(, {"id": ")").append(id).append(R"(", "w": )").append(value).append(R"(, "v": 0.5})");
      sent_.emplace(id, std::stod(value) + 0.5);
    }
    co_await scene_.insist("the devices publish", [&](Node& node) { return publish(node, payload + "]}"); });
  }

  Task<void> audit(bool /*is_last*/) override {
    Readings found;
    for (const auto& row : co_await scene_.select({"SELECT * FROM devices.t"})) {
      if (!row.contains("w") || !row.contains("v::float")) continue;
      const auto number = [&row](const char* name) {
        return std::bit_cast<double>(load_big<uint64_t>(row.at(name).data()));
      };
      const std::pair reading(row.at("id"), number("w") + number("v::float"));
      if (!takes_arrival_ || !found.contains(reading))
        found.insert(reading);  // without its time, a resend is a new row
    }
    if (found != sent_ && !scene_.may_have_lost_unsynced)
      scene_.violate("each object of a message is one row of its device",
                     std::to_string(found.size()) + " rows for " + std::to_string(sent_.size()) + " objects");
  }

 private:
  using Readings = std::multiset<std::pair<std::string, double>>;

  Task<Status> add_rule(Node& node) const {
    const ingest::MqttRule rule{.filter = "shared",
                                .keyspace = "devices",
                                .table = "t",
                                .level = Consistency::quorum,
                                .keys = {"id"},
                                .points = "values",
                                .arrival_time = takes_arrival_};
    CO_TRY_STATUS(co_await node.service<ingest::MqttIngest>().add_rule(rule, ingest::UnknownNames::add, {}));
    co_return Status{};
  }

  static Task<Status> publish(Node& node, std::string payload) {
    ingest::Message message{"shared", payload, payload.size(), node.service<ingest::Ingest>().arrival_ns()};
    const ingest::Publisher publisher{{.protocol = ingest::Protocol::mqtt}, "gateway"};
    size_t done = 0;
    CO_TRY_STATUS(co_await node.service<ingest::MqttIngest>().store({&message, 1}, publisher, done));
    co_return message.rejection ? fail(*message.rejection) : Status{};
  }

  Scene& scene_;
  const bool takes_arrival_;
  Readings sent_;
};

}  // namespace

FeatureRef devices_feature(Scene& scene, Writers& /*writers*/) {
  return scene.plan.has("shared topic") ? std::make_unique<DevicesFeature>(scene) : nullptr;
}

}  // namespace ringlet::sim::combined
