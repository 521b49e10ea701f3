// A write block: batches of prepared statements, with their values stored column by column. It is the payload of a call of the kind
// `blocks`. Version 1. Pure. The codes are those of core/storage/columns.
//
// Block      fields (core/base/fields.h): version, cells, batches, consistency level, the sender's time, the strings, the bits,
//            and optionally the keyspace and the name of the table whose horizon the sender wants to know
// Bits       groups, until all cells are there. A group's rows are uses of one statement
// Group      numbers: the string that is the statement's ID, its markers, the marker of its TTL + 1 or 0, and the rows.
//            Then a sequence of the rows' batches, and a column for each marker
// Column     2 bits ValueKind. For `bytes`, a sequence of string numbers, where 0 is null. Otherwise 5 bits width, 5 bits exponent,
//            1 bit "is predicted", a sequence of digits, and 1 bit "a sequence of corrections follows".
//            A predicted column names an earlier one, and holds its difference from 1000 times that: a write time follows a reading's time
//            A tag is an `integer` of width 0 whose exponent is N, and nothing follows. Its values are not sent: each is the value of the
//            Nth pair in the row's last marker, a series key of the form name=value,name=value. A group has at most 32 tags
// Each sequence but that of corrections is relative to the first value of the one in its place in the group before.
//
// Always holds
//   - every value comes back exactly, and in its batch. The order within a batch may change, which an uplink's statements allow
//   - the limits below bound what a block expands to
#pragma once

#include <deque>
#include <span>

#include "core/cql/expr/bound_value.h"
#include "core/features/uplink/targets/cql_target.h"

namespace ringlet {

// A statement counts as one cell for each value, and two more.
inline constexpr size_t kWriteBlockCellsMax = 20480, kWriteBlockValueBytesMax = 512u << 10, kWriteBlockBatchesMax = 512;

using BlockTable = std::optional<std::pair<std::string, std::string>>;

class WriteBlockBuilder {
 public:
  // `ids` has the prepared ID of each statement. They and the batch outlive the builder. False: the batch does not fit.
  bool add(const UplinkBatch& batch, std::span<const BytesView> ids);
  // A block without batches asks for the Acceptance of earlier BATCH messages.
  Bytes finish(uint16_t consistency, BlockTable table = {}) const;

 private:
  struct Use {
    const cassandra::Statement* statement;
    uint64_t batch;
  };
  std::map<BytesView, std::vector<Use>> uses_;  // by ID
  size_t cells_ = 0, value_bytes_ = 0, batches_ = 0;
  int64_t sent_at_ = 0;
};

// What precedes the block of these batches in a call of the kind `marked_blocks`. REQUIRES: all or none are history.
Bytes mark_of(std::span<UplinkBatch* const> batches, const UplinkSettings& settings);

struct WriteBlock {
  struct Statement {
    BytesView id;
    std::vector<BoundValue> values;
    uint32_t ttl = 0;  // its marker + 1; 0: none
  };
  uint16_t consistency = 0;
  BlockTable table;
  Seconds sent_at{};  // from which the TTLs count; 0: unknown
  std::vector<std::vector<Statement>> batches;
  std::vector<Bytes> strings;  // the views point into these two
  std::deque<Bytes> numbers;
};
size_t declared_cells(BytesView block);  // at most kWriteBlockCellsMax, and the decoder makes no more
Status decode_write_block(BytesView block, WriteBlock& out);  // Errc::protocol

// The response has the Acceptance, and lists each distinct error with its batches.
Bytes encode_block_answers(const std::vector<Status>& answers, const Acceptance& acceptance);
// Sets each batch's answer and acceptance, or changes nothing.
Status decode_block_answers(BytesView response, std::span<UplinkBatch* const> batches);

}  // namespace ringlet
