// The way of a table's rows to the table that they flow to: which partitions, which columns, under which names. Pure.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "core/data/reconcile.h"
#include "core/features/uplink/key_filter.h"
#include "core/features/uplink/row_change.h"
#include "core/formats/cassandra/statements.h"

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

// Errc::invalid: nothing of such a table can be told, or a column is not there.
Status check_route(const Table& table, const UplinkRoute& route);

// Tells what happened to a table, as statements for the other one, which may arrive twice, late and in any order.
class RouteTeller {
 public:
  // Columns that the table has lost since the route was made are passed over. Errc::invalid: nothing of it can be told any more.
  // `withheld`: columns of the route that the target lacks. They count as taken, but no statement names them.
  static Result<RouteTeller> make(TableRef table, const UplinkRoute& route, std::span<const std::string> withheld = {});

  const TableRef& table() const { return here_; }
  const TableRef& table_there() const { return statements_.table(); }

  Bytes partition_key_there(BytesView partition_key) const;
  bool takes_partition(BytesView partition_key) const { return filter_.takes(*here_, partition_key); }
  bool takes_columns_of(const RowChange& change) const;  // false if it only touches columns that are not sent
  bool withholds_part_of(const RowChange& change) const;
  // Appends the statements of one change. REQUIRES: takes_partition().
  Status add(const RowChange& change, Seconds now, std::vector<cassandra::Statement>& out);

 private:
  RouteTeller(TableRef here, TableRef there, KeyFilter filter);

  TableRef here_;
  KeyFilter filter_;
  std::vector<HiddenColumn> hidden_;  // of columns that were dropped
  std::vector<ColumnId> withheld_;
  std::string site_;
  cassandra::Statements statements_;
};

// The types of its values; none where the table has changed since. `table`: that its text names.
std::vector<TypeRef> marker_types(const cassandra::Statement& statement, const TableRef& table);
// With its values in their places, for people.
std::string to_text(const cassandra::Statement& statement, const TableRef& table);

}  // namespace ringlet
