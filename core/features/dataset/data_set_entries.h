// The catalog entries of data sets. They hold credentials, which a table's definition must not, because snapshots copy it.
//
//   dataset-source/SET ID          version 1: u8 version, StoreAddress. Only for a source that needs more than its URL
//   dataset-follow/KEYSPACE.TABLE  version 1: u8 version, then the fields of DataSetFollow in their order
#pragma once

#include <vector>

#include "core/catalog/entry_kind.h"
#include "core/features/stores/store_address.h"

namespace ringlet {

inline constexpr uint64_t kFollowSecondsMax = uint64_t{366} * 86400;

EntryKind data_set_source_entries();
EntryKind data_set_follow_entries();

// A table that loads whatever is published at a location, and switches to it.
struct DataSetFollow {
  std::string keyspace, table;
  StoreAddress source;
  uint64_t every_seconds = 0, bytes_per_second = 0;
  TableId latest{};         // the set that was last seen there
  bool is_pending = false;  // the table has yet to switch to it
  std::string problem;      // of the last check

  std::string entry_name() const;
  bool operator==(const DataSetFollow&) const = default;
};
Bytes encode_follow(const DataSetFollow& follow);
Result<DataSetFollow> decode_follow(BytesView bytes);
std::vector<DataSetFollow> follows_in(const CatalogEntries& entries);

// The address for fetching a set from `url`, with the credentials that were stored for that URL.
StoreAddress source_of(const CatalogEntries& entries, const TableId& set, const std::string& url);
Status check_source_format(const StoreAddress& source, FormatVersion active);  // can every node use it?
void plan_source(const CatalogEntries& entries, const TableId& set, const StoreAddress& source,
                 std::vector<CatalogChange>& changes);
// Removes the entries of sets and tables that are gone.
CatalogCommand plan_entry_cleanup(const Schema& schema, const CatalogEntries& entries);

}  // namespace ringlet
