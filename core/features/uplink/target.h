// UplinkTarget: where an uplink's rows go. It takes batches of rows, encodes them, and gives each batch an answer. It keeps no queue:
// scheduler/scheduler.h decides what an answer means.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/data/schema.h"
#include "core/env/clock.h"
#include "core/env/task.h"
#include "core/features/uplink/row_change.h"
#include "core/node/call_kind.h"

namespace ringlet {

// Why a row is sent: it was written, it was in its table before the uplink or a restore, or the target has had it before.
enum class RowOrigin : uint8_t { written, copied, resent };

// A RowChange that owns its bytes, in terms of the target's table.
struct TargetRow {
  RowChange::Kind kind = RowChange::Kind::row;
  TableRef table;   // with the target's names, only the columns that are sent, and `site` first in the key
  TableRef source;  // the local table, which has the same column IDs
  Token token;      // of `source_key`
  Bytes partition_key, source_key;  // in `table` and in `source`
  Bytes position, end;
  Bytes cells;  // an encoded row (core/data/row.h). Cells of columns that `table` lacks are not to be sent
  Deletion deletion;
  RowTimes times;
  RowOrigin origin = RowOrigin::written;
  // Estimates of the writes that were merged into it, and of their size on the wire. 0: nothing of it is to be sent.
  size_t writes = 0, bytes = 0;
};

// What a Ringlet says about the rows that it has just accepted.
struct Acceptance {
  Timestamp horizon = kNoTimestamp;  // of the table's retention: it keeps no older row
  uint64_t run = 0, serial = 0;      // a HubSerial (records.h); 0 unless the sender is a site
};

// What a rejection is about.
enum class Blame : uint8_t {
  table,        // it is missing or different, or the role may not write to it
  target,       // it is overloaded, unavailable or full
  row,          // one of the rows is invalid, unless the target says that of every row
  certain_row,  // the target will never accept one of the rows
  unknown,      // a timeout or a failure, which may be the fault of a row or of one of the target's nodes
  replicas,     // it was not sent, because replicas that do not respond may have newer values
};
Blame blame_for(const Error& rejection);  // by its code, and by the texts of CQL servers

// One or more rows of one partition and origin that get one answer.
struct RowBatch {
  std::vector<const TargetRow*> rows;
  std::optional<Status> answer;  // nullopt: it is unknown whether the batch was applied
  Blame blame = Blame::unknown;  // if the answer is an error
  Acceptance acceptance;
  // An accepted batch may have left out what the target's format cannot express.
  bool has_unsent_deletion = false;
  bool is_omitted = false;  // nothing of it was sent
  bool is_suspect = false;  // it was in a rejected request that had no other table's rows. It may have no answer
  Timestamp sent_at{0};
};

struct TargetTraits {
  bool answers_each_row = false;    // by splitting a rejected request, so each batch has one row
  bool keeps_last_arrival = false;  // it ignores write timestamps, so the backlog yields rows in write order
  bool stores_tags = false;         // static values that it has acknowledged need not be repeated
  bool derives_tags = false;        // from the series key, so repeating them costs next to nothing
};

struct TargetColumn {
  std::string name;
  bool is_key = false;
};

// Runs on its shard's executor. An error of the connection closes it, and connect() must be called again.
class UplinkTarget {
 public:
  virtual ~UplinkTarget() = default;        // REQUIRES: nothing is being sent
  virtual TargetTraits traits() const = 0;  // on the present connection
  virtual Task<Status> connect() = 0;       // does nothing if it is connected
  virtual void stop() = 0;                  // ends the current request and all later ones

  // Sends all or some of the batches, and waits for the answers. Those of one table are adjacent. TTLs count from `now`. An error is the
  // connection's, and the answers before it count. It is Errc::protocol if a URL's response does not confirm the write.
  virtual Task<Status> write(std::vector<RowBatch>& batches, Seconds now, Instant deadline) = 0;
  // The row as lines for `uplink refused`, with a remark that may contain any text.
  virtual std::string describe(const TargetRow& row, Seconds now, std::string remark) const = 0;
  // Set after an error that no row can have caused: the least time until the next attempt.
  virtual std::optional<Duration> retry_after() const { return std::nullopt; }
  virtual void watch_peers() {}  // called after each write, so that it knows since when a replica has been down
  // What the target has stored differently although it has accepted it, and what to do. Empty: nothing.
  // The status and an Excerpt of the last refusal, or nothing. It may repeat a row, so only administrators see it.
  virtual std::string last_refusal() const { return {}; }
  virtual std::string distortion() const { return {}; }

  // Errc::not_found: the target has no such table. Errc::config: its key, columns or types differ. Errc::unauthorized: the
  // role may not write to it. Other errors are the connection's.
  virtual Task<Status> check(TableRef table) = 0;
  virtual Task<Status> create(TableRef table) = 0;  // with its keyspace and types, as far as they are missing
  // Sentences for an operator about what the target would do with the table, which may be null. REQUIRES: connect() has succeeded.
  virtual std::vector<std::string> notes(const Table* /*table*/) const { return {}; }
  // The columns of the target's table. None if it has no such table or cannot tell. An error is the connection's.
  virtual Task<Result<std::vector<TargetColumn>>> columns(TableRef table);
  // Adds as many as it can, and returns the first error. After an error the connection may be closed.
  virtual Task<Status> add_columns(TableRef table, std::vector<std::string> names);

  // Calls a Ringlet (core/node/calls.h, which lists the errors). REQUIRES: connect() has just succeeded, and nothing else is being sent.
  // Errc::config if the target serves no calls. After an error the connection may be closed.
  virtual Task<Result<Bytes>> call(CallKind kind, Bytes payload, Instant deadline);
  // All that its connections have sent and received, with handshakes and the headers of TLS and TCP/IP. It never decreases.
  virtual uint64_t wire_bytes() const { return 0; }
  virtual bool takes_progress() const { return false; }  // and marks (site_progress.h), on the present connection
  virtual uint64_t connections() const { return 0; }     // changes with each new one
  virtual std::optional<Uuid> host_id() const { return std::nullopt; }  // of the node that answered last
};

struct UplinkSettings;
using UplinkDialer = std::function<std::unique_ptr<UplinkTarget>(const UplinkSettings& settings, ShardId shard)>;

}  // namespace ringlet
