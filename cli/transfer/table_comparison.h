// Do two clusters hold the same rows of a table? Both are read whole, page by page, in the one order that all of them keep: by token, key
// and clustering. Values and their timestamps count; times to live do not, for two nodes never count them down alike.
//
// Rows that differ are looked at again, as writes may have been on their way: what is still different then is told.
#pragma once

#include <string>
#include <vector>

#include "net/client/node_address.h"

namespace ringlet::cli {

struct ComparedTable {
  CqlTarget target;
  std::string name;  // KEYSPACE.TABLE
};

struct ComparisonOptions {
  ComparedTable here, there;
  std::vector<std::string> columns;  // beside those of the key; none: all that the table has here
  std::string site;  // there, only the partitions whose key begins with it; those are compared one by one
  bool quiet = false, ignores_timestamps = false;
  int silent_seconds_max = 0;  // of either side; then Errc::timeout
};

struct Comparison {
  uint64_t rows = 0;  // the same in both
  uint64_t only_here = 0, only_there = 0, different = 0;
  std::vector<std::string> examples;     // where some of the others are: "p = 1 AND c = 'x'"
  uint64_t only_timestamps = 0;          // of those that are different
  std::vector<std::string> differences;  // one for each example: "v is 1 here and 2 there"
  double seconds = 0;
  bool is_equal() const { return only_here + only_there + different == 0; }
};

Result<Comparison> compare_tables(const ComparisonOptions& options);

}  // namespace ringlet::cli
