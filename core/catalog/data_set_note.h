// What the catalog notes of a data set (core/data/data_set.h), in the extensions of its table's definition. A note that cannot be read is none.
//
//   version 1   u8 version, u8 stage, sized source, sized SHA-256 of the manifest (32 bytes), vint bytes a second, vint version of the ring,
//               vint nodes that are ready, each 16 bytes
//   version 2   the same, then the nodes that were left out, in that form; written only where there are some
#pragma once

#include <optional>
#include <set>
#include <string>

#include "core/catalog/ring.h"
#include "core/data/schema.h"

namespace ringlet {

struct DataSetNote {
  // Frozen values. Of the set in use it says nothing.
  enum class Stage : uint8_t { waiting = 0, kept = 1, refused = 2 };
  Stage stage = Stage::waiting;
  std::string source;             // where the nodes fetch it
  Bytes sha256;                   // of its manifest; empty: an ordinary table that a set took the place of
  uint64_t bytes_per_second = 0;  // that each node fetches; 0: no bound
  std::set<NodeId> ready;         // nodes that have all of their part, checked,
  uint64_t ring = 0;              // as this version of the ring gives it to them; 0: the node is alone
  std::set<NodeId> left_out;      // by the switch: no read asks these nodes until they have fetched their part
};
Bytes encode_note(const DataSetNote& note);
std::optional<DataSetNote> note_of(const Table& table);  // nullopt: it is no data set, and has replaced none

// Does it wait for its first use? Until then its nodes fetch it; afterwards it moves through the ring as any table does.
bool is_waiting(const Table& table);

// The nodes of `ring` that must not be asked for rows of the table.
NodeSet nodes_left_out(const Table& table, const Ring& ring);

}  // namespace ringlet
