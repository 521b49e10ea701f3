// What a site sends instead of DDL, in a call of the kind `columns`, and the hub's response. Version 1 (core/base/fields.h).
//
// Always holds
//   - a decoded list has a partition key, and distinct names in UTF-8 of which none is `site`
#pragma once

#include "core/data/original_names.h"
#include "core/features/uplink/target.h"

namespace ringlet {

inline constexpr size_t kListedNameBytesMax = 255, kListedTypeBytesMax = 4096;

struct ColumnList {
  std::string keyspace, table;
  OriginalNames names;
  std::vector<Column> columns;       // in the order of SELECT *, without `site`. IDs and positions are not sent
  std::optional<Bytes> series = {};  // the encoded table option. Hubs before release 0.4.0 reject a list that has it
  // The same with only its meters, which `series` lacks. It needs `series`, and hubs before release 0.5.0 reject it.
  std::optional<Bytes> meters = {};
};

// Where the hub stores the listed columns.
struct HubTable {
  std::string name;
  uint64_t incarnation = 0;                    // changes when the table is dropped and created again
  std::map<std::string, std::string> renamed;  // by the site's name. An empty name: the hub lacks the column
  std::string refusal;                         // why it lacks one

  bool lacks(const std::string& column) const;
  std::vector<TargetColumn> columns_of(const Table& table) const;  // under the site's names
  // Puts the hub's names into a statement of cassandra::Statements. Errc::config: the hub lacks one of its columns.
  Result<std::string> translate(std::string_view statement, const Table& table) const;
};

Bytes encode_column_list(const ColumnList& list);
Result<ColumnList> decode_column_list(BytesView bytes);
Bytes encode_hub_table(const HubTable& table);
Result<HubTable> decode_hub_table(BytesView bytes);

// Whether the uplink logs in as a site, which may run no DDL.
bool is_site_uplink(const UplinkSettings& settings);
// `table` is RowMapper::target_table(). Errc::config and Errc::unauthorized are about the table; other errors pass with time.
Task<Result<HubTable>> declare_columns(UplinkTarget& hub, TableRef table, Instant deadline);

}  // namespace ringlet
