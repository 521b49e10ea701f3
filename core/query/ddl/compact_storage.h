// COMPACT STORAGE as clients see it. Such a table is stored like any other but for its rows' markers (Table::is_compact); the shape
// that Cassandra shows in system_schema, with hidden columns that no statement can name, is made here.
//
//   no clustering             "static": values are shown as static columns, a clustering column1 and a regular value are hidden
//   clustering, one value     "dense": nothing is hidden
//   clustering alone          "dense": a value of type empty is hidden
#pragma once

#include <string>
#include <vector>

#include "core/data/schema.h"

namespace ringlet {

struct ShownColumn {
  std::string name, type;
  ColumnKind kind = ColumnKind::regular;
  uint16_t position = 0;
  bool descending = false;
};

std::vector<ShownColumn> shown_columns(const Table& table);            // of any table; in no particular order
ColumnKind shown_kind(const Table& table, ColumnKind kind);            // of its own columns
std::string hidden_clustering_name(const Table& table);                // "column1", or the first such name that is free
Status check_compact_shape(const Table& table);                        // may a table of these columns be compact?
Status check_compact_index(const Table& table, const Column& column);  // of any table: may this column have an index?

}  // namespace ringlet
