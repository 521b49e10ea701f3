// What the catalog says of data sets, and how it changes: which sets wait beside a table, which one is in use, which was before. Pure:
// each plan is one command, applied as a whole by every node, or not at all.
//
//   waiting -> in use -> kept -> (the next switch) gone
//                 \----> refused, by a rollback: stays until somebody removes it, or switches to it by name
// A set carries a note (core/catalog/data_set_note.h). Options and indexes are the table's, whichever set is in use; ALTER TABLE changes the
// columns of all its sets.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "core/catalog/catalog_command.h"
#include "core/catalog/data_set_note.h"
#include "core/features/dataset/data_set_manifest.h"
#include "core/features/stores/store_address.h"
#include "core/replication/rules/placement.h"

namespace ringlet {

inline constexpr size_t kDataSetsMax = 4;  // of one table, the one in use included

struct DataSetWish {
  std::string keyspace, table, source;
  Bytes sha256;
  uint64_t bytes_per_second = 0;
  StoreAddress access = {};  // credentials and the like; its URL is ignored

  StoreAddress address() const {
    StoreAddress whole = access;
    whole.url = source;
    return whole;
  }
};

// Errors are Errc::invalid or Errc::not_found, and say what to do. An empty command: nothing is to be done.
Result<CatalogCommand> plan_load(const Schema& schema, const DataSetWish& wish, const DataSetManifest& manifest);
CatalogCommand plan_ready(const Schema& schema, const TableId& set, const NodeId& node, const RingRef& ring);
// `set`: the beginning of its name; empty: the only one that waits.
Result<TableRef> set_to_use(const Schema& schema, const std::string& keyspace, const std::string& table,
                            const std::string& set);
Result<TableRef> set_to_go_back_to(const Schema& schema, const std::string& keyspace, const std::string& table);
// The nodes that a switch to the set leaves out: those that lack some of it. Errc::busy: one of them is not among the addresses `without`, or
// no other node has some range.
Result<std::set<NodeId>> nodes_to_leave_out(const Schema& schema, const Table& set, const RingRef& ring,
                                            const NodeId& self, const std::vector<std::string>& without);
// Exchanges the table's set for `next`. What was in use is then at `stage`, and others that were kept are gone.
Result<CatalogCommand> plan_switch(const Schema& schema, const Table& next, DataSetNote::Stage stage,
                                   const std::set<NodeId>& left_out = {});
Result<CatalogCommand> plan_remove(const Schema& schema, const std::string& keyspace, const std::string& table,
                                   const std::string& set);

// Has the node files of it to fetch: of a set that waits, or since a switch has left the node out? `ring` null: the node is alone.
bool is_behind(const Table& table, const RingRef& ring, const NodeId& node);
std::vector<std::string> nodes_behind(const Table& table, const RingRef& ring, const NodeId& self);  // their addresses
// Those with tokens of the node's ranges.
std::vector<DataSetFile> files_for(const NodeId& node, const DataSetManifest& manifest, const RingRef& ring,
                                   const std::map<std::string, std::string>& replication);

std::vector<TableRef> sets_beside(const Schema& schema, const std::string& keyspace, const std::string& table);

}  // namespace ringlet
