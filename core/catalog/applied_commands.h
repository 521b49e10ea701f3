// What entries of the ring's log do to the catalog. Pure: every node that applies the same entries comes to the same state.
//
// Entry of a command: 16 bytes id of the proposal, then the command (catalog_command.h). One that was planned against another schema
// than it finds does nothing; so a proposal that got into the log twice counts once.
#pragma once

#include "core/catalog/catalog_command.h"
#include "core/catalog/raft/raft.h"
#include "core/storage/metadata/local_store.h"

namespace ringlet {

struct AppliedCommands {
  CatalogState state;
  std::vector<CatalogRecord> commands;                       // that changed it
  std::vector<std::pair<Uuid, Result<SchemaRef>>> outcomes;  // of proposals, in order
};

Bytes encode_proposal(const Uuid& id, const CatalogCommand& command);

// Errc::corrupt: this program cannot read what the ring has decided, and must not go on without it.
Result<AppliedCommands> apply_committed(CatalogState state, const raft::Output& output);

// What is stored of the catalog, put together again.
Result<CatalogState> replay(const LocalStore::Catalog& stored);

}  // namespace ringlet
