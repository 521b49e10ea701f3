// A limit on a table of its own, whose changes the model knows exactly, and a silence rule on k.t, which meets all that happens there.
#include "tests/sim/alert_scene.h"
#include "tests/sim/combined_features.h"
#include "tests/sim/combined_freezers.h"

namespace ringlet::sim::combined {
namespace {

using alerts::Alerts;
using Link = AlertReceiver::Link;

class AlertsFeature final : public Feature {
 public:
  explicit AlertsFeature(Scene& scene) : scene_(scene) {}

  Task<void> prepare() override {
    receiver_.connect(scene_.cluster);
    return freezers_->prepare();
  }
  Task<void> finish() override { return freezers_->finish(); }

  Task<void> step(int round) override {
    if (round == 0) co_await set_up();
    co_await freezers_->step(round);
    if (scene_.plan["alerts"] == "with outages" && scene_.chance(30))
      receiver_.link = static_cast<Link>(scene_.below(5));
    for (size_t rows = scene_.below(3); rows > 0; --rows) {
      co_await scene_.sleep(millis(2));
      const std::string sensor = std::to_string(scene_.below(3));
      const int64_t time = scene_.now() / 1000;
      const size_t value = 70 + 5 * scene_.below(8);
      model_.add_row(sensor, time, static_cast<double>(value));
      const std::string column = value % 2 == 0 ? "v" : "\"v::bigint\"";
      co_await scene_.execute("INSERT INTO alarm.t (s, part, at, " + column + ") VALUES ('" + sensor + "', " +
                              std::to_string(time / 600'000) + ", " + std::to_string(time) + ", " +
                              std::to_string(value) + ")");
    }
  }

  Task<void> audit(bool is_last) override {
    const bool has_all_rows = !scene_.may_have_lost_unsynced;
    if (is_last) receiver_.link = Link::works;
    if (is_last && has_all_rows) {
      for (int tries = 0; tries < 15 && !model_.unaccounted(receiver_).empty(); ++tries)
        co_await scene_.skip(seconds(60));
      check("every change of an alert is delivered or counted", model_.unaccounted(receiver_));
      for (int tries = 0; tries < 3 && people_lack_news(); ++tries) co_await scene_.skip(seconds(60));
      if (people_lack_news()) check("every kind of destination gets messages", "none arrived");
    }
    co_await freezers_->audit(is_last);
    check("no alert changes without a cause", model_.without_cause(receiver_, has_all_rows));
    for (const ReceivedChange& change : receiver_.changes) {
      const auto is_its_row = [&](const auto& row) { return change.series.ends_with(row.first.series); };
      if (change.rule == "quiet" && change.series != alerts::kFailureSeries &&
          std::ranges::none_of(scene_.model.rows(), is_its_row))
        check("only a series that has reported can be silent", change.series);
    }
  }

  // A fault that begins before its rule's active hours is sent once, when they begin, although a node restarts meanwhile.
  Task<void> epilogue() override {
    receiver_.connect(
        scene_.cluster);  // an earlier epilogue may have connected its own, which a node keeps until it restarts
    for (size_t m = 0; m < scene_.cluster.size(); ++m) {
      scene_.restart(m);
      co_await scene_.heal();
    }
    co_await scene_.execute(
        "CREATE TABLE IF NOT EXISTS alarm.pump (s text, at timestamp, error text, PRIMARY KEY (s, at))");
    const int64_t begins_ms = (scene_.now() / 60'000'000 + 10) * 60'000;
    alerts::Rule fault{.name = "fault", .to = {"ops"}, .keyspace = "alarm", .table = "pump", .column = "error"};
    fault.kind = alerts::RuleKind::not_equals;
    fault.text = "none";
    fault.hours = hours_from(begins_ms, fault.time_zone = "Asia/Kolkata");
    co_await scene_.insist("hours are set", [&](Node& node) { return node.service<Alerts>().add_rule(fault, true); });
    co_await scene_.execute("INSERT INTO alarm.pump (s, at, error) VALUES ('a', " +
                            std::to_string(scene_.now() / 1000) + ", 'E21')");
    const auto sent = [this] {
      return std::ranges::count_if(receiver_.changes, [](const ReceivedChange& change) {
        return change.rule == "fault" && change.series == "s=a";
      });
    };
    co_await scene_.skip(seconds(60));
    scene_.restart(scene_.below(scene_.cluster.size()));
    co_await scene_.sleep(seconds(5));
    co_await scene_.heal();
    co_await scene_.skip(seconds(60));
    if (sent() != 0 && scene_.now() / 1000 < begins_ms) check("nothing is sent before the active hours", fault.hours);
    for (int tries = 0; tries < 20 && sent() == 0; ++tries) co_await scene_.skip(seconds(60));
    if (sent() != 1) check("what holds when the active hours begin is sent once", std::to_string(sent()) + " changes");
  }

 private:
  void check(const char* rule, const std::string& example) {
    if (!example.empty()) scene_.violate(rule, example);
  }

  bool people_lack_news() {
    return receiver_.requests["people"] == 0 && std::ranges::count(receiver_.changes, "hot", &ReceivedChange::rule) > 0;
  }

  Task<void> add_people() {
    using enum alerts::Format;
    constexpr std::array kFormats{email, templated, slack, discord, teams, google_chat, telegram, alertmanager};
    alerts::Destination to{.name = "people", .format = kFormats[scene_.below(kFormats.size())]};
    to.url = to.format == email ? "smtp://localhost:587" : "http://localhost/";
    if (to.format == email) to.addressing = {"box@localhost", "", {"ops@localhost"}};
    if (to.format == telegram) to.addressing.chat_id = "1";
    if (to.format == templated) to.body_template = "[{{series}}, {{value}}]";
    if (to.format == alertmanager) to.hold_ms = 5000;
    co_await scene_.insist("people are added",
                           [&](Node& node) { return node.service<Alerts>().add_destination(to, true); });
  }

  Task<void> set_up() {
    co_await scene_.execute(
        "CREATE KEYSPACE IF NOT EXISTS alarm WITH replication = {'class': 'SimpleStrategy', 'replication_factor': " +
        scene_.plan["nodes"] + "}");
    co_await scene_.execute(
        "CREATE TABLE IF NOT EXISTS alarm.t (s text, part bigint, at timestamp, v double, \"v::bigint\" bigint, "
        "PRIMARY KEY ((s, part), at)) WITH series = {'key': 's'}");
    co_await scene_.insist("a destination is added", [](Node& node) {
      return node.service<Alerts>().add_destination({.name = "ops", .url = "http://localhost/"}, true);
    });
    alerts::Rule hot = LimitModel::rule("alarm");
    co_await add_people();
    hot.to.emplace_back("people");
    hot.late_ms = 86'400'000;
    alerts::Rule quiet{.name = "quiet",
                       .kind = alerts::RuleKind::silent,
                       .to = {"ops"},
                       .keyspace = "k",
                       .table = "t",
                       .for_ms = 120'000};
    if (scene_.chance(50)) {  // none of these changes what the model expects
      hot.kind = alerts::RuleKind::outside;
      hot.tag_lists["s"] = {"0", "1", "2"};
      quiet.remind_ms = 1'800'000;
      quiet.hours = "22:00-06:00";
      quiet.time_zone = "America/New_York";
    }
    co_await scene_.insist("a limit is added", [&](Node& node) { return node.service<Alerts>().add_rule(hot, true); });
    co_await scene_.insist("silence is watched",
                           [&](Node& node) { return node.service<Alerts>().add_rule(quiet, true); });
  }

  Scene& scene_;
  AlertReceiver receiver_;
  LimitModel model_;
  const FeatureRef freezers_ = freezers_feature(scene_, receiver_);
};

}  // namespace

FeatureRef alerts_feature(Scene& scene, Writers&) {
  return scene.plan.has("alerts") ? std::make_unique<AlertsFeature>(scene) : nullptr;
}

}  // namespace ringlet::sim::combined
