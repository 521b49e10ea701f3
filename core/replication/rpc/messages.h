// Messages between nodes: what one asks of another's copy of the data, and what that answers. One encode and one decode; a peer's bad
// bytes are an error, never a MUST.
//
// Message, version 4: u32 checksum of what follows (little-endian, seeded with the version), u8 version, u8 kind, vint ring version,
// vint schema version, then by kind:
//   1 write     a mutation (core/data/mutation.h)
//   2 read      table 16 bytes, u8 flags (bit 0 one partition, 1 static row, 2 reversed, 3 the first partition has slices of its own,
//               4 a digest is enough), sized first prefix, sized last prefix, slices, [slices of the first partition], values, vint rows; 0 with a digest: of all of the range
//   3 done      nothing: a write is durable
//   4 page      u8 flags (bit 0 reversed, 1 there is more), signed vint newest timestamp that a clock has made, fragments (fragment_page.cc)
//   5 refused   u8 code, sized detail. Code 11 is a gap, which releases before 0.5.0 take for a disk error; 12 is an older copy, from format version 5 on
//   6 greeting  [generations (generations.h)]
//   7 digest    8 bytes, little-endian: of a page (page_digest.h)
//   8 count     8 bytes id, little-endian, u8 consistency level, a mutation with increments (counted.h): done once the level is met
//   9 batch     the record of a logged batch that begins or has ended (core/storage/log/batch_record.h)
//   10 late     signed vint timestamp: a write is durable, and so is one that was stamped later, though perhaps written before it
//   11 paxos    a request of Paxos (paxos.h); done where it commits
//   12 agreed   the answer to any other: whether this replica agrees
//   13 owing    nothing: whoever hears it has missed writes that nobody keeps for it, and owes itself a repair
//   14 moved    sized HOST:PORT, [generations]: a greeting from another address than the ring has for its sender
//   15 welcome  signed vint wall clock, signed vint newest timestamp that a clock has made, [signed vint generation that the
//               greeting lacks, vint thousandths of a transfer, [u8 flags, not 0: bit 0 closed to clients, 1 its disk is full, 2-3 DiskLevel, 4 it holds old writes,
//               5 (from format version 5 on) three vints follow, not all 0: those of a DiskPace,
//               6 (likewise) then a vint follows, from 2 to 2001: twice the permille of cache misses, plus 1 while it warms up];
//               not all 0]: the answer to a greeting
//   16 rows     up to 128 questions for single rows (row_questions.h)
//   17 found    for each of them that could be answered at once: u8 its number from 0, sized fragments
//   18 writes   up to 128 sized mutations (peer_writes.h)
//   19 taken    all of them are durable and none is late, but for, ascending: u8 its number from 0, u8 1 where it is not known to be durable,
//               signed vint timestamp as of `late`
// From format version 2 on, kind 18 with one mutation replaces 1, and may wait or be refused as that does. These two replace 11 and 12:
//   20 steps    1 to 64 sized Paxos steps: u8 flags (bit 0 keeps the promise, 1 reads rows, 2 with the static row), [slices], a request (paxos.h)
//   21 answers  for each step a u8 tag, then: 0 sized answer (paxos.h); 1 sized answer, sized fragments; 2 as `refused`; 3 nothing: send it alone
// From format version 3 on (core/replication/series/fold_messages.h):
//   22 fold     a scan of series, for one shard
//   23 folded   a page of its partial results
// Also from format version 3 on:
//   24 block    table 16 bytes, a reading block (core/storage/log/reading_codec.h)
//   25 stored   it is durable. For each of its late series, ascending: vint its number from 0, signed vint timestamp as of `late`
// Slices: vint n, n x (sized start, sized end). Values (ReadRange::values): vint n, n x (u8 1 where entries stand for partitions, sized bits,
// vint m, m x (sized first, sized last)).
//
// A sender that has retention horizons, which exist from format version 2 on, puts an envelope before the message: u32 checksum of the rest
// of the envelope (seeded with its tag), u8 tag 0x30, 8 bytes digest of its horizons, little-endian, then the horizons (core/data/horizons.h),
// or an empty list if the receiver has them.
// From format version 2 on, a traced request has another envelope between that one and the message: u32 checksum of the session id (seeded
// with the tag), u8 tag 0x31, 16 bytes session id.
#pragma once

#include <variant>

#include "core/catalog/ring.h"
#include "core/data/horizons.h"
#include "core/data/mutation.h"
#include "core/env/disk_pace.h"
#include "core/replication/paxos/paxos.h"
#include "core/replication/replica_page.h"
#include "core/replication/rules/cache_heat.h"
#include "core/replication/rules/consistency.h"
#include "core/replication/rules/disk_level.h"
#include "core/storage/log/batch_record.h"

