// A route says which partitions and columns of a table are forwarded, and under which names. Pure.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "core/data/reconcile.h"
#include "core/features/uplink/key_filter.h"
#include "core/features/uplink/row_change.h"
#include "core/features/uplink/target.h"

namespace ringlet {

struct UplinkRoute {
  std::string keyspace, table;              // there
  std::vector<std::string> columns;         // beside those of the key; none: all
  std::string where = {};                   // of which partitions (key_filter.h); empty: all
  std::vector<std::string> key_names = {};  // of the partition key when `where` was given: the filter survives a rename
  std::string site = {};  // the value of a column `site` that leads the partition key there; not stored with the route
  friend bool operator==(const UplinkRoute&, const UplinkRoute&) = default;
};

// A column's name in a table whose key begins with `site`. "site" becomes "site::tag", which becomes "site::tag::tag", and so on.
std::string name_beside_site(const std::string& column);

// Errc::invalid: such a table cannot be forwarded, or lacks a column.
Status check_route(const Table& table, const UplinkRoute& route);

// Turns the changes of a table into rows of the target's table.
class RowMapper {
 public:
  // Columns that the table has lost since the route was made are skipped. Errc::invalid: the route no longer fits the table.
  // `withheld`: columns of the route that the target lacks. They count as taken, but target_table() lacks them too.
  static Result<RowMapper> make(TableRef table, const UplinkRoute& route, std::span<const std::string> withheld = {});

  const TableRef& table() const { return here_; }
  const TableRef& target_table() const { return there_; }

  bool takes_partition(BytesView partition_key) const { return filter_.takes(*here_, partition_key); }
  bool takes_columns_of(const RowChange& change) const;  // false if it only touches columns that are not sent
  bool withholds_part_of(const RowChange& change) const;
  TargetRow map(const RowChange& change, const RowTimes& times) const;  // REQUIRES: takes_partition()

 private:
  RowMapper(TableRef here, TableRef there, KeyFilter filter);
  Bytes partition_key_there(BytesView partition_key) const;

  TableRef here_, there_;
  KeyFilter filter_;
  std::vector<HiddenColumn> hidden_;  // of columns that were dropped
  std::vector<ColumnId> withheld_;
  std::string site_;
};

}  // namespace ringlet
