// The dimensions, and the options and settings that are left out.
#include "tests/sim/combined_plan.h"

#include <algorithm>
#include <cstdlib>
#include <ranges>

#include "core/base/checksum.h"
#include "core/base/must.h"
#include "core/replication/rules/guardrails.h"

namespace ringlet::sim::combined {
namespace {

// Every guardrail warns at once, and none rejects a statement.
std::string warning_guardrails() {
  std::string table;
  for (size_t i = 0; i < kGuardrails; ++i)
    table += (i == 0 ? "{" : ", ") + std::string(name_of(static_cast<Guardrail>(i))) + "_warn_threshold = 1";
  return table + "}";
}

std::vector<Dimension> table_option_dimensions() {
  constexpr Scope kOption = Scope::option;
  return {
      {kOption,
       "compression",
       {kUnset, "{'enabled': false}", "{'class': 'LZ4Compressor', 'chunk_length_in_kb': 4}",
        "{'class': 'LZ4Compressor', 'lz4_compressor_type': 'high', 'lz4_high_compressor_level': 12}",
        "{'class': 'ZstdCompressor'}", "{'class': 'ZstdCompressor', 'compression_level': 1, 'chunk_length_in_kb': 64}",
        "{'class': 'ZstdCompressor', 'compression_level': 9, 'chunk_length_in_kb': 1}",
        "{'class': 'DeflateCompressor'}", "{'class': 'NoopCompressor'}"}},
      {kOption,
       "compaction",
       {kUnset, "{'class': 'SizeTieredCompactionStrategy', 'min_threshold': 2}",
        "{'class': 'SizeTieredCompactionStrategy', 'enabled': false}",
        "{'class': 'SizeTieredCompactionStrategy', 'tombstone_compaction_interval': 1, 'tombstone_threshold': 0.01}",
        "{'class': 'LeveledCompactionStrategy', 'sstable_size_in_mb': 1, 'fanout_size': 2}",
        "{'class': 'TimeWindowCompactionStrategy', 'compaction_window_unit': 'MINUTES', 'compaction_window_size': 5}",
        "{'class': 'UnifiedCompactionStrategy', 'scaling_parameters': 'T2', 'min_sstable_size': '0B'}"}},
      {kOption, "caching", {kUnset, "{'keys': 'NONE'}", "{'rows_per_partition': 'ALL'}", "{'rows_per_partition': 10}"}},
      {kOption, "default_time_to_live", {kUnset, kUnset, kUnset, "0", "400", "3000"}},
      {kOption,
       "retention",
       {kUnset, kUnset, "{}", "{'max_age': '30s'}", "{'max_age': '900s'}", "{'max_bytes': '1M'}",
        "{'max_age': '2000s', 'max_bytes': '1M'}"}},
      {kOption, "cdc", {kUnset, "false", "true", "{'enabled': true, 'ttl': 60, 'max_bytes': 65536}"}},
      {kOption, "gc_grace_seconds", {kUnset, kUnset, "864000", "0", "120"}},
      {kOption,
       "tombstone_gc",
       {kUnset, kUnset, "{'mode': 'timeout'}", "{'mode': 'repair'}", "{'mode': 'disabled'}",
        "{'mode': 'immediate', 'propagation_delay_in_seconds': 1}"}},
      {kOption, "bloom_filter_fp_chance", {kUnset, "0.0001", "1.0"}},
      {kOption, "crc_check_chance", {kUnset, "0.0", "1.0"}},
      {kOption, "min_index_interval", {kUnset, "1", "128"}},
      {kOption, "max_index_interval", {kUnset, "128", "4096"}},
      {kOption, "memtable_flush_period_in_ms", {kUnset, "0", "60000"}},
      {kOption, "in_memory", {kUnset, "false", "true"}},
      {kOption, "incremental_backups", {kUnset, kUnset, "true", "false"}},
      {kOption, "allow_auto_snapshot", {kUnset, "true", "false"}},
      {kOption, "speculative_retry", {kUnset, "'ALWAYS'", "'NEVER'", "'1ms'"}},
      {kOption, "additional_write_policy", {kUnset, "'ALWAYS'", "'NEVER'"}},
      {kOption, "read_repair", {kUnset, "'BLOCKING'", "'NONE'"}},
      {kOption, "series", {kUnset, "{}", "{'time': 'time'}"}},
      {kOption, "comment", {kUnset, "'readings'"}},
      {kOption, "extensions", {kUnset, "{}", "{'owner': 0x01}"}},
  };
}

std::vector<Dimension> setting_dimensions() {
  constexpr Scope kSetting = Scope::setting;
  return {
      {kSetting, "memory", {kUnset, "'56M'"}},
      {kSetting, "shards", {"1", "2"}},
      {kSetting, "log-mode", {kUnset, kUnset, "'periodic'"}},
      {kSetting, "log-period-ms", {kUnset, "50"}, "--log-mode"},
      {kSetting, "log-window-us", {kUnset, "3000"}},
      {kSetting, "shared-syncs", {kUnset, kUnset, "true"}},
      {kSetting, "compaction", {kUnset, kUnset, "false"}},
      {kSetting, "compaction-rate", {kUnset, "'0'", "'2M'"}},
      {kSetting, "transfer-rate", {kUnset, "'2M'"}},
      {kSetting, "flash-write-budget", {kUnset, "'10M'"}},
      {kSetting, "auto-snapshot-hours", {kUnset, "0", "1"}},
      {kSetting, "verify-every", {kUnset, "'0'", "'5m'"}},
      {kSetting, "incremental-backups", {kUnset, "'on'", "'off'"}},
      {kSetting, "telemetry", {kUnset, "false", "false"}},
      {kSetting, "clock-trusted", {kUnset, "true"}},
      {kSetting, "timestamp-ahead-hours-max", {kUnset, "0", "1"}},
      {kSetting, "tombstone-warn-threshold", {kUnset, "1"}},
      {kSetting, "batch-size-warn-threshold", {kUnset, "'1'"}},
      {kSetting, "unlogged-batch-across-partitions-warn-threshold", {kUnset, "1"}},
      {kSetting, "slow-query-ms", {kUnset, "0", "1"}},
      {kSetting, "guardrails", {kUnset, warning_guardrails()}},
  };
}

std::vector<Dimension> scene_dimensions() {
  constexpr Scope kScene = Scope::scene;
  return {
      {kScene, "nodes", {"1", "1", "1", "1", "3"}},
      {kScene, "power cuts", {kUnset, "between operations", "within operations", "within operations"}},
      {kScene, "changes", {kUnset, "options", "columns", "options and columns", "options and columns"}},

      {kScene, "created by", {"cql", "cql, descending", "cql, without nanos", "line protocol", "mqtt"}},
      {kScene, "types", {"numbers", "scalars", "all"}},
      {kScene, "statics", {kUnset, "a tag", "a tag and a value"}},
      {kScene, "index", {kUnset, "plain", "sai"}},

      {kScene, "writers", {"cql", "line protocol", "mqtt", "all", "all"}},
      {kScene, "requests", {"one series", "several series"}},
      {kScene, "payloads", {"plain", "as devices send them"}},
      {kScene, "shared topic", {kUnset, kUnset, "with device times", "with arrival times"}},
      {kScene, "broker", {kUnset, kUnset, kUnset, "MQTT 5", "MQTT 3.1.1"}},
      {kScene, "broker rules", {kUnset, "bound", "bound, with a source column", "shared, with a source column"}},
      {kScene, "meter", {kUnset, kUnset, "yes", "with keyspace retention"}},
      {kScene, "series length", {"long", "short", "long and short"}},
      {kScene, "rows", {"dense", "sparse", "large"}},
      {kScene, "values", {"steady", "walk", "random"}},
      {kScene, "times", {"in order", "some late"}},
      {kScene, "edits", {kUnset, "overwrites", "overwrites and deletes"}},
      {kScene, "write ttl", {kUnset, kUnset, "20", "600"}},
      {kScene, "pause ms", {"0", "2"}},

      {kScene, "overview", {kUnset, kUnset, kUnset, "a total", "a value", "a chart"}},
      {kScene, "alerts", {kUnset, kUnset, kUnset, "yes", "with outages"}},

      {kScene, "rollup", {kUnset, "from the start", "from the start", "later"}},
      {kScene, "rollup seconds", {"10", "60", "300"}, "rollup"},
      {kScene, "rollup columns", {"all", "all", "named"}, "rollup"},

      {kScene, "alerts at a hub", {kUnset, "at once", "every 5", "every 600"}, "alerts"},
      {kScene, "uplink", {kUnset, "from the start", "from the start", "later, with a copy"}},
      {kScene, "uplink tables", {"source", "source and roll-up"}, "uplink"},
      {kScene, "uplink keep-bytes", {kUnset, "4096", "300000"}, "uplink"},
      {kScene, "uplink keep seconds", {kUnset, kUnset, "600"}, "uplink"},
      {kScene, "uplink append-only", {kUnset, kUnset, "yes"}, "uplink"},
      {kScene, "uplink create-table", {kUnset, "yes", "yes", "without permission"}, "uplink"},
      {kScene, "uplink rate", {kUnset, "1000000"}, "uplink"},
      {kScene, "uplink every seconds", {kUnset, kUnset, "2", "60"}, "uplink"},
      {kScene, "uplink gather seconds", {kUnset, "5"}, "uplink"},
      {kScene, "uplink monthly bytes", {kUnset, kUnset, "100000"}, "uplink"},
      {kScene, "uplink site", {kUnset, "north"}, "uplink"},
      {kScene, "uplink wildcard", {kUnset, "if it creates tables"}, "uplink"},
      {kScene, "uplink to a hub", {kUnset, kUnset, "yes", "with a daily limit of 100000"}, "uplink"},
      {kScene, "hub offers a setup", {kUnset, "yes"}, "uplink"},
      {kScene, "hub offers an update", {kUnset, "yes"}, "uplink"},
      {kScene, "uplink to a url", {kUnset, kUnset, "line protocol", "json"}},
      {kScene, "target", {"steady", "outages", "outages", "lossy link", "full at times"}, "uplink"},

      {kScene, "backup", {kUnset, "snapshot", "incremental", "remote", "remote, encrypted"}},
      {kScene, "mistake", {kUnset, "delete", "truncate", "drop"}, "backup"},
      {kScene, "restore until", {kUnset, "yes"}, "backup"},
      {kScene, "housekeeping", {kUnset, kUnset, "InfluxQL"}},
      {kScene, "short retention", {kUnset, kUnset, "undone"}},

      // Only for three nodes.
      {kScene,
       "corruption",
       {kUnset, kUnset, "bits of the log", "truncated log", "a bit of an sstable", "truncated sstable"}},
      {kScene, "names", {kUnset, "advertised", "--members"}},  // with names, a start may change the address
      {kScene, "hung disks", {kUnset, "one", "two at times", "two at times"}},
      {kScene, "last replication factor", {"1", "'auto'", "2", "3"}},
      {kScene, "exchanged nodes", {"1", "1", "2"}},
      {kScene, "corrupt metadata", {kUnset, "a bit", "truncated"}},  // with --members, it is why they are exchanged
  };
}

size_t first_draw(uint64_t seed, const Dimension& dimension) {
  const std::string key =
      std::to_string(seed) + " " + std::to_string(static_cast<int>(dimension.scope)) + dimension.name;
  return static_cast<size_t>(hash64(key) % dimension.values.size());
}

// A setting and an option may have one name.
std::string key_of(const Dimension& dimension) {
  return dimension.scope == Scope::setting ? "--" + dimension.name : dimension.name;
}

std::string padded(const std::string& text, size_t width) {
  return std::string(width - std::min(width, text.size()), ' ') + text;
}

// For each dimension and seed, the first index of the value that was drawn; kInactive where it had no effect.
constexpr uint8_t kInactive = 255;
std::vector<std::vector<uint8_t>> draws_of(uint64_t first_seed, uint64_t last_seed) {
  std::vector<std::vector<uint8_t>> draws(dimensions().size());
  for (uint64_t seed = first_seed; seed <= last_seed; ++seed) {
    const Plan plan(seed);
    for (size_t d = 0; d < draws.size(); ++d) {
      const Dimension& dimension = dimensions()[d];
      const auto value = std::ranges::find(dimension.values, plan[key_of(dimension)]) - dimension.values.begin();
      draws[d].push_back(dimension.needs.empty() || plan.has(dimension.needs) ? static_cast<uint8_t>(value)
                                                                              : kInactive);
    }
  }
  return draws;
}

// The count of the rarest pair of values of two dimensions. `a` comes after `b` in the list, so it may need `b`.
uint64_t rarest_pair(const Dimension& a, const Dimension& b, const std::vector<uint8_t>& of_a,
                     const std::vector<uint8_t>& of_b, std::vector<std::string>& missing) {
  std::map<std::pair<std::string, std::string>, uint64_t> counts;
  std::vector<uint64_t> by_index(a.values.size() * b.values.size());
  for (size_t s = 0; s < of_a.size(); ++s)
    if (of_a[s] < a.values.size() && of_b[s] < b.values.size()) ++by_index[(of_a[s] * b.values.size()) + of_b[s]];
  for (size_t i = 0; i < by_index.size(); ++i)
    counts[{a.values[i / b.values.size()], b.values[i % b.values.size()]}] += by_index[i];
  uint64_t rarest = UINT64_MAX;
  for (const auto& [pair, count] : counts) {
    if (a.needs == key_of(b) && pair.second == kUnset) continue;
    rarest = std::min(rarest, count);
    if (count == 0) missing.push_back(key_of(a) + "=" + pair.first + " with " + key_of(b) + "=" + pair.second);
  }
  return rarest;
}

}  // namespace

const std::vector<Dimension>& dimensions() {
  static const std::vector<Dimension> all = [] {
    std::vector<Dimension> list = table_option_dimensions();
    std::ranges::move(setting_dimensions(), std::back_inserter(list));
    std::ranges::move(scene_dimensions(), std::back_inserter(list));
    return list;
  }();
  return all;
}

const std::map<std::string, std::string>& left_out(Scope scope) {
  static const std::map<std::string, std::string> options = {{"memtable", "it has only one value"}};
  constexpr const char* kListener = "the simulator has no listeners, and calls the services behind them";
  constexpr const char* kDialled = "the simulator replaces outgoing connections; tests/compat/alerts has a real proxy";
  constexpr const char* kLabel = "it is only a label";
  constexpr const char* kLog = "it belongs to the process's log, which the simulator replaces";
  constexpr const char* kRejects = "it only rejects a request, which is then not acknowledged";
  constexpr const char* kDirectory = "the simulated disk is the data directory";
  constexpr const char* kJoin = "the dimension `nodes` forms the ring with it";
  constexpr const char* kNames = "the dimension `names` sets it";
  static const std::map<std::string, std::string> settings = {
      {"data", kDirectory},
      {"must-exist", kDirectory},
      {"listen", kListener},
      {"http-listen", kListener},
      {"host-names", kListener},
      {"advertise", kListener},
      {"cql-port", kListener},
      {"http-port", kListener},
      {"mqtt-port", kListener},
      {"peer-port", kListener},
      {"tls-cert", kListener},
      {"tls-key", kListener},
      {"tls-client-ca", kListener},
      {"insecure-listen", kListener},
      {"device-subnet", kListener},
      {"proxy", kDialled},
      {"proxy-password-file", kDialled},
      {"proxy-bypass", kDialled},
      {"admin-password-file", "it reads a real file, and logins decide only who may write"},
      {"setup", "it reads a real file; setup_sim_test.cc applies the drawn configurations"},
      {"hub-setup-key", "the scene 'hub offers a setup' sets it"},
      {"hub-offline-key", "the scene 'hub offers a setup' sets it"},
      {"hub-setup-admin", "it only lifts a check of a hub's setup"},
      {"hub-diagnose", "a diagnosis changes nothing"},
      {"setup-secrets", "it names a real directory"},
      {"join", kJoin},
      {"token", kJoin},
      {"advertise-name", kNames},
      {"members", kNames},
      {"ring-secret-file", kNames},
      {"witness", "a witness stores no rows; witness_sim_test.cc has its rings"},
      {"restored", "older_copy_sim_test.cc has the directories that go back"},
      {"export-only", "such a node takes no writes and runs no services"},
      {"finalize-after-hours", "a new node has the newest format; upgrade_sim_test.cc begins with older ones"},
      {"name", kLabel},
      {"cluster-name", kLabel},
      {"dc", "each of the three nodes has every row, wherever it is; the storms draw data centers"},
      {"rack", "each of the three nodes has every row, wherever it is"},
      {"log-format", kLog},
      {"log-level", kLog},
      {"tombstone-failure-threshold", "a lower one rejects the reads that check the model"},
      {"batch-size-fail-threshold", kRejects},
      {"ingest-tables-max", kRejects},
      {"strict-cassandra", kRejects},
      {"for-tests", "it only chooses the defaults of other settings"},
  };
  MUST(scope != Scope::scene);
  return scope == Scope::option ? options : settings;
}

Plan::Plan(uint64_t seed) {
  for (const Dimension& dimension : dimensions())
    values_[key_of(dimension)] = dimension.values[first_draw(seed, dimension)];
  const char* const given = std::getenv("RINGLET_COMBINED_SET");
  for (const auto part : std::views::split(std::string_view(given == nullptr ? "" : given), ';')) {
    const std::string_view text(part);
    const std::string name(text.substr(0, text.find('=')));
    MUST(text.contains('=') && values_.contains(name));
    values_[name] = fixed_[name] = text.substr(name.size() + 1);
  }
}

int64_t Plan::number(const std::string& name, const std::string& key) const {
  const std::string& value = (*this)[name];
  const size_t digits = value.find_first_of("0123456789", value.find(key));
  return digits == std::string::npos ? 0 : std::stoll(value.substr(digits));
}

const std::string& Plan::redraw(Scope scope, Rng& dice) {
  for (;;) {
    const Dimension& dimension = dimensions()[static_cast<size_t>(dice.below(dimensions().size()))];
    // Dimensions with more values change more often.
    const auto index = static_cast<size_t>(dice.below(std::max<size_t>(dimension.values.size(), 8)));
    if (dimension.scope != scope || index >= dimension.values.size()) continue;
    if (scope == Scope::option && dimension.values[index] == kUnset) continue;
    if (!fixed_.contains(key_of(dimension))) values_[key_of(dimension)] = dimension.values[index];
    return dimension.name;
  }
}

std::string Plan::table_options() const {
  std::string text;
  for (const Dimension& dimension : dimensions())
    if (dimension.scope == Scope::option && has(dimension.name))
      text += (text.empty() ? "" : " AND ") + dimension.name + " = " + (*this)[dimension.name];
  return text;
}

std::string Plan::settings_file() const {
  std::string text;
  for (const Dimension& dimension : dimensions())
    if (dimension.scope == Scope::setting && has(key_of(dimension)))
      text += dimension.name + " = " + (*this)[key_of(dimension)] + "\n";
  return text;
}

std::string Plan::text() const {
  constexpr size_t kShownBytesMax = 120;
  std::string text;
  for (const Dimension& dimension : dimensions())
    if (has(key_of(dimension)) && (dimension.needs.empty() || has(dimension.needs)))
      text += key_of(dimension) + "=" + (*this)[key_of(dimension)].substr(0, kShownBytesMax) + ";";
  return text;
}

PairCoverage pair_coverage(uint64_t first_seed, uint64_t last_seed) {
  constexpr size_t kNameWidth = 52, kCellWidth = 5;
  const std::vector<Dimension>& all = dimensions();
  const std::vector<std::vector<uint8_t>> draws = draws_of(first_seed, last_seed);
  PairCoverage coverage;
  coverage.table = padded("", kNameWidth);
  for (size_t b = 1; b < all.size(); ++b) coverage.table += padded(std::to_string(b), kCellWidth);
  uint64_t rarest = UINT64_MAX;
  for (size_t a = 0; a < all.size(); ++a) {
    coverage.table += "\n" + padded(key_of(all[a]) + padded(std::to_string(a + 1), 3), kNameWidth);
    for (size_t b = 0; b < a; ++b) {
      const uint64_t count = rarest_pair(all[a], all[b], draws[a], draws[b], coverage.missing);
      rarest = std::min(rarest, count);
      coverage.table += padded(std::to_string(std::min<uint64_t>(count, 9999)), kCellWidth);
    }
  }
  coverage.table += "\nEach cell is the number of seeds that drew the rarest pair of values of its two dimensions.\n" +
                    std::to_string(last_seed - first_seed + 1) + " seeds, " + std::to_string(all.size()) +
                    " dimensions, " + std::to_string(coverage.missing.size()) +
                    " pairs of values never drawn; the rarest pair was drawn " + std::to_string(rarest) + " times";
  return coverage;
}

}  // namespace ringlet::sim::combined
