// Scene: the machines of one seed of the combined simulation, with their power and their time, and the plan and the model that all
// features share. The table is k.t.
//
// Always holds
//   - the model learns of every power cut and of every rise of the retention horizon
//   - after the first violation every wait ends, so that the seed stops soon
#pragma once

#include <functional>
#include <set>

#include "tests/sim/combined_model.h"
#include "tests/sim/combined_plan.h"
#include "tests/sim/sim_cluster.h"

namespace ringlet::sim::combined {

struct MachineSettings {
  NodeOptions options;
  size_t shards = 1;
  bool has_telemetry = false, is_clock_trusted = false;
  uint64_t verify_every_seconds = 0;
};
using ReadSettings = std::function<MachineSettings(const std::string& toml)>;
using Work = std::function<Task<Status>(Node&)>;
using Records = std::vector<std::map<std::string, std::string>>;  // the rows of an answer, without the nulls

struct Select {
  std::string text;
  std::vector<std::string> values = {};
  Consistency level = Consistency::quorum;
  int32_t page_rows = 1000;
  std::string* warnings = nullptr;  // gets those of the response
};
Task<Status> select_on(Node& node, Select select, Records& records);  // on the node's first shard

// The retention limits that may be in force on some node.
struct Limits {
  int64_t max_age_seconds = 0;  // 0: none
  bool has_max_bytes = false;
};

class Scene {
 public:
  Scene(SimCluster& machines, uint64_t seed, ReadSettings read_settings);

  // With tags, the partition key is `series`, as line protocol makes it of the tag `host`. Without, it is the tag `device`.
  bool has_tags() const { return plan.has("statics") || plan["created by"] == "line protocol"; }
  std::string key() const { return has_tags() ? "series" : "device"; }
  std::string where(const std::string& series) const { return " WHERE " + key() + " = '" + series + "'"; }

  int64_t now() const;
  int64_t running_time() const { return now() - skipped_; }
  bool chance(uint64_t percent) { return dice.below(100) < percent; }
  size_t below(size_t bound) { return static_cast<size_t>(dice.below(bound)); }
  Task<void> sleep(Duration time) const;
  Task<void> join_background();
  Task<void> skip(Duration time);  // idle time, as in the year's simulation

  Task<void> start_machines();
  Task<void> keep_watch(
      const TaskGroup& story);  // ends and restarts nodes, and follows the horizon, while the story runs
  Task<void> draw_trouble();    // perhaps a power cut, now or within a coming disk operation, or a restart
  void restart(size_t m) { machines_[m].wants_restart = true; }
  Task<void> heal();    // every machine runs, and no cut is planned
  Task<size_t> pick();  // waits for a majority, and returns a machine with the newest schema
  // A new node with an empty disk takes the machine's place, after the old one has died or has left the ring.
  Task<void> exchange_node(size_t m, bool dies);
  Task<void> corrupt_metadata(size_t m);  // of a listed member, which returns without a command

  Task<Status> ask(Work work);
  Task<void> insist(std::string what,
                    Work work);               // repeats it through power cuts; it is a violation if it never succeeds
  Task<void> execute(std::string statement);  // likewise
  Task<Records> select(Select select);        // likewise
  Task<Rows> read(Select select, const Model& columns_of);
  Rows rows_in(const Records& records, const Model& columns_of);
  Reading reading_since(int64_t began);

  void note_options();   // call it before the plan's table options take effect
  void settle_limits();  // every node has the present ones
  void follow_horizon(const std::string& series = "");
  int64_t known_horizon() { return horizons_[table("t")->id]; }
  void take_horizon_back(int64_t to);  // after an undo, with the plan's limits
  int64_t horizon_of(const std::string& table);
  TableRef table(const std::string& name);  // in the newest schema; null if there is none

  void trace(const std::string& event);
  void violate(const std::string& rule, const std::string& example);
  bool has_failed() const { return !violation.empty(); }

  SimCluster& cluster;
  SeededRng dice;
  Plan plan;
  Model model;
  TaskGroup background;  // the operator's work beside the writes; it ends before time is skipped or the schema changes
  std::vector<std::function<void(Node&)>> before_node_ends;
  std::vector<std::function<void(size_t m)>> before_node_starts;
  Limits limits;
  int64_t highest_horizon = INT64_MIN;
  bool purges_early = false;            // tombstones may have been purged within the seed's time
  bool may_have_lost_unsynced = false;  // a node with a periodic log has lost power
  bool has_merged = false;              // a restore has added older rows, whose tombstones may have been purged
  bool needs_change_log = false;
  std::string violation;

 private:
  struct Machine {
    std::optional<Duration> log_period;  // of a periodic commit log
    bool wants_restart = false, is_being_exchanged = false;
    int64_t back_at = 0;
  };
  bool has_power(size_t m) const { return cluster.is_up(m) && !cluster.world(m).disk.crashed(); }
  void configure(size_t m);
  Task<void> end_node(size_t m);
  Limits planned_limits() const;

  const ReadSettings read_settings_;
  std::vector<Machine> machines_;
  int64_t skipped_ = 0, watched_at_ = 0;
  SchemaRef newest_schema_;
  std::map<TableId, int64_t> horizons_;
  int64_t undone_horizon_ = 0;  // where the last undo has left it; that excuses no loss
  bool is_cut_by_size_ = false;
};

// What joins the simulation. Its dimensions are in combined_plan.cc, and combined_run.cc lists it.
class Feature {
 public:
  virtual ~Feature() = default;
  virtual Task<void> prepare() { co_return; }  // before the nodes start
  virtual Task<void> step(int round) = 0;      // before each round of writes
  virtual Task<void> audit(bool is_last) = 0;  // every machine runs, and nobody writes
  // After its last audit, a ring changes its replication and exchanges nodes. `has_lost_parts`: all replicas of some rows may be new.
  virtual Task<void> before_exchange() { co_return; }
  virtual Task<void> after_exchange(bool /*has_lost_parts*/) { co_return; }
  virtual Task<void> epilogue() { co_return; }  // a story of its own after all else, so it changes no earlier draw
  virtual Task<void> finish() { co_return; }    // after the nodes have stopped
};
inline constexpr int kRounds = 24;

}  // namespace ringlet::sim::combined
