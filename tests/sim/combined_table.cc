// The table of the combined simulation: it is created, altered, flushed and compacted, and then read by scans, slices, aggregates,
// exports, its index and its change log.
#include <algorithm>
#include <ranges>

#include "core/catalog/catalog.h"
#include "tests/sim/combined_features.h"
#include "tests/sim/figures.h"

namespace ringlet::sim::combined {
namespace {

constexpr const char* kReadable = "every acknowledged value is readable, or was removed by a stated rule";
constexpr size_t kColumnsMax = 8;

class TableFeature final : public Feature {
 public:
  TableFeature(Scene& scene, Writers& writers)
      : scene_(scene), plan_(scene.plan), model_(scene.model), writers_(writers) {}

  Task<void> step(int round) override {
    if (round == 0) co_return co_await create();
    if (scene_.cluster.size() > 1 && round % 8 == 0) co_await check_export();  // a node may be down, or just back
    if (plan_["changes"].contains("options") && scene_.chance(35)) co_await change_option();
    if (plan_["changes"].contains("columns") && scene_.chance(25)) co_await change_columns();
    if (plan_.has("index") && scene_.chance(8)) co_await change_index();
    for (size_t m = 0; m < scene_.cluster.size(); ++m)
      if (scene_.chance(55)) scene_.background.spawn(maintain(m));
  }

  Task<void> audit(bool is_last) override {
    co_await check_scan();
    for (size_t m = 0; is_last && m < scene_.cluster.size(); ++m) co_await maintain(m);
    if (is_last) co_await check_scan();
    const auto& rows = model_.rows();
    for (int i = 0; i < 3 && !rows.empty(); ++i) {
      const auto& [key, row] = *std::next(rows.begin(), static_cast<std::ptrdiff_t>(scene_.below(rows.size())));
      co_await check_series(key.series);
      co_await check_count(key.series, false);
      if (i == 0) co_await check_count(key.series, true);
      if (const auto cell = row.find(indexed_); cell != row.end() && cell->second.front().value)
        co_await check_index(*cell->second.front().value);
    }
    if (plan_["cdc"] == "true" && scene_.cluster.size() == 1) co_await check_change_log();
    scene_.settle_limits();
  }

  Task<void> before_exchange() override { return check_export(); }
  Task<void> after_exchange(bool /*has_lost_parts*/) override { return check_export(); }

 private:
  // --- schema -----------------------------------------------------------------------------------------------------------

  const ColumnType& draw_type() {
    const std::string& types = plan_["types"];
    const auto last = types == "numbers"   ? ColumnType::Kind::number
                      : types == "scalars" ? ColumnType::Kind::scalar
                                           : ColumnType::Kind::collection;
    for (;;) {
      const ColumnType& type = column_types()[scene_.below(column_types().size())];
      if (type.kind <= last && (type.is_natural || scene_.chance(50))) return type;
    }
  }

  Task<void> create() {
    co_await scene_.execute("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': " +
                            plan_["nodes"] + "}");
    const std::string &creator = plan_["created by"], options = plan_.table_options();
    scene_.note_options();
    model_.columns["value"] = {&column_type("double")};
    if (scene_.has_tags()) model_.columns["host"] = {&column_type("text"), true};
    if (creator == "line protocol") co_await writers_.create_by_line_protocol();
    if (creator.starts_with("cql")) {
      const bool has_nanos = !creator.contains("without nanos");
      std::string with = creator.contains("descending") ? "CLUSTERING ORDER BY (time DESC, nanos DESC)" : "";
      with += (with.empty() || options.empty() ? "" : " AND ") + options;
      co_await scene_.execute("CREATE TABLE k.t (" + scene_.key() + " text, time timestamp, value double, " +
                              (has_nanos ? "nanos int, " : "") + "PRIMARY KEY (" + scene_.key() +
                              (has_nanos ? ", time, nanos))" : ", time))") + (with.empty() ? "" : " WITH " + with));
    }
    if (creator == "mqtt") co_await writers_.add_mqtt_rule("new/{" + scene_.key() + "}");

    if (!creator.starts_with("cql") && !options.empty()) co_await scene_.execute("ALTER TABLE k.t WITH " + options);
    log_since_ = scene_.now();

    if (plan_["statics"].contains("value")) model_.columns["level"] = {&column_type("double"), true};
    if (plan_["rows"] == "large") model_.columns["note"] = {&column_type(scene_.chance(50) ? "text" : "blob")};
    for (size_t count = scene_.below(4); count > 0; --count) model_.columns[next_name()] = {&draw_type()};
    for (const auto& [name, column] : model_.columns)
      co_await scene_.execute("ALTER TABLE k.t ADD IF NOT EXISTS " + name + " " + column.type->name +
                              (column.is_static ? " STATIC" : ""));
    co_await writers_.add_mqtt_rule(scene_.has_tags() ? "d/{host}" : "d/{device}");
    if (plan_.has("index")) co_await change_index();
  }

