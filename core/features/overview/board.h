// Board: the service behind the Overview. A data node has it: node.service<overview::Board>(). On shard 0's executor.
//
// Always holds
//   - tiles are read only on request, and each then rests in proportion to its cost, however many viewers there are
//   - latest values and charts are read side by side, so a slow chart delays no value, and no read delays an alarm beyond the short wait
//   - viewers who are limited to tag values have a board for each limit, and share no read with others
//   - all boards share one plan of the tiles, so a board costs what its own tiles cost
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
  explicit Board(Node& node) : node_(node), root_(*this) {}
  Board(Board& root, TagLimit only) : node_(root.node_), root_(root), only_(std::move(only)) {}  // for limited_to()

  // The board of a limit. Beyond a share of the memory, those that were not asked for lately make room.
  // Errc::overloaded: too many are being read.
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
  struct Planned {
    Tile tile;
    Result<TilePlan> plan;
  };
  struct Layout;  // the planned tiles and the alert rules of one state of the catalog
  struct Slot {
    std::shared_ptr<const Planned> planned;
    std::array<Kept, 2> parts{};  // by Part
  };

  const std::shared_ptr<const Layout>& current_layout();
  void follow_catalog();
  void count_bytes();
  Task<void> read_due(Part part);

  Node& node_;
  Board& root_;  // the board without a limit, which owns the others
  const TagLimit only_;
  std::map<TagLimit, std::shared_ptr<Board>> limited_;
  std::shared_ptr<const Layout> layout_;          // of the root: the newest
  size_t limited_bytes_ = 0, limited_reads_ = 0;  // of the root: the sums over limited_
  Instant asked_at_{};                            // of a limited one
  size_t bytes_ = 0;                              // of a limited one
  std::weak_ptr<const Layout> followed_;          // what slots_ was made from
  std::vector<std::shared_ptr<Slot>> slots_;
  std::array<bool, 2> is_reading_{};
  Instant patience_{};
  TaskGroup reads_;
  Event read_ended_;
  std::atomic<bool> is_stopping_ = false;
};

FeatureSpec overview_spec();  // it needs alerts

}  // namespace ringlet::overview
