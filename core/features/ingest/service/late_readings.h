// LateReadings: keeps the marks of late_series.h, in memory and in the table ringlet_alerts.late_series, through which the other nodes
// and the next start get them. From format version 5 on. On shard 0's executor.
//
// Always holds
//   - a mark is stored before its readings. If that fails, it stays in memory and keeps no reading out
//   - only tables that a rule watches or that go to a hub get marks, and readings that are on time cost one comparison
//   - a mark lasts for one to two periods. A site repeats it to its hub until the readings are there
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "core/env/clock.h"
#include "core/env/service.h"
#include "core/features/ingest/late_series.h"

namespace ringlet {
class Node;
}

namespace ringlet::ingest {

class Batch;

class LateReadings final : public Service {
 public:
  static constexpr int64_t kUsualAgeMillis = 60'000;  // a younger reading needs no mark, unless a rule is stricter
  explicit LateReadings(Node& node);

  Task<void> add_batch(const Batch& batch, bool is_queued);  // of MQTT, before it is written
  Task<void> add_from_site(std::string site, std::vector<LateMark> marks);
  Task<void> refresh();  // reads what other nodes and earlier runs have stored
  std::shared_ptr<const LateSeries> of(const std::string& table);  // null: there are none

  bool has_news_for_hub() const { return has_news_; }
  std::vector<LateMark> marks_for_hub();  // those that it has never had come first
  // The hub has these marks, and the rows that were written before `delivered_ms`.
  void hub_has(std::span<const LateMark> marks, int64_t delivered_ms);

  // Set by the alerts.
  std::map<std::string, int64_t> watched;  // for each table, the age from which a reading needs a mark
  Duration period = seconds(3600);
  std::function<Task<void>()> on_new_marks;  // awaited before their readings are written
  std::vector<std::string> forwarded;        // keyspaces; set by a site

 private:
  using Tables = std::map<std::string, LateSeries>;
  struct ForHub {
    LateSpan span;
    bool is_sent = false;
  };
  bool is_forwarded(std::string_view table) const;
  void rotate();
  bool remember(LateMark& mark, int64_t needed_until_ms);
  Task<void> store(std::vector<LateMark> marks);
  Task<void> insert(LateMark mark);
  int64_t now_ms() const;

  Node& node_;
  const size_t series_max_;
  Tables current_, previous_;
  size_t current_size_ = 0;
  std::map<std::string, std::shared_ptr<const LateSeries>> united_;  // of both, until they change
  std::map<std::pair<std::string, uint64_t>, ForHub> for_hub_;
  Instant rotated_at_, create_after_{INT64_MIN};
  std::optional<int64_t> read_at_ms_;
  bool has_news_ = false;
};

}  // namespace ringlet::ingest
