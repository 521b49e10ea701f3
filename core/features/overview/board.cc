// A read holds its slot and its plan, so the catalog may change meanwhile.
#include "core/features/overview/board.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "core/base/checksum.h"
#include "core/catalog/catalog.h"
#include "core/features/alerts/alerts.h"
#include "core/features/alerts/own_alerts.h"
#include "core/features/overview/display_links.h"
#include "core/features/overview/own_tiles.h"
#include "core/features/spec/feature_spec.h"
#include "core/node/node.h"
#include "core/query/limited_access.h"
#include "core/replication/rules/node_info.h"

namespace ringlet::overview {
namespace {

constexpr Duration kWaitMax = seconds(2), kOverdueAfter = seconds(30);
constexpr size_t kLimitedBoardsLeast = 64, kLimitedReadsMax = 128, kMemoryPerBoardByte = 16;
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

  void take(const alerts::Change& alert, uint64_t hash) {
    if (alert.series == alerts::kFailureSeries) return view_->failing_rules.push_back(alert.rule);
    for (const auto& [member, subject] : chosen_)
      if (member == hash) add(alert, subject);
    bool is_drawn = false;
    if (view_->latest)
      for (const Line& line : view_->latest->all) {
        if (!std::ranges::binary_search(line.members, hash)) continue;
        add(alert, line.subject);
        is_drawn = true;
      }
    if (covers_table_ && !is_drawn) add(alert, "series not shown");
  }

 private:
  void add(const alerts::Change& alert, const std::string& subject) {
    if (view_->alarms.empty() || view_->alarms.back().rule != alert.rule)
      view_->alarms.push_back({alert.rule, alert.since_ms, true});
    Alarm& alarm = view_->alarms.back();
    alarm.since_ms = std::min(alarm.since_ms, alert.since_ms);
    alarm.is_muted &= alert.is_muted;
    alarm.subjects.insert(subject);
  }

