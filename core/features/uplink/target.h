// UplinkTarget: where an uplink's rows go: batches of statements in, an answer to each out. net/client speaks CQL with a real one; the
// simulator has one whose link fails in every way.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "core/env/clock.h"
#include "core/env/task.h"
#include "core/features/uplink/route.h"
#include "core/node/call_kind.h"

namespace ringlet {

// What a Ringlet says about the rows that it has just accepted.
struct Acceptance {
  Timestamp horizon = kNoTimestamp;  // of the table's retention: it keeps no older row
  uint64_t run = 0, serial = 0;      // a HubSerial (records.h); 0 unless the sender is a site
};

// Statements of one partition, applied together, each with its own timestamp.
struct UplinkBatch {
  std::vector<cassandra::Statement> statements;
  size_t bytes = 0;
  TableRef table;  // there
  // nullopt: nobody knows whether it was applied. outbox.h says what each error means.
  std::optional<Status> answer;
  Acceptance acceptance = {};
};

struct TargetColumn {
  std::string name;
  bool is_key = false;
};

// On its shard's executor. An error of the connection closes it, and connect() must be called again.
class UplinkTarget {
 public:
  virtual ~UplinkTarget() = default;   // REQUIRES: nothing is being sent
  virtual Task<Status> connect() = 0;  // does nothing if it is connected
  // Sends all or the first of the batches and waits for the answers. An error is the connection's; what was answered before counts.
  virtual Task<Status> send(std::vector<UplinkBatch>& batches, Instant deadline) = 0;
  // Errc::not_found: the target has no such table. Errc::config: its key, columns or types differ. Errc::unauthorized: the
  // role may not write to it. Other errors are the connection's.
  virtual Task<Status> check(TableRef table) = 0;
  virtual Task<Status> create(TableRef table) = 0;  // with its keyspace and types, as far as they are missing
  // The columns of the target's table. None if it has no such table or cannot tell. An error is the connection's.
  virtual Task<Result<std::vector<TargetColumn>>> columns(TableRef /*table*/) { co_return std::vector<TargetColumn>{}; }
  // Runs a statement that changes the schema. After an error the connection may be closed.
  virtual Task<Status> alter(std::string /*statement*/) { co_return fail(Errc::config, "its schema is fixed"); }
  // Calls a Ringlet (core/node/calls.h, which lists the errors). REQUIRES: connect() has just succeeded, and nothing else is being sent.
  // Errc::config if the target serves no calls. After an error the connection may be closed.
  virtual Task<Result<Bytes>> call(CallKind /*kind*/, Bytes /*payload*/, Instant /*deadline*/) {
    co_return fail(Errc::config, "the target serves no calls");
  }
  // All that its connections have sent and received, with handshakes and the headers of TLS and TCP/IP. It never decreases.
  virtual uint64_t wire_bytes() const { return 0; }
  virtual uint64_t connections() const { return 0; }                    // changes with each new one
  virtual bool takes_blocks() const { return false; }                   // on the present connection
  virtual void stop() = 0;                                              // ends what is under way, and whatever comes
  virtual std::optional<Uuid> host_id() const { return std::nullopt; }  // of the node that answered last
};

struct UplinkSettings;
using UplinkDialer = std::function<std::unique_ptr<UplinkTarget>(const UplinkSettings& settings, ShardId shard)>;

}  // namespace ringlet
