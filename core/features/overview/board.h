// Board: the service behind the Overview. A data node has it: node.service<overview::Board>(). On shard 0's executor.
//
// Always holds
//   - tiles are read only on request, and each then rests in proportion to its cost, however many viewers there are
//   - latest values and charts are read side by side, so a slow chart delays no value, and no read delays an alarm beyond the short wait
//   - viewers who are limited to tag values have a board for each limit, and share no read with others
//   - a result is never shown for a tile that has changed since, or whose table was dropped
#pragma once

#include <array>
#include <atomic>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/catalog/access.h"
#include "core/env/service.h"
#include "core/env/task_group.h"
#include "core/features/overview/tile_read.h"

namespace ringlet {
struct FeatureSpec;
}

namespace ringlet::overview {

struct Alarm {  // a rule that fires for a tile's series, and that watches one of its columns or none
  std::string rule;
  int64_t since_ms = 0;
  bool is_muted = false;
  std::set<std::string> subjects{};  // of the lines that it fires for
};

struct TileView {
  Tile tile;
  std::shared_ptr<const Lines> latest{}, windows{};  // the last successful reads, or null
  std::string error{};                               // why the tile cannot be read now
  bool is_overdue = false;                           // a newer read of its latest values should have ended long ago
  std::vector<Alarm> alarms{};
  std::vector<std::string> failing_rules{};  // on its columns: they cannot be evaluated
};

bool may_see(const Schema& schema, RoleId role, const Tile& tile);

class Board final : public Service {
 public:
  explicit Board(Node& node, TagLimit only = {}) : node_(node), only_(std::move(only)) {}

  // The board of a limit. Those that were not asked for lately make room. Errc::overloaded: too many are being read.
  Result<std::shared_ptr<Board>> limited_to(const TagLimit& only);

  Task<void> refresh();                     // starts the reads that are due, and waits briefly for them
  std::vector<TileView> view(RoleId role);  // the tiles whose tables the role may read

  Task<void> stop() override;
  Task<Status> join() override;

 private:
  struct Kept {
    std::shared_ptr<const Lines> lines{};
    std::string error{};
    Instant due{};
  };
  struct Slot {
    Tile tile;
    Result<TilePlan> plan;
    std::array<Kept, 2> parts{};  // by Part
  };

  void follow_catalog();
  Task<void> read_due(Part part);

  Node& node_;
  const TagLimit only_;
  std::map<TagLimit, std::shared_ptr<Board>> limited_;
  Instant asked_at_{};  // of a limited one
  SchemaRef schema_;    // these two are what slots_ was made from
  CatalogEntriesRef entries_;
  std::vector<std::shared_ptr<Slot>> slots_;
  std::array<bool, 2> is_reading_{};
  Instant patience_{};
  TaskGroup reads_;
  Event read_ended_;
  std::atomic<bool> is_stopping_ = false;
};

FeatureSpec overview_spec();  // it needs alerts

}  // namespace ringlet::overview
