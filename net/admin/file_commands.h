// FileCommands: work on a table's files that an operator asks for, and how far it is.
//
// Always holds
//   - of one table one of these runs at a time, but for flush: 409; those of several tables take turns on their shards
//   - at most kAdminWorksMax run at all
//   - work that /api/v1/maintenance starts outlasts its request, which a relay limits to seconds. The last few results stay in memory
#pragma once

#include <list>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "core/env/task_group.h"
#include "core/features/dataset/data_sets.h"
#include "net/admin/node_report.h"
#include "net/admin/routes.h"

namespace ringlet::http {

class FileCommands {
 public:
  FileCommands(Reporter& reporter, DataSets& data_sets)
      : node_(reporter.node()), reporter_(reporter), data_sets_(data_sets) {}
  void add_to(Routes& routes);
  void add_background_routes(Routes& routes);
  Task<void> join() { return background_.join(); }  // after the node has stopped
  void stop() { stopping_ = true; }                 // what runs ends at its next table
  nlohmann::ordered_json oldest() const;            // null, or {"what", "tables_done", "tables"}

 private:
  enum class Work : uint8_t { flush, compact, cleanup, scrub, upgrade, upgrade_all, verify, timestamps, repair };
  struct Progress {  // of work that runs
    Work work;
    std::vector<TableRef> tables;
    size_t done = 0;
    bool cancelled = false;
    std::string what() const;  // "compact of ks.table"
  };
  struct Started {  // in the background
    std::string id;
    std::optional<Response> outcome;
  };
  Task<Response> start(const Call& call);
  Task<void> run_started(Started& started, JsonBody body, Work work);
  Task<Response> show_started(std::string id) const;
  Task<Response> carry_out(const JsonBody& body, Work work);
  Task<Response> work_on(Progress& progress);
  Task<Status> work_on_table(TableRef table, Work work, nlohmann::ordered_json& told);
  Task<Status> repair(TableRef table, nlohmann::ordered_json& told);
  std::string in_the_way_of(const std::vector<TableRef>& tables) const;  // empty: nothing
  Result<std::vector<TableRef>> tables_of(const JsonBody& json) const;
  Task<Response> show_work();
  Task<Response> change_work(const Call& call);
  Task<Response> cancel();

  Node& node_;
  Reporter& reporter_;
  DataSets& data_sets_;
  std::atomic<bool> stopping_{false};
  std::list<Progress> working_;  // oldest first
  std::list<Started> started_;   // the same
  TaskGroup background_;
};

}  // namespace ringlet::http