  TileView* view_;
  bool covers_table_;
  std::vector<std::pair<uint64_t, std::string>> chosen_;
};

void add_alarms(const alerts::Alerts& service, const std::vector<alerts::Rule>& rules, std::vector<TileView>& views,
                const std::vector<const TilePlan*>& plans, const TagLimit& only) {
  std::vector<std::optional<AlarmFinder>> of_tiles(views.size());
  const auto finders_for = [&](const alerts::Rule& rule) {
    std::vector<AlarmFinder*> finders;
    for (size_t i = 0; i < views.size(); ++i)
      if (plans[i] != nullptr && watches(rule, *plans[i]))
        finders.push_back(of_tiles[i] ? &*of_tiles[i] : &of_tiles[i].emplace(views[i], *plans[i]));
    return finders;
  };
  for (const alerts::Rule& rule : rules) {
    if (alerts::is_for_others(only, rule)) continue;
    std::optional<std::vector<AlarmFinder*>> finders;
    service.for_each_firing(rule, [&](const alerts::Change& alert) {
      if (!finders) finders = finders_for(rule);
      if (finders->empty()) return;
      if (only.is_set() && !(alert.series == alerts::kFailureSeries ? alerts::is_own_rule(only, rule)
                                                                    : alerts::is_own_series(only, alert.series)))
        return;
      const uint64_t hash = hash64(alert.series);
      for (AlarmFinder* finder : *finders) finder->take(alert, hash);
    });
  }
}

size_t bytes_of_lines(const Lines& lines) {
  size_t bytes = sizeof(Lines);
  for (const Line& line : lines.all)
    bytes += sizeof(Line) + line.subject.size() + (line.points.capacity() * sizeof(Point)) +
             (line.members.capacity() * sizeof(uint64_t));
  for (const std::string& warning : lines.warnings) bytes += warning.size();
  return bytes;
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

struct Board::Layout {
  // The places in `tiles` of those that a board shows.
  std::set<size_t> places_for(const TagLimit& only) const {
    std::set<size_t> places;
    if (!only.is_set()) {
      for (size_t i = 0; i < tiles.size(); ++i) places.insert(places.end(), i);
      return places;
    }
    places.insert(without_values.begin(), without_values.end());
    for (const auto& [tag, values] : only.tags)
      for (const std::string& value : values)
        if (const auto found = by_value.find(value); found != by_value.end())
          places.insert(found->second.begin(), found->second.end());
    std::erase_if(places, [&](size_t i) { return !is_own_tile(*tiles[i]->plan, only); });
    return places;
  }

  SchemaRef schema;
  CatalogEntriesRef entries;
  std::vector<alerts::Rule> rules{};
  std::vector<std::shared_ptr<const Planned>> tiles{};
  std::map<std::string, std::vector<size_t>> by_value{};  // see values_named_by()
  std::vector<size_t> without_values{};
};

Result<std::shared_ptr<Board>> Board::limited_to(const TagLimit& only) {
  if (!limited_.contains(only) && limited_reads_ >= kLimitedReadsMax)
    return fail(Errc::overloaded, "the tiles of too many viewers are being read: try again in a few seconds");
  std::shared_ptr<Board>& kept = limited_[only];
  if (!kept) kept = std::make_shared<Board>(*this, only);
  std::shared_ptr<Board> board = kept;
  board->asked_at_ = node_.env().clock.now();
  const auto use_of = [](const auto& one) {
    return std::pair(one.second.use_count() > 1 || one.second->reads_.running() != 0, one.second->asked_at_);
  };
  while (limited_.size() > kLimitedBoardsLeast && limited_bytes_ > node_.info().memory_bytes / kMemoryPerBoardByte) {
    const auto idlest = std::ranges::min_element(limited_, {}, use_of);
    if (use_of(*idlest).first) break;
    limited_bytes_ -= idlest->second->bytes_;
    limited_.erase(idlest);
  }
  return board;
}

void Board::count_bytes() {
  if (&root_ == this) return;
  size_t bytes = sizeof(Board) + (2 * only_.bytes());
  for (const auto& slot : slots_) {
    bytes += sizeof(Slot) + sizeof(Planned);  // an idle board keeps former plans alive
    for (const Kept& kept : slot->parts) bytes += kept.lines ? bytes_of_lines(*kept.lines) : 0;
  }
  root_.limited_bytes_ += bytes - std::exchange(bytes_, bytes);
}

const std::shared_ptr<const Board::Layout>& Board::current_layout() {
  const Catalog& catalog = node_.catalog();
  if (layout_ && layout_->schema == catalog.schema() && layout_->entries == catalog.entries()) return layout_;
  auto layout = std::make_shared<Layout>(catalog.schema(), catalog.entries());
  layout->rules = alerts::rules_in(*layout->entries);
  for (const Tile& tile : tiles_in(*layout->entries)) {
    const size_t place = layout->tiles.size();
    layout->tiles.push_back(std::make_shared<const Planned>(tile, plan_reads(tile, *layout->schema)));
    const Result<TilePlan>& plan = layout->tiles.back()->plan;
    if (!plan) continue;
    const std::set<std::string> values = values_named_by(*plan);
    if (values.empty()) layout->without_values.push_back(place);
    for (const std::string& value : values) layout->by_value[value].push_back(place);
  }
  layout_ = std::move(layout);
  return layout_;
}

void Board::follow_catalog() {
  const std::shared_ptr<const Layout> layout = root_.current_layout();
  if (followed_.lock() == layout) return;
  followed_ = layout;
  std::map<std::string, std::shared_ptr<Slot>> former;
  for (const auto& slot : std::exchange(slots_, {})) former[slot->planned->tile.name] = slot;
  for (const size_t place : layout->places_for(only_)) {
    const auto& [tile, plan] = *layout->tiles[place];
    const std::shared_ptr<Slot>& slot = former[tile.name];
    const bool is_same = slot && slot->planned->tile == tile && plan && slot->planned->plan &&
                         slot->planned->plan->table->id == plan->table->id;
    slots_.push_back(is_same ? slot : std::make_shared<Slot>());
    slots_.back()->planned = layout->tiles[place];
  }
  count_bytes();
}

Task<void> Board::read_due(Part part) {
  const Clock& clock = node_.env().clock;
  const auto index = static_cast<size_t>(part);
  const auto slots = slots_;
  const size_t limited = &root_ == this ? 0 : 1;
  is_reading_[index] = true;
  root_.limited_reads_ += limited;
  for (const auto& slot : slots) {
    Kept& kept = slot->parts[index];
    const std::shared_ptr<const Planned> planned = slot->planned;
    const auto& [tile, plan] = *planned;
    const Instant began = clock.now();
    if (root_.is_stopping_ || !plan || began < kept.due || (part == Part::windows && !tile.is_chart)) continue;
    auto lines = co_await read_tile(node_, *plan, part, root_.is_stopping_, only_);
    kept.due = clock.now() + rest_after(part, tile, slots.size(), clock.now() - began, !lines);
    kept.error = lines ? "" : lines.error().detail;
    if (lines) kept.lines = std::make_shared<const Lines>(*std::move(lines));
  }
  count_bytes();
  root_.limited_reads_ -= limited;
  is_reading_[index] = false;
  read_ended_.notify_all();
}

Task<void> Board::refresh() {
  follow_catalog();
  if (reads_.running() == 0) patience_ = node_.env().clock.now() + kWaitMax;
  const bool may_read = &root_ == this || root_.limited_reads_ < kLimitedReadsMax;
  for (const Part part : {Part::latest, Part::windows})
    if (may_read && !is_reading_[static_cast<size_t>(part)]) reads_.spawn(read_due(part));
  const Instant until = patience_;
  while ((is_reading_[0] || is_reading_[1]) && node_.env().clock.now() < until) co_await read_ended_.wait_until(until);
}

std::vector<TileView> Board::view(RoleId role) {
  follow_catalog();
  const Layout& layout = *root_.layout_;
  std::vector<TileView> views;
  std::vector<const TilePlan*> plans;
  if (!only_.is_within(limit_of(*layout.schema, role))) return views;  // its limit has changed while it waited
  for (const auto& slot : slots_) {
    const auto& [tile, plan] = *slot->planned;
    if (!may_see(*layout.schema, role, tile)) continue;
    const auto& [latest, windows] = slot->parts;
    TileView& view = views.emplace_back(tile, latest.lines, windows.lines);
    view.error = !plan ? plan.error().detail : latest.error.empty() ? windows.error : latest.error;
    view.is_overdue = latest.lines && node_.env().clock.now() > latest.due + kOverdueAfter;
    plans.push_back(plan ? &*plan : nullptr);
  }
  add_alarms(node_.service<alerts::Alerts>(), layout.rules, views, plans, only_);
  return views;
}

Task<void> Board::stop() {
  is_stopping_ = true;
  co_return;
}

Task<Status> Board::join() {
  co_await reads_.join();
  for (const auto& [only, board] : std::exchange(limited_, {})) co_await board->reads_.join();
  co_return Status{};
}

FeatureSpec overview_spec() { return {.add_services = add_board, .entry_kinds = {tile_entries(), link_entries()}}; }

}  // namespace ringlet::overview
