// Commands are applied in order; a snapshot of another node's catalog takes the place of all before it.
#include "core/catalog/applied_commands.h"

namespace ringlet {

constexpr size_t kIdBytes = 16;

Bytes encode_proposal(const Uuid& id, const CatalogCommand& command) {
  Bytes entry(id.bytes());
  ByteWriter out(entry);
  encode_command(command, out);
  return entry;
}

Result<CatalogState> replay(const LocalStore::Catalog& stored) {
  CatalogState state;
  if (stored.snapshot) {
    TRY(state, decode_catalog_snapshot(stored.snapshot->command));
  }
  for (const CatalogRecord& record : stored.commands) {
    TRY(const CatalogCommand command, decode_command(record.command));
    TRY(state, apply(state, command));
  }
  return state;
}

Result<AppliedCommands> apply_committed(CatalogState state, const raft::Output& output) {
  AppliedCommands applied{std::move(state), {}, {}};
  if (output.install) {
    TRY(applied.state, decode_catalog_snapshot(*output.install));
  }
  for (const raft::Entry& entry : output.apply) {
    const Bytes* proposal = std::get_if<Bytes>(&entry.content);
    if (proposal == nullptr) continue;
    if (proposal->size() < kIdBytes) return fail(Errc::corrupt, "an encoded schema change is truncated");
    const Uuid id = uuid_from_bytes(BytesView(*proposal).substr(0, kIdBytes));
    const BytesView bytes = BytesView(*proposal).substr(kIdBytes);
    TRY(const CatalogCommand command, decode_command(bytes));
    auto next = apply(applied.state, command);
    if (!next) {
      applied.outcomes.emplace_back(id, fail(std::move(next).error()));
      continue;
    }
    MUST(next->schema->version > applied.state.schema->version);  // commands are stored by their versions
    applied.state = *std::move(next);
    applied.commands.push_back({applied.state.schema->version, Bytes(bytes)});
    applied.outcomes.emplace_back(id, applied.state.schema);
  }
  return applied;
}

}  // namespace ringlet
