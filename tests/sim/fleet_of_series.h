// FleetOfSeries: devices that write line protocol into k.m, what an operator does to them, and what they have reported. Queries in both
// languages are checked against that.
#pragma once

#include <map>
#include <set>

#include "core/features/influxql/run.h"
#include "tests/sim/statement_scene.h"

namespace ringlet::sim {

class FleetOfSeries : public StatementScene, influxql::ResultSink {
 public:
  using Lines = std::vector<std::string>;
  struct Reading {
    int64_t i = 0, quarters = 0;  // the fields i and v
  };
  struct Device {
    std::map<std::string, std::string> tags;
    std::map<int64_t, Reading> readings;  // by second
  };

  FleetOfSeries(SimCluster& machines, uint64_t seed) : StatementScene{machines}, rng_(seed) {}
  virtual ~FleetOfSeries() = default;
  int below(int bound) { return static_cast<int>(rng_.below(static_cast<uint64_t>(bound))); }
  size_t any_machine() { return static_cast<size_t>(rng_.below(cluster.size())); }

  Task<void> start();
  static std::map<std::string, std::string> tags_of(int device);  // as it sends them
  static std::string where(int device);
  // Each of the devices [first, end) reports for these seconds.
  Task<void> report(int first, int end, int64_t from, int64_t until);
  Task<void> change(std::string statement);  // on all replicas
  Task<void> set_tag(int device, std::string tag, std::string value);
  Task<void> delete_device(int device);
  Task<void> delete_readings(int device, int64_t from, int64_t until);
  Task<void> flush(size_t machine);
  Task<void> compact(size_t machine);
  Task<void> restart(size_t machine, size_t shards);  // after a power cut

  TableRef table(size_t machine = 0);
  std::vector<std::string> index_files(size_t machine);  // their paths
  // Each row as its values with a comma after each. Reals are shown in quarters.
  Task<Lines> influxql(size_t machine, std::string text, Consistency level);
  // The same for text, bigint, double and timestamp columns, whose types are given as the letters t, i, d and s.
  Task<Lines> cql(size_t machine, std::string text, std::vector<std::pair<std::string, char>> columns,
                  Consistency level);
  static void compare(Lines found, Lines wanted, const std::string& query);

  std::map<int, Device> devices;

 private:
  Task<Status> write(const influxql::SeriesHead& head, bool begins_series,
                     std::span<const influxql::Value> rows) override;

  SeededRng rng_;
  Lines shown_;
};

void with_fleet_of_series(uint64_t seed, ClusterOptions options, const std::function<Task<void>(FleetOfSeries&)>& play);

}  // namespace ringlet::sim
