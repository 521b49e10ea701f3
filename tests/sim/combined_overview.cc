// A tile on one series and column of k.t, which meets all that happens to that table. The model judges the time of its latest value.
// Every other audit looks at it as a viewer who is limited to that series.
#include "core/catalog/catalog_retry.h"
#include "core/features/overview/board.h"
#include "tests/sim/combined_features.h"

namespace ringlet::sim::combined {
namespace {

class OverviewFeature final : public Feature {
 public:
  explicit OverviewFeature(Scene& scene) : scene_(scene) {}

  Task<void> step(int /*round*/) override {
    if (!series_.empty()) {
      std::ignore = co_await scene_.ask([this](Node& node) { return look(node); });
    } else if (choose_cell()) {
      co_await scene_.insist("a tile is pinned", [this](Node& node) { return pin(node); });
    }
  }

  Task<void> audit(bool /*is_last*/) override {
    if (series_.empty() || !scene_.model.columns.contains(column_)) co_return;
    const int64_t began = scene_.now();
    is_limited_ = !is_limited_;
    for (int tries = 0; tries < 40 && !is_read_since(began); ++tries) {
      co_await scene_.sleep(tries == 0 ? millis(2) : seconds(2));
      std::ignore = co_await scene_.ask([this](Node& node) { return look(node); });
    }
    if (!is_read_since(began)) co_return scene_.violate("a tile is read", view_.error);
    const Reading reading = scene_.reading_since(began);
    const std::optional<int64_t> shown = view_.latest->all.at(0).time_ms;
    bool may_exist = !shown;
    for (const auto& [key, row] : scene_.model.rows()) {
      if (key.series != series_ || !row.contains(column_)) continue;
      const auto values = scene_.model.allowed(row.at(column_), reading);
      if (key.time_ms == shown) may_exist = std::ranges::any_of(values, is_reading);
      if (key.time_ms > shown && key.time_ms <= began / 1000 && std::ranges::all_of(values, is_reading))
        scene_.violate("a tile shows the latest reading", scene_.model.describe(key, column_, nullptr));
    }
    if (!may_exist) scene_.violate("a tile shows no removed reading", series_ + " at " + std::to_string(*shown));
  }

 private:
  static bool is_reading(const std::string* value) { return value != nullptr && !value->empty(); }

  bool is_read_since(int64_t time) const {
    return view_.error.empty() && view_.latest && view_.latest->read_ms > time / 1000 && !view_.latest->lacks_replicas;
  }

  bool choose_cell() {
    const TableRef table = scene_.table("t");
    for (const auto& [key, row] : scene_.model.rows()) {
      for (const auto& [name, history] : row) {
        const Column* column = table ? table->find(name) : nullptr;
        if (column == nullptr || key.time_ms == kStaticRow || !series::holds_numbers(*column->type)) continue;
        series_ = key.series;
        column_ = name;
        return true;
      }
    }
    return false;
  }

  Task<Status> pin(Node& node) const {
    const overview::Tile tile{
        .name = "tile",
        .keyspace = "k",
        .table = "t",
        .columns = {column_},
        .series = {overview::SeriesKey{{scene_.key(), series_}}},
        .is_chart = scene_.plan["overview"] == "a chart",
        .is_total = scene_.plan["overview"] == "a total" && node.catalog().format() >= overview::kTotalsFormat};
    return change_entry(node.catalog(), "a tile", [tile](const Schema&, const CatalogEntries& entries) {
      return overview::plan_tile(entries, kNewestFormat, tile, false);
    });
  }

  Task<Status> look(Node& node) {
    auto& shared = node.service<overview::Board>();
    CO_TRY(const auto limited, shared.limited_to({{{scene_.key(), {series_}}}}));
    overview::Board& board = is_limited_ ? *limited : shared;
    co_await board.refresh();
    const auto views = board.view(kNodeItself);
    view_ = views.empty() ? overview::TileView{.error = "the tile is gone"} : views[0];
    co_return Status{};
  }

  Scene& scene_;
  std::string series_, column_;
  overview::TileView view_;
  bool is_limited_ = false;
};

}  // namespace

FeatureRef overview_feature(Scene& scene, Writers&) {
  return scene.plan.has("overview") ? std::make_unique<OverviewFeature>(scene) : nullptr;
}

}  // namespace ringlet::sim::combined