  std::string next_name() { return (plan_["payloads"] == "plain" ? "c" : "c_") + std::to_string(columns_made_++); }

  Task<void> change_option() {
    co_await scene_.join_background();
    const std::string name = scene_.plan.redraw(Scope::option, scene_.dice);
    if (name == "cdc") log_since_ = kEndOfTime;
    if (!plan_.has(name) || (name == "cdc" && plan_[name] == "false" && scene_.needs_change_log)) co_return;
    scene_.note_options();
    co_await scene_.execute("ALTER TABLE k.t WITH " + name + " = " + plan_[name]);
    if (name == "cdc") log_since_ = scene_.now();
    add_figure("combined: options changed");
  }

  Task<void> change_columns() {
    add_figure("combined: columns changed");
    const std::string name = "c" + std::to_string(scene_.below(columns_made_ + 1));
    if (const auto gone = dropped_.extract(name)) {
      co_await writers_.add_column(name, *gone.mapped());
    } else if (model_.columns.contains(name) && name != indexed_ && scene_.chance(50)) {
      const int64_t began = scene_.now();
      co_await scene_.execute("ALTER TABLE k.t DROP IF EXISTS " + name);
      dropped_[name] = model_.columns.extract(name).mapped().type;
      model_.clear(began, name);
    } else if (model_.columns.size() < kColumnsMax) {
      co_await writers_.add_column(next_name(), draw_type());
    }
  }

  Task<void> change_index() {
    if (!indexed_.empty()) co_await scene_.execute("DROP INDEX IF EXISTS k.by_value");
    indexed_ = "value";
    for (const auto& [name, column] : model_.columns)
      if (column.type->kind <= ColumnType::Kind::scalar && !column.is_static && name != "note" &&
          column.type != &column_type("blob") && scene_.chance(30))
        indexed_ = name;
    co_await scene_.execute("CREATE INDEX IF NOT EXISTS by_value ON k.t (" + indexed_ + ")" +
                            (plan_["index"] == "sai" ? " USING 'sai'" : ""));
  }

  // A flush, and perhaps a rewrite. Power may fail meanwhile, so the reads judge the outcome.
  Task<void> maintain(size_t m) {
    const size_t kind = scene_.below(12);
    const Duration delay = millis(static_cast<int64_t>(scene_.dice.below(30)));
    co_await scene_.sleep(delay);
    const auto work = [this, m, kind](Node& node) -> Task<Status> {
      constexpr FileWork kRewrites[] = {FileWork::upgrade_all, FileWork::scrub};
      NodeDriver& driver = scene_.cluster.node(m);
      const TableRef table = node.catalog().schema()->table("k", "t");
      if (!table) co_return Status{};
      CO_TRY_STATUS(co_await driver.flush(*table));
      if (kind < 2) CO_TRY_STATUS(co_await driver.work_on_files(*table, kRewrites[kind]));
      if (kind >= 2 && kind < 5) CO_TRY_STATUS(co_await driver.compact(*table));
      co_return Status{};
    };
    const Status done = co_await scene_.cluster.ask(m, work);
    scene_.trace("node " + std::to_string(m) +
                 (kind < 2   ? " rewrote"
                  : kind < 5 ? " compacted"
                             : " flushed") +
                 (done ? "" : " in vain: " + done.error().detail));
  }

  // --- checks -----------------------------------------------------------------------------------------------------------

  Task<void> check_rows(std::string query, std::string series) {
    const int64_t began = scene_.now();
    const auto page_rows = static_cast<int32_t>(scene_.chance(30) ? 37 : 5000);
    const Rows rows = co_await scene_.read({.text = query, .page_rows = page_rows}, model_);
    const std::string difference = model_.first_difference(rows, scene_.reading_since(began), series);
    if (!difference.empty()) scene_.violate(kReadable, query + ": " + difference);
    add_figure("combined: rows read and judged", rows.size());
  }

  Task<void> check_scan() { return check_rows("SELECT * FROM k.t", ""); }

  // The requests of `ringlet export`.
  static Task<Status> export_from(Node& node, Records& records, std::string& gap) {
    const Select gaps{.text = "SELECT * FROM system_views.read_gaps WHERE keyspace_name = 'k'",
                      .level = Consistency::one};
    Records before, after;
    CO_TRY_STATUS(co_await select_on(node, gaps, before));
    CO_TRY_STATUS(co_await select_on(
        node, {.text = "SELECT * FROM k.t", .level = Consistency::local_quorum, .page_rows = 300}, records));
    CO_TRY_STATUS(co_await select_on(node, gaps, after));
    gap = (before.empty() ? "" : before.front()["unrepaired"]) + (after.empty() ? "" : after.front()["unrepaired"]);
    co_return Status{};
  }

