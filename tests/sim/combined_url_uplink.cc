// An uplink of the whole keyspace k to a URL, beside any other uplink. Every double that k.t holds must have arrived. From one node in
// line protocol, it must also be the last value of its field that arrived.
#include <algorithm>
#include <bit>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "core/data/json.h"
#include "core/data/time_text.h"
#include "core/features/ingest/line_protocol.h"
#include "core/features/uplink/uplinks.h"
#include "core/series/tags.h"
#include "tests/sim/combined_features.h"
#include "tests/sim/figures.h"
#include "tests/sim/url_receiver.h"

namespace ringlet::sim::combined {
namespace {

constexpr const char* kUrlUplinkName = "web";

const JsonValue& feed_member(const JsonValue& object, const std::string& name) {
  static const JsonValue none;
  const auto found = std::ranges::find(object.names, name);
  return found == object.names.end() ? none : object.items[static_cast<size_t>(found - object.names.begin())];
}

class UrlUplinkFeature final : public Feature {
 public:
  explicit UrlUplinkFeature(Scene& scene) : scene_(scene), seed_(scene.dice.below(UINT32_MAX)), receiver_(seed_) {
    receiver_.checks_types = false;
  }

  Task<void> prepare() override {
    for (size_t m = 0; m < scene_.cluster.size(); ++m) {
      UplinkDialer& dialer = scene_.cluster.node(m).enable_services().dial_uplink;
      dialer = [cql = dialer, url = receiver_.dialer([this, m]() -> Node& { return scene_.cluster.node(m).node(); })](
                   const UplinkSettings& settings, ShardId shard) {
        return (settings.format == UplinkFormat::cql ? cql : url)(settings, shard);
      };
    }
    co_return;
  }

  Task<void> step(int round) override {
    if (round == 0) co_await scene_.insist("uplink add with a URL", [this](Node& node) { return add(node); });
    const UrlResponse sign_in{200, "<html>Sign in</html>"};
    const UrlWeather weathers[] = {{},
                                   {},
                                   {.is_down = true},
                                   {.cut_percent = 15, .deaf_percent = 15},
                                   {.answer = UrlResponse{429, "", seconds(20)}},
                                   {.answer = accepts_any_2xx() ? UrlResponse{401} : sign_in},
                                   {.latency = millis(seed_ % 2 == 0 ? 300 : 2500)},
                                   {.answer = UrlResponse{401}}};
    if (scene_.chance(30)) receiver_.weather = weathers[scene_.below(std::size(weathers))];
  }

  Task<void> audit(bool is_last) override {
    if (receiver_.weather.is_down && !is_last) co_return;
    receiver_.weather = {};
    co_await drain();
    for (const std::string& line : std::exchange(receiver_.lines, {})) is_json() ? read_change(line) : read_point(line);
    // After a restore, or a loss from a periodic log, the target may rightly have a newer value than the table.
    const bool is_ordered = !is_json() && scene_.cluster.size() == 1 && !scene_.may_have_lost_unsynced &&
                            !(scene_.plan.has("backup") && scene_.plan.has("mistake"));
    const Records records = co_await scene_.select({"SELECT * FROM k.t"});
    const TableRef table = scene_.table("t");
    for (const auto& record : records)
      for (const Column& column : table->regulars) {
        if (column.type->kind != TypeKind::double_ || !record.contains(column.name)) continue;
        const Cell cell{record.at(scene_.key()), integer_of(record.at("time")), column.name};
        const std::vector<double>& values = arrivals_[cell];
        const double value = number_of("double", record.at(column.name));
        const std::string example =
            column.name + " of " + std::get<0>(cell) + " at " + shown_time(std::get<1>(cell) * 1000);
        if (std::ranges::count(values, value) == 0)
          scene_.violate("a URL gets every value that the table holds", example);
        else if (is_ordered && values.back() != value)
          scene_.violate("the newer value of an overwrite arrives last", example);
        add_figure("combined: values at a URL");
      }
  }

