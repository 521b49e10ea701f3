// Many executes of a few prepared statements in flight over a few connections. One thread; the caller feeds rows and is told the
// fate of each by its number.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "cli/client/cql_client.h"
#include "cli/client/transfer_level.h"

namespace ringlet::cli {

class CqlPipeline {
 public:
  struct Row {
    uint64_t number = 0;
    size_t statement = 0;  // of those that use() names
    CqlValues values;
    std::optional<int64_t> timestamp = {};  // a default, by the node's clock; none where the statement has its own
    uint64_t lane = 0;                      // rows of one lane go over one connection, in their order
    int attempts = 0;
    uint16_t level = 0;  // of the last attempt
  };
  // Called for every row once: no error when the node has acknowledged it.
  using Done = std::function<void(const Row& row, const CqlError* error)>;

  static Result<std::unique_ptr<CqlPipeline>> open(const CqlTarget& target, size_t connections, size_t window,
                                                   Done done);
  // One connection has prepared the texts: ids are a function of it. `level` outlives the pipeline.
  void use(std::vector<Bytes> prepared_ids, TransferLevel& level) {
    ids_ = std::move(prepared_ids);
    level_ = &level;
  }
  void leave_nulls_unset() { options_.leaves_nulls_unset = true; }

  bool has_room(uint64_t lane) const;  // by the rows of its connection, and by the bytes of all
  void push(Row row);                  // MUST has_room(row.lane)
  // Sends, and handles what has been answered; waits up to `wait_ms` when there is nothing to do.
  Status turn(int wait_ms);
  size_t in_flight() const { return in_flight_; }

 private:
  struct Connection {
    client::Connection socket;
    Bytes out, in;
    size_t sent = 0, taken = 0;
    size_t in_flight = 0;  // rows that wait to be sent again among them
    std::vector<int16_t> free_streams;
    std::vector<std::optional<Row>> waiting;  // by stream
  };
  CqlPipeline(size_t window, Done done) : window_(window), done_(std::move(done)) {}
  void send(Row row);
  Status flush(Connection& connection);
  Status receive(Connection& connection);
  Status handle(Connection& connection, const CqlAnswer& answer);
  void wait(int wait_ms);

  size_t window_;
  Done done_;
  std::vector<Bytes> ids_;
  CqlOptions options_;
  TransferLevel* level_ = nullptr;
  std::vector<Connection> connections_;
  std::deque<Row> again_;  // answered "later": sent again after a pause
  size_t in_flight_ = 0, bytes_in_flight_ = 0;
};

}  // namespace ringlet::cli