  Task<void> check_export() {
    const int64_t began = scene_.now();
    Records records;
    std::string gap;
    co_await scene_.insist("export", [&](Node& node) { return export_from(node, records, gap); });
    const Rows rows = scene_.rows_in(records, model_);
    const std::string difference =
        gap.empty() ? model_.first_difference(rows, scene_.reading_since(began)) : model_.first_invented(rows);
    if (!difference.empty()) scene_.violate("an export that names no gap is complete", difference);
    add_figure(gap.empty() ? "combined: complete exports" : "combined: exports that name a gap");
  }

  // The second read may come from a cache.
  Task<void> check_series(std::string series) {
    const std::string query = "SELECT * FROM k.t" + scene_.where(series);
    co_await check_rows(query, series);
    co_await check_rows(query + (scene_.chance(50) ? " ORDER BY time DESC" : " ORDER BY time ASC"), series);
  }

  // Aggregates read column blocks without making rows of them, on the shards and replicas that have them.
  Task<void> check_count(std::string series, bool scans_windows) {
    const int64_t began = scene_.now();
    const std::string rest = scans_windows ? " GROUP BY " + scene_.key() + ", floor(time, 10s)" : scene_.where(series);
    Records answer = co_await scene_.select({"SELECT " + scene_.key() + ", count(value) AS n FROM k.t" + rest});
    const Reading reading = scene_.reading_since(began);
    Interval bounds;
    for (const auto& [key, row] : model_.rows()) {
      if (key.series != series || !row.contains("value")) continue;
      const auto values = model_.allowed(row.at("value"), reading);
      const auto nulls = static_cast<size_t>(std::ranges::count(values, nullptr));
      bounds.from += nulls == 0 ? 1 : 0;
      bounds.to += nulls < values.size() ? 1 : 0;
    }
    int64_t count = answer.empty() && !scans_windows ? -1 : 0;
    for (auto& group : answer) count += !scans_windows || group[scene_.key()] == series ? integer_of(group.at("n")) : 0;
    if (count < bounds.from || count > bounds.to)
      scene_.violate("an aggregate counts the readable values", series + " has " + std::to_string(count) + ", not " +
                                                                    std::to_string(bounds.from) + " to " +
                                                                    std::to_string(bounds.to));
  }

  Task<void> check_index(std::string value) {
    const int64_t began = scene_.now();
    const Rows found = co_await scene_.read({"SELECT * FROM k.t WHERE " + indexed_ + " = ?", {value}}, model_);
    const Reading reading = scene_.reading_since(began);
    const auto is_it = [&value](const std::string* one) { return one != nullptr && *one == value; };
    for (const auto& [key, row] : model_.rows()) {
      const auto cell = row.find(indexed_);
      if (cell == row.end()) continue;
      const auto values = model_.allowed(cell->second, reading);
      const std::string* const shown = value_in(found, key, indexed_);
      if (found.contains(key) ? !is_it(shown) || std::ranges::none_of(values, is_it)
                              : std::ranges::all_of(values, is_it))
        scene_.violate("an index finds exactly the rows with its value", model_.describe(key, indexed_, shown));
    }
    add_figure("combined: index queries");
  }

  Task<void> check_change_log() {
    std::set<std::pair<RowKey, std::string>> logged;
    for (auto& record : co_await scene_.select(
             {.text = "SELECT " + scene_.key() + ", time, value FROM k.t_cdc_log", .level = Consistency::one}))
      logged.emplace(RowKey{record[scene_.key()], integer_of(record["time"])}, record["value"]);
    for (const auto& [key, row] : model_.rows()) {
      const auto cell = row.find("value");
      if (cell == row.end()) continue;
      for (const Version& version : cell->second | std::views::reverse) {
        const Write& write = model_.write_of(version);
        if (version.is_local) break;
        if (version.value && write.is_sure() && write.time.from > log_since_ && !logged.contains({key, *version.value}))
          scene_.violate("the change log has every acknowledged write", model_.describe(key, "value", nullptr));
      }
    }
    add_figure("combined: changes read", logged.size());
  }

  Scene& scene_;
  const Plan& plan_;
  Model& model_;
  Writers& writers_;
  size_t columns_made_ = 0;
  std::map<std::string, const ColumnType*> dropped_;
  std::string indexed_;
  int64_t log_since_ = 0;
};

}  // namespace

FeatureRef table_feature(Scene& scene, Writers& writers) { return std::make_unique<TableFeature>(scene, writers); }

}  // namespace ringlet::sim::combined
