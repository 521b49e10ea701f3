// UplinkSender: gives the tables of one shard's backlog turns on one connection. It runs on the shard's executor.
//
// Always holds
//   - a request carries the rows of many tables. A table that may make it fail gets its own, and so does not stop the others
//   - the tables share one window of rows. Beyond that, each has only its small share (UplinkScheduler::share_among())
//   - between turns, at most one segment is open
//   - after stop() it does not touch the backlog, so the next sender can start while this one still waits for its connection
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/features/uplink/sender/progress_reporter.h"
#include "core/features/uplink/sender/request.h"

namespace ringlet {

class UplinkSender {
 public:
  UplinkSender(std::shared_ptr<UplinkBacklog> backlog, std::unique_ptr<UplinkTarget> target);

  Task<void> run();  // until stop()
  void stop();
  void retry_now();
  void skip_failing_rows();

  void add_to(UplinkReport& report) const;
  ReplicaStatus replica_status(const TableBacklog& table) const;
  std::string failing_rows() const;

 private:
  void wake();
  void follow_tables();
  Instant next_interval_end() const;
  Task<Instant> serve_all();
  Task<Instant> gather(UplinkRequest& shared, UplinkRequest& separate);
  Task<Instant> report_progress();
  Instant store_stall();
  Task<Instant> serve(TableSender& table);

  const std::shared_ptr<UplinkBacklog> backlog_;
  UplinkAccount& account_;
  UplinkConnection connection_;
  ProgressReporter progress_{account_, connection_};
  std::vector<std::unique_ptr<TableSender>> tables_;
  const TableSender* reading_ = nullptr;  // the last one that opened a segment
  uint64_t tables_version_ = 0;
  size_t turn_ = 0;
  Instant interval_end_, last_interval_end_, stall_look_at_;
  bool is_woken_ = false, has_stall_ = false;
  Event woken_;
};

}  // namespace ringlet
