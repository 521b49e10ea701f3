// A read holds its slot and a copy of its plan, so the catalog may change meanwhile.
#include "core/features/overview/board.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "core/base/checksum.h"
#include "core/features/alerts/alerts.h"
#include "core/features/alerts/own_alerts.h"
#include "core/features/overview/display_links.h"
#include "core/features/overview/own_tiles.h"
#include "core/features/spec/feature_spec.h"
#include "core/node/node.h"
#include "core/query/limited_access.h"

namespace ringlet::overview {
namespace {

constexpr Duration kWaitMax = seconds(2), kOverdueAfter = seconds(30);
constexpr int64_t kRestPerCost = 100, kRestPerFurtherTile = 5;

// Many tiles rest longer, so that together they take a fraction of one core.
Duration rest_after(Part part, const Tile& tile, size_t tiles, Duration took, bool has_failed) {
  const auto further = static_cast<int64_t>(tiles - std::min(tiles, kTilesLeast));
  const int64_t for_cost = (kRestPerCost + (kRestPerFurtherTile * further)) * took.nanos / 1'000'000;
  if (part == Part::latest || has_failed) return millis(std::clamp<int64_t>(for_cost, 2000, 60'000));
  return millis(std::clamp<int64_t>(for_cost, std::clamp<int64_t>(window_ms(tile) / 20, 2000, 60'000), 900'000));
}

bool watches(const alerts::Rule& rule, const TilePlan& plan) {
  if (rule.keyspace != plan.tile.keyspace || rule.table != plan.tile.table) return false;
  const series::Field* field = plan.description.field(rule.column);
  return rule.column.empty() ||
         (field != nullptr && std::ranges::count(plan.fields, field->column, &series::Field::column) > 0);
}

// Adds the alerts of one rule after the other to a tile. A chosen series needs no read for that, so its alarm shows even if its rows cannot be read.
// A chart of the whole table also has the alarms of series that it draws no line for.
class AlarmFinder {
 public:
  AlarmFinder(TileView& view, const TilePlan& plan) : view_(&view), covers_table_(plan.chosen.empty()) {
    if (!plan.tile.series.empty())
      for (const Equalities& series : plan.chosen)
        for (const uint64_t hash : member_hashes(plan, series)) chosen_.emplace_back(hash, subject_name(series));
  }

  void take(const alerts::RuleStatus& status, const alerts::Change& alert, uint64_t hash) {
    if (alert.series == alerts::kFailureSeries) return view_->failing_rules.push_back(status.rule.name);
    for (const auto& [member, subject] : chosen_)
      if (member == hash) add(status, alert, subject);
    bool is_drawn = false;
    if (view_->latest)
      for (const Line& line : view_->latest->all) {
        if (!std::ranges::binary_search(line.members, hash)) continue;
        add(status, alert, line.subject);
        is_drawn = true;
      }
    if (covers_table_ && !is_drawn) add(status, alert, "series not shown");
  }

 private:
  void add(const alerts::RuleStatus& status, const alerts::Change& alert, const std::string& subject) {
    if (view_->alarms.empty() || view_->alarms.back().rule != status.rule.name)
      view_->alarms.push_back({status.rule.name, alert.since_ms, true});
    Alarm& alarm = view_->alarms.back();
    alarm.since_ms = std::min(alarm.since_ms, alert.since_ms);
    alarm.is_muted &= alert.is_muted;
    alarm.subjects.insert(subject);
  }

  TileView* view_;
  bool covers_table_;
  std::vector<std::pair<uint64_t, std::string>> chosen_;
};

void add_alarms(const alerts::Alerts& service, std::vector<TileView>& views, const std::vector<const TilePlan*>& plans,
                const TagLimit& only) {
  const alerts::Overview overview = service.local_overview();
  std::vector<std::optional<AlarmFinder>> of_tiles(views.size());
  for (const alerts::RuleStatus& status : overview.rules) {
    std::vector<AlarmFinder*> finders;
    for (size_t i = 0; i < views.size() && status.firing > 0; ++i)
      if (plans[i] != nullptr && watches(status.rule, *plans[i]))
        finders.push_back(of_tiles[i] ? &*of_tiles[i] : &of_tiles[i].emplace(views[i], *plans[i]));
    if (finders.empty()) continue;
    service.for_each_firing(status.rule, [&](const alerts::Change& alert) {
      if (only.is_set() && !(alert.series == alerts::kFailureSeries ? alerts::is_own_rule(only, status.rule)
                                                                    : alerts::is_own_series(only, alert.series)))
        return;
      const uint64_t hash = hash64(alert.series);
      for (AlarmFinder* finder : finders) finder->take(status, alert, hash);
    });
  }
}

void add_board(Node& node, const FeatureContext& /*context*/) { node.add_service(std::make_unique<Board>(node)); }

}  // namespace

bool may_see(const Schema& schema, RoleId role, const Tile& tile) {
  if (role == kNodeItself || may(schema, role, Permission::select, table_resource(tile.keyspace, tile.table)))
    return true;
  const TableRef table = schema.table(tile.keyspace, tile.table);
  if (!table || !may_read_limited(schema, role, *table)) return false;
  const Result<TilePlan> plan = plan_reads(tile, schema);
  return plan && is_own_tile(*plan, limit_of(schema, role));
}

Result<std::shared_ptr<Board>> Board::limited_to(const TagLimit& only) {
  constexpr size_t kLimitedBoardsMax = 64;
  if (!limited_.contains(only) && limited_.size() >= kLimitedBoardsMax) {
    const auto use_of = [](const auto& one) {
      return std::pair(one.second.use_count() > 1 || one.second->reads_.running() != 0, one.second->asked_at_);
    };
    const auto idlest = std::ranges::min_element(limited_, {}, use_of);
    if (use_of(*idlest).first)
      return fail(Errc::overloaded, "the tiles of too many viewers are being read: try again in a few seconds");
    limited_.erase(idlest);
  }
  std::shared_ptr<Board>& board = limited_[only];
  if (!board) board = std::make_shared<Board>(node_, only);
  board->asked_at_ = node_.env().clock.now();
  board->is_stopping_ = is_stopping_.load();
  return board;
}

void Board::follow_catalog() {
  if (schema_ == node_.catalog().schema() && entries_ == node_.catalog().entries()) return;
  schema_ = node_.catalog().schema();
  entries_ = node_.catalog().entries();
  std::map<std::string, std::shared_ptr<Slot>> former;
  for (const auto& slot : std::exchange(slots_, {})) former[slot->tile.name] = slot;
  for (const Tile& tile : tiles_in(*entries_)) {
    const Result<TilePlan> plan = plan_reads(tile, *schema_);
    if (only_.is_set() && (!plan || !is_own_tile(*plan, only_))) continue;
    const std::shared_ptr<Slot>& slot = former[tile.name];
    const bool is_same = slot && slot->tile == tile && plan && slot->plan && slot->plan->table->id == plan->table->id;
    slots_.push_back(is_same ? slot : std::make_shared<Slot>(tile, plan));
    slots_.back()->plan = plan;
  }
}

Task<void> Board::read_due(Part part) {
  const Clock& clock = node_.env().clock;
  const auto index = static_cast<size_t>(part);
  const auto slots = slots_;
  is_reading_[index] = true;
  for (const auto& slot : slots) {
    Kept& kept = slot->parts[index];
    const Instant began = clock.now();
    if (is_stopping_ || !slot->plan || began < kept.due || (part == Part::windows && !slot->tile.is_chart)) continue;
    const TilePlan plan = *slot->plan;
    auto lines = co_await read_tile(node_, plan, part, is_stopping_, only_);
    kept.due = clock.now() + rest_after(part, slot->tile, slots.size(), clock.now() - began, !lines);
    kept.error = lines ? "" : lines.error().detail;
    if (lines) kept.lines = std::make_shared<const Lines>(*std::move(lines));
  }
  is_reading_[index] = false;
  read_ended_.notify_all();
}

Task<void> Board::refresh() {
  follow_catalog();
  if (reads_.running() == 0) patience_ = node_.env().clock.now() + kWaitMax;
  for (const Part part : {Part::latest, Part::windows})
    if (!is_reading_[static_cast<size_t>(part)]) reads_.spawn(read_due(part));
  const Instant until = patience_;
  while ((is_reading_[0] || is_reading_[1]) && node_.env().clock.now() < until) co_await read_ended_.wait_until(until);
}

std::vector<TileView> Board::view(RoleId role) {
  follow_catalog();
  std::vector<TileView> views;
  std::vector<const TilePlan*> plans;
  if (!only_.is_within(limit_of(*schema_, role))) return views;  // its limit has changed while it waited
  for (const auto& slot : slots_) {
    if (!may_see(*schema_, role, slot->tile)) continue;
    const auto& [latest, windows] = slot->parts;
    TileView& view = views.emplace_back(slot->tile, latest.lines, windows.lines);
    view.error = !slot->plan ? slot->plan.error().detail : latest.error.empty() ? windows.error : latest.error;
    view.is_overdue = latest.lines && node_.env().clock.now() > latest.due + kOverdueAfter;
    plans.push_back(slot->plan ? &*slot->plan : nullptr);
  }
  add_alarms(node_.service<alerts::Alerts>(), views, plans, only_);
  return views;
}

Task<void> Board::stop() {
  is_stopping_ = true;
  for (const auto& [only, board] : limited_) board->is_stopping_ = true;
  co_return;
}

Task<Status> Board::join() {
  co_await reads_.join();
  for (const auto& [only, board] : std::exchange(limited_, {})) co_await board->reads_.join();
  co_return Status{};
}

FeatureSpec overview_spec() { return {.add_services = add_board, .entry_kinds = {tile_entries(), link_entries()}}; }

}  // namespace ringlet::overview
