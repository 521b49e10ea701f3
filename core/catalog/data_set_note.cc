// A ring in which no switch has left out a node keeps to version 1, which older binaries read.
#include "core/catalog/data_set_note.h"

#include "core/data/data_set.h"

namespace ringlet {
namespace {

constexpr uint8_t kFirstVersion = 1, kVersionWithLeftOut = 2;

void encode_nodes(const std::set<NodeId>& nodes, ByteWriter& out) {
  out.unsigned_vint(nodes.size());
  for (const NodeId& node : nodes) out.bytes(node.bytes());
}

std::set<NodeId> decode_nodes(ByteReader& in) {
  std::set<NodeId> nodes;
  for (uint64_t n = in.unsigned_vint(); n > 0 && !in.bad(); --n)
    if (const BytesView id = in.bytes(16); !in.bad()) nodes.insert(uuid_from_bytes(id));
  return nodes;
}

}  // namespace

Bytes encode_note(const DataSetNote& note) {
  Bytes bytes;
  ByteWriter out(bytes);
  out.u8(note.left_out.empty() ? kFirstVersion : kVersionWithLeftOut);
  out.u8(static_cast<uint8_t>(note.stage));
  out.sized_bytes(note.source);
  out.sized_bytes(note.sha256);
  out.unsigned_vint(note.bytes_per_second);
  out.unsigned_vint(note.ring);
  encode_nodes(note.ready, out);
  if (!note.left_out.empty()) encode_nodes(note.left_out, out);
  return bytes;
}

std::optional<DataSetNote> note_of(const Table& table) {
  const auto found = table.options.extensions.find(std::string(kNoteExtension));
  if (found == table.options.extensions.end()) return std::nullopt;
  ByteReader in(found->second);
  const uint8_t version = in.u8();
  if (version != kFirstVersion && version != kVersionWithLeftOut) return std::nullopt;
  DataSetNote note;
  const uint8_t stage = in.u8();
  note.stage = static_cast<DataSetNote::Stage>(stage);
  note.source = in.sized_bytes();
  note.sha256 = in.sized_bytes();
  note.bytes_per_second = in.unsigned_vint();
  note.ring = in.unsigned_vint();
  note.ready = decode_nodes(in);
  if (version == kVersionWithLeftOut) note.left_out = decode_nodes(in);
  if (in.bad() || !in.done() || stage > static_cast<uint8_t>(DataSetNote::Stage::refused)) return std::nullopt;
  return note;
}

bool is_waiting(const Table& table) {
  const auto note = is_set_aside(table.name) && is_data_set(table.id) ? note_of(table) : std::nullopt;
  return note && note->stage == DataSetNote::Stage::waiting;
}

NodeSet nodes_left_out(const Table& table, const Ring& ring) {
  NodeSet nodes;
  if (const auto note = is_data_set(table.id) ? note_of(table) : std::nullopt)
    for (const NodeId& node : note->left_out)
      if (const auto at = ring.find(node)) nodes.set(at->raw);
  return nodes;
}

}  // namespace ringlet
