// TableReader: reads the series and the rows of one table of readings for one request. On shard 0's executor.
//
// Always holds
//   - every statement runs with the caller's login, and a role gets no stretches that were found for another
//   - the times that a bucket's value stands for are read from its rows
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "core/node/node.h"
#include "core/query/processor.h"
#include "core/query/shown_warnings.h"
#include "core/series/statements.h"

namespace ringlet::http {

using KeyValues = std::vector<Bytes>;  // of Description::key

struct SelectedRows {
  using Row = std::vector<std::optional<Bytes>>;
  static int64_t time_in(const Row& row, size_t column = 0);  // INT64_MIN without one
  double number_in(const Row& row, size_t column) const;      // NaN without one
  std::vector<TypeRef> types{};
  std::vector<Row> all{};
};

struct SeriesStretch {
  std::vector<Bytes> buckets;
  series::Window times;
};

// Finding the stretches of a series scans the table's partitions, so where that is slow, they are kept in proportion to its cost.
struct KeptStretches {
  struct Entry {
    std::shared_ptr<const std::vector<SeriesStretch>> stretches;
    Instant until;
    size_t bytes = 0;
  };
  std::map<std::tuple<RoleId, TableId, KeyValues>, Entry> by_series;
  SchemaRef schema;  // with the grants under which they were found
};

class TableReader {
 public:
  // REQUIRES: the table has readings. `prefers_quorum`: as a tile does, it reads at ONE only if too few replicas are up.
  TableReader(Node& node, const ClientState& client, TableRef table, KeptStretches& kept, bool prefers_quorum);
  TableReader(const TableReader&) = delete;

  const series::Description& description() const { return description_; }
  std::vector<std::string> warnings() const { return warnings_.all(); }
  series::Selection selection_of(const KeyValues& key, series::Window times) const;

  // The first `most` rows. It fails if they take too much memory.
  Task<Result<SelectedRows>> select(series::Statement statement, size_t most);

  struct Listing {
    std::set<KeyValues> keys;
    bool is_complete = true;
  };
  // `within_max` limits the series that are sought inside partitions.
  Task<Result<Listing>> list_series(size_t partitions_max, size_t within_max);

  // The `most` rows that are nearest to one end of the times, oldest first. Each has its time and the `selected` terms.
  Task<Result<SelectedRows>> read_rows(const KeyValues& key, series::Window times, std::vector<std::string> selected,
                                       size_t most, series::TimeEnd from);
  // The same as selection_of(), but only with the buckets that may have such rows. None if no bucket has.
  Task<Result<std::optional<series::Selection>>> narrow_selection(const KeyValues& key, series::Window times);

 private:
  using Stretches = std::shared_ptr<const std::vector<SeriesStretch>>;
  Task<Result<RowsResult>> read_page(const std::string& text, QueryOptions& options);
  Task<Status> list_within(series::Selection known, Listing& listing, size_t& left);
  Task<Result<std::vector<SeriesStretch>>> find_stretches(const KeyValues& key);
  Task<Result<Stretches>> stretches_of(const KeyValues& key);

  Node& node_;
  ClientState client_;
  const TableRef table_;
  const series::Description description_;
  KeptStretches& kept_;
  bool is_at_quorum_;
  ShownWarnings warnings_;
  std::map<KeyValues, Stretches> stretches_;
};

}  // namespace ringlet::http
