// UrlReceiver: the far end of an uplink to a URL. It keeps the last arrival of each field and answers like InfluxDB 1 or QuestDB, or it takes
// JSON lines. It fails as its `weather` says.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/features/uplink/target.h"
#include "core/features/uplink/url/verdict.h"
#include "core/node/node.h"
#include "tests/sim/site.h"

namespace ringlet::sim {

struct UrlWeather {
  bool is_down = false;
  unsigned cut_percent = 0, deaf_percent = 0, late_percent = 0;  // lost, answer lost, applied after the sender gave up
  std::optional<UrlResponse> answer = {};                        // to every request
  size_t body_bytes_max = SIZE_MAX;
  std::string poison = {};  // a body with this text gets `poison_status`, or with 0 no response
  int poison_status = 400;
  Duration latency = millis(20);
};

class UrlReceiver {
 public:
  explicit UrlReceiver(uint64_t seed) : dice_(seed) {}

  UplinkDialer dialer(std::function<Node&()> node);
  void apply_late_requests(Instant now = kNever);

  UrlWeather weather;
  bool checks_types = true;
  UrlServer server = UrlServer::unknown;      // that its responses name
  Duration next_delay;                        // of the next request with lines, as if its sender were paused
  const Node* delayed = nullptr;              // that sender
  std::vector<std::string> lines;             // all that were stored, in order
  std::map<std::string, std::string> fields;  // by "SERIES TIME FIELD"
  uint64_t requests = 0;
  size_t largest_body = 0;

 private:
  class Poster;
  Result<UrlResponse> receive(const std::string& body, Instant now);
  UrlResponse store(const std::string& body);
  UrlResponse store_in_questdb(const std::string& body);
  bool store_point(const std::string& line);

  Dice dice_;
  std::map<std::string, int> types_;
  std::multimap<Instant, std::string> late_;
};

}  // namespace ringlet::sim
