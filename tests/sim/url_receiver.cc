// The node's own parser reads the lines. The client suite `chain` shows that InfluxDB reads them alike.
#include "tests/sim/url_receiver.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "core/base/must.h"
#include "core/features/ingest/line_protocol.h"
#include "core/features/uplink/url/url_target.h"

namespace ringlet::sim {

class UrlReceiver::Poster final : public UrlPoster {
 public:
  Poster(UrlReceiver& receiver, const Node& node) : receiver_(receiver), node_(node), clock_(node.env().clock) {}

  Task<Result<UrlResponse>> post(std::string body, Instant /*deadline*/) override {
    const Duration delay = body.empty() ? Duration{} : std::exchange(receiver_.next_delay, {});
    if (delay > Duration{}) receiver_.delayed = &node_;
    if (!is_stopped_) co_await Executor::current()->sleep_until(clock_.now() + delay + receiver_.weather.latency);
    if (is_stopped_ || receiver_.weather.is_down) co_return fail(Errc::unavailable, "no route to the receiver");
    bytes_ += 300 + body.size() / 4;
    CO_TRY(UrlResponse response, receiver_.receive(body, clock_.now()));
    response.names_host = receiver_.server == UrlServer::victoria_metrics;
    if (receiver_.server == UrlServer::questdb) response.server = "questDB/1.0";
    co_return response;
  }
  uint64_t wire_bytes() const override { return bytes_; }
  void stop() override { is_stopped_ = true; }

 private:
  UrlReceiver& receiver_;
  const Node& node_;
  const Clock& clock_;
  uint64_t bytes_ = 0;
  bool is_stopped_ = false;
};

UplinkDialer UrlReceiver::dialer(std::function<Node&()> node) {
  return [this, node = std::move(node)](const UplinkSettings& settings, ShardId shard) {
    return std::make_unique<UrlTarget>(settings, std::make_unique<Poster>(*this, node()), node(), shard);
  };
}

void UrlReceiver::apply_late_requests(Instant now) {
  while (!late_.empty() && late_.begin()->first <= now) store(late_.extract(late_.begin()).mapped());
}

Result<UrlResponse> UrlReceiver::receive(const std::string& body, Instant now) {
  ++requests;
  largest_body = std::max(largest_body, body.size());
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
  if (server == UrlServer::questdb) return store_in_questdb(body);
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

// With the words of QuestDB 9.3.4, which stores all of a request or nothing.
UrlResponse UrlReceiver::store_in_questdb(const std::string& body) {
  const size_t lines_before = lines.size();
  const auto fields_before = fields;
  std::istringstream text(body);
  for (std::string line; std::getline(text, line);) {
    std::string error;
    if (line.contains("::"))
      error = "table: t; invalid column name: n::float";
    else if (line.contains("u "))
      error = "Could not parse entire line, field value is invalid. Field: n; value: 5u";
    else if (!store_point(line))
      error = "table: t, column: n; cast error from protocol type: FLOAT to column type: LONG";
    lines.push_back(line);
    if (error.empty()) continue;
    lines.resize(lines_before);
    fields = fields_before;
    return {
        400,
        R"({"code":"invalid","message":"failed to parse line protocol:errors encountered on line(s):\nerror in line 1: )" +
            error + R"(","line":1,"errorId":"4e45357d2d48-1"})"};
  }
  return {204};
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
