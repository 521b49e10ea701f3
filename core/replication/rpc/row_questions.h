// Questions for single rows, packed one behind the other, and what one shard's engine has of each without waiting. Shards of a node ask each
// other so (shard_batches.h), and so do nodes (peer_reads.h).
//
// Bytes of a question: table 16 bytes, u8 1: with the static row, sized partition prefix, sized position.
#pragma once

#include "core/replication/fragment_page.h"

namespace ringlet {

class Engine;

inline constexpr size_t kTripRequestsMax = 128;  // to one shard or node at a time; further ones take the next trip

void add_row_question(const TableId& table, const ReadRange& one_row, Bytes& questions);

struct RowQuestion {
  TableId table{};
  ReadRange range{.one_partition = true};

  bool read(ByteReader& in);  // the next one, into the same storage. False: that is none
};

// Appends the row's fragments. False: the disk is needed, or there are more than kSmallReadBytesMax; some may have been appended.
bool read_row_at_once(Engine& engine, const TableId& table, const ReadRange& one_row, FragmentPage& fragments);

}  // namespace ringlet