namespace ringlet {

inline constexpr uint8_t kMessageVersion = 4;

inline constexpr size_t kPaxosStepsMax = 64;

struct CountCommand {
  uint64_t id = 0;  // counted once, however often it comes
  Consistency level = Consistency::one;
  Mutation increments;
};

// What the sender knows of the ring and the schema.
struct KnownVersions {
  RingVersion ring;
  SchemaVersion schema;
  friend bool operator==(const KnownVersions&, const KnownVersions&) = default;
};

struct Done {};
struct Greeting {
  std::string address{};  // where the sender hears its peers; empty: where the ring has it
  std::vector<Timestamp> generations{};
};
struct Welcome {
  Timestamp wall, newest;      // Stamps::newest_ahead() of all shards
  Timestamp lacking{0};        // Generations::hear()
  uint16_t thousandths = 0;    // of what the node has to bring, while it joins or leaves
  bool serves_clients = true;  // its port for CQL takes connections
  bool is_full = false;        // its disk
  DiskLevel disk = DiskLevel::fine;
  bool holds_old_writes = false;  // RingMember::holds_old_writes()
  DiskPace pace{};                // all zero before format version 5
  CacheHeat heat{};               // likewise
};
struct Owing {};
struct Late {
  Timestamp above;  // so a write would be stamped that came here now
};
struct PageDigest {
  uint64_t hash = 0;
};
struct RowsAsked {
  Bytes questions;
};
struct RowsTold {
  Bytes rows;  // as in the message
};
struct FoldRequest {  // the receivers of these two decode them, with the table's schema
  Bytes command;
};
struct FoldReply {
  Bytes page;
};
struct Writes {
  std::vector<Mutation> mutations;
};
struct WritesTaken {
  std::vector<WriteRemark> remarks;
};
struct BlockWrite {  // the receiver decodes it once it has the memory
  TableId table;
  Bytes block;
};
struct BlockStored {
  std::vector<LateSeries> late;
};
struct PaxosSteps {
  std::vector<paxos::Request> steps;
};
struct PaxosAnswers {
  std::vector<Result<paxos::Answer>> answers;  // Errc::would_block: send the step again, alone
};
struct HorizonNote {
  uint64_t digest = 0;  // 0: the sender has no horizons
  HorizonMap horizons{};
};
struct PeerMessage {
  KnownVersions known;
  std::variant<Mutation, PageCommand, Done, ReplicaPage, Error, Greeting, PageDigest, CountCommand, BatchBegun,
               BatchDone, Late, paxos::Request, paxos::Answer, Owing, Welcome, RowsAsked, RowsTold, Writes, WritesTaken,
               PaxosSteps, PaxosAnswers, FoldRequest, FoldReply, BlockWrite, BlockStored>
      body;
  HorizonNote retention{};
  std::optional<Uuid> trace{};
};

Bytes encode_write(const KnownVersions& known, const Mutation& mutation);
Bytes encode_writes(const KnownVersions& known, BytesView sized_mutations);
Bytes encode_one_write(const KnownVersions& known, const Mutation& mutation);  // as encode_writes()
Bytes encode_writes_taken(const KnownVersions& known, const WritesTaken& taken);
Bytes encode_block_write(const KnownVersions& known, const TableId& table, BytesView block);
Bytes encode_block_stored(const KnownVersions& known, const BlockStored& stored);
Bytes encode_read(const KnownVersions& known, const PageCommand& command);
Bytes encode_rows_asked(const KnownVersions& known, const RowsAsked& asked);
Bytes encode_rows_told(const KnownVersions& known, const RowsTold& told);
Bytes encode_fold_request(const KnownVersions& known, const FoldRequest& request);
Bytes encode_fold_reply(const KnownVersions& known, const FoldReply& reply);
Bytes encode_count(const KnownVersions& known, const CountCommand& command);
Bytes encode_batch_message(const KnownVersions& known, BytesView record);
Bytes encode_done(const KnownVersions& known);
Bytes encode_late(const KnownVersions& known, Late late);
Bytes encode_paxos(const KnownVersions& known, const paxos::Request& request);
Bytes encode_agreed(const KnownVersions& known, const paxos::Answer& answer);
Bytes encode_paxos_step(const paxos::Request& step);  // a part of the next one
Bytes encode_paxos_steps(const KnownVersions& known, std::span<const BytesView> steps);
Bytes encode_lone_paxos_step(const KnownVersions& known, const paxos::Request& step);  // the same, for one large step
Bytes encode_paxos_answers(const KnownVersions& known, const PaxosAnswers& answers);
Bytes encode_greeting(const KnownVersions& known, const Greeting& greeting = {});
Bytes encode_welcome(const KnownVersions& known, Welcome welcome);
Bytes encode_owing(const KnownVersions& known);
Bytes encode_digest(const KnownVersions& known, PageDigest digest);
Bytes encode_page(const KnownVersions& known, const ReplicaPage& page, bool reversed);
Bytes encode_refusal(const KnownVersions& known, const Error& error);  // of the payloads, only CannotVouch is sent

Bytes with_horizons(BytesView message, const Horizons& horizons, bool lists_them);
Bytes with_trace(Bytes message, const std::optional<Uuid>& session);  // unchanged without a session

Result<paxos::Request> decode_paxos_step(BytesView bytes);
Result<PeerMessage> decode_message(BytesView bytes);  // Errc::corrupt

}  // namespace ringlet