 private:
  using Cell = std::tuple<std::string, int64_t, std::string>;  // the series, its milliseconds and the column

  bool is_json() const { return scene_.plan["uplink to a url"] == "json"; }

  bool accepts_any_2xx() const { return seed_ % 5 == 0; }

  Task<Status> add(Node& node) const {
    const bool has_options = node.catalog().format() >= kResponseOptionsFormat;
    const UplinkSettings settings{.name = kUrlUplinkName,
                                  .to = {{"localhost", 80}},
                                  .tables = {{"k", "*", {"k", "*", {}}}},
                                  .format = is_json() ? UplinkFormat::json : UplinkFormat::line_protocol,
                                  .url = "http://localhost/write",
                                  .gather_seconds = 1,
                                  .accepts_any_2xx = has_options && accepts_any_2xx(),
                                  .omits_text = has_options && !is_json() && seed_ % 3 == 0};
    CO_TRY_STATUS(co_await node.service<Uplinks>().add(settings));
    co_return co_await node.service<Uplinks>().copy(kUrlUplinkName);
  }

  static Task<Status> check_drained(Node& node) {
    CO_TRY(const auto lines, co_await node.service<Uplinks>().ring_report());
    for (const Uplinks::Line& line : lines) {
      if (line.settings->name != kUrlUplinkName) continue;
      if (std::string_view(line.state()) != "up to date")
        co_return fail(Errc::unavailable,
                       std::to_string(line.report.waiting_rows) + " rows wait " + line.report.trouble);
      if (std::ranges::all_of(line.nodes, [](const auto& one) { return one.report.has_value(); })) co_return Status{};
    }
    co_return fail(Errc::unavailable, "a node does not report the uplink");
  }

  Task<void> drain() {
    constexpr int kStepsMax = 150;
    for (int step = 0; !scene_.has_failed(); ++step) {
      const Status drained = co_await scene_.ask(check_drained);
      if (drained) co_return;
      if (step == kStepsMax) scene_.violate("an uplink to a URL catches up", drained.error().detail);
      if (step % 3 == 2) co_await scene_.skip(seconds(15));
      co_await scene_.sleep(millis(700));
    }
  }

  void read_point(const std::string& line) {
    ingest::LineParser parser;
    ingest::Point point;
    if (!line.starts_with("t,") || !parser.parse(line, 1, point)) return;
    std::string key;
    for (const auto& [name, value] : series::parse_tag_set(point.series.substr(2)))
      if (name == "host" || name == "device") key = (scene_.has_tags() ? "host=" : "") + value;
    for (const ingest::Field& field : point.fields)
      if (field.value.kind == ingest::Value::Kind::real)
        arrivals_[{key, *point.time_ns / 1'000'000, std::string(field.name)}].push_back(
            std::stod(std::string(field.value.text)));
  }

  void read_change(const std::string& line) {
    const Result<JsonValue> change = parse_json(line);
    if (!change) return scene_.violate("the feed is JSON", line);
    const JsonValue &key = feed_member(*change, "key"), &values = feed_member(*change, "values");
    const auto time = parse_timestamp_ms(feed_member(key, "time").text);
    if (!time || feed_member(*change, "table").text != "t") return;
    for (size_t i = 0; i < values.items.size(); ++i)
      if (values.items[i].kind == JsonValue::Kind::number)
        arrivals_[{feed_member(key, scene_.key()).text, *time, values.names[i]}].push_back(
            std::stod(values.items[i].text));
  }

  Scene& scene_;
  const uint64_t seed_;
  UrlReceiver receiver_;
  std::map<Cell, std::vector<double>> arrivals_;
};

}  // namespace

FeatureRef url_uplink_feature(Scene& scene, Writers& /*writers*/) {
  return scene.plan.has("uplink to a url") ? std::make_unique<UrlUplinkFeature>(scene) : nullptr;
}

}  // namespace ringlet::sim::combined
