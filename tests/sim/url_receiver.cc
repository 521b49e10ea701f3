// The node's own parser reads the lines. The client suite `chain` shows that InfluxDB reads them alike.
#include "tests/sim/url_receiver.h"

#include <sstream>
#include <utility>

#include "core/base/must.h"
#include "core/features/ingest/line_protocol.h"
#include "core/features/uplink/url/url_target.h"

namespace ringlet::sim {

class UrlReceiver::Poster final : public UrlPoster {
 public:
  Poster(UrlReceiver& receiver, const Clock& clock) : receiver_(receiver), clock_(clock) {}

  Task<Result<UrlResponse>> post(std::string body, Instant /*deadline*/) override {
    if (!is_stopped_) co_await Executor::current()->sleep_until(clock_.now() + millis(20));
    if (is_stopped_ || receiver_.weather.is_down) co_return fail(Errc::unavailable, "no route to the receiver");
    bytes_ += 300 + body.size() / 4;
    co_return receiver_.receive(body, clock_.now());
  }
  uint64_t wire_bytes() const override { return bytes_; }
  void stop() override { is_stopped_ = true; }

 private:
  UrlReceiver& receiver_;
  const Clock& clock_;
  uint64_t bytes_ = 0;
  bool is_stopped_ = false;
};

UplinkDialer UrlReceiver::dialer(std::function<Node&()> node) {
  return [this, node = std::move(node)](const UplinkSettings& settings, ShardId shard) {
    const Clock& clock = node().env().clock;
    return std::make_unique<UrlTarget>(settings.format, std::make_unique<Poster>(*this, clock), clock, node().shards(),
                                       shard);
  };
}

void UrlReceiver::apply_late_requests(Instant now) {
  while (!late_.empty() && late_.begin()->first <= now) store(late_.extract(late_.begin()).mapped());
}

Result<UrlResponse> UrlReceiver::receive(const std::string& body, Instant now) {
  ++requests;
  apply_late_requests(now);
  if (weather.answer) return *weather.answer;
  if (body.size() > weather.body_bytes_max) return UrlResponse{413};
  if (!weather.poison.empty() && body.contains(weather.poison)) {
    if (weather.poison_status == 0) return fail(Errc::unavailable, "the connection was closed");
    return UrlResponse{weather.poison_status};
  }
  if (roll(dice_, 100) < weather.cut_percent) return fail(Errc::unavailable, "the connection was reset");
  if (!body.empty() && roll(dice_, 100) < weather.late_percent) {
    late_.emplace(now + seconds(25), body);
    return UrlResponse{504};
  }
  const UrlResponse response = store(body);
  if (roll(dice_, 100) < weather.deaf_percent) return fail(Errc::timeout, "no response");
  return response;
}

UrlResponse UrlReceiver::store(const std::string& body) {
  size_t dropped = 0;
  std::istringstream text(body);
  for (std::string line; std::getline(text, line);) {
    if (line.starts_with('{') || store_point(line))
      lines.push_back(line);
    else
      ++dropped;
  }
  if (dropped == 0) return {204};
  return {400, R"({"error":"partial write: field type conflict: dropped=)" + std::to_string(dropped) + "\"}"};
}

bool UrlReceiver::store_point(const std::string& line) {
  ingest::LineParser parser;
  ingest::Point point;
  const Status parsed = parser.parse(line, 1, point);
  MUST(parsed && point.time_ns);
  const std::string series(point.series), measurement = series.substr(0, series.find(','));
  for (const ingest::Field& field : point.fields) {
    const int type = static_cast<int>(field.value.kind);
    if (checks_types && types_.try_emplace(measurement + ' ' + std::string(field.name), type).first->second != type)
      return false;
  }
  for (const ingest::Field& field : point.fields)
    fields[series + ' ' + std::to_string(*point.time_ns) + ' ' + std::string(field.name)] = field.value.text;
  return true;
}

}  // namespace ringlet::sim
