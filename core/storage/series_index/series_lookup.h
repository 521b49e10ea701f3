// SeriesLookup: one query's view of a table's index of series, on the shard's executor. Get it from Engine::look_up_series().
//
// Always holds
//   - it leads to every partition that had one of the values when it was opened, and may lead to others
//   - where it cannot answer, it says so, and the caller scans. A damaged index is then built again
#pragma once

#include <functional>

#include "core/storage/series_index/entries.h"
#include "core/storage/series_index/entry_cursor.h"

namespace ringlet {

struct ShardStore;
struct TableStore;

class SeriesLookup {
 public:
  // Null: the table must be scanned.
  static Task<Result<std::unique_ptr<SeriesLookup>>> open(ShardStore& shard, std::shared_ptr<TableStore> store,
                                                          std::vector<ColumnId> columns, const RequestContext& context);
  SeriesLookup(ShardStore& shard, std::shared_ptr<TableStore> store, const RequestContext& context);

  uint64_t series() const { return series_; }  // about how many the table has

  struct Tokens {
    std::vector<uint32_t> found;                     // short tokens (entries.h), ascending
    uint64_t until = series_index::kShortTokensEnd;  // there are no others below this
  };
  // Some of the short tokens from `from` on of the partitions that TagMatcher would pass. Each call finds more. Nullopt: no answer.
  Task<Result<std::optional<Tokens>>> find(const series::TagFilter& filter, bool is_one_of_several, uint64_t from);

  // Calls `take` for the column's values, each with one of its short tokens, until it returns false. A value may come twice.
  // `place` is empty at first, is set to where a later call continues, and is empty again at the end. False: no answer.
  using TakeValue = std::function<bool(BytesView value, uint32_t short_token)>;
  Task<Result<bool>> list(ColumnId column, Bytes& place, const TakeValue& take);

 private:
  Task<Result<Tokens>> intersect(const series::TagFilter& filter, bool is_one_of_several, uint64_t from);
  Task<Status> collect(Bytes section, const series::TagChoice& choice, uint64_t from, Tokens& out);
  Task<Result<bool>> list_section(Bytes section, Bytes& place, const TakeValue& take);
  Task<Status> pause();
  bool is_damage(const Error& error);

  ShardStore& shard_;
  const std::shared_ptr<TableStore> store_;
  const TableRef table_;
  const RequestContext& context_;
  const uint64_t discards_;
  series_index::EntrySources sources_;
  uint64_t series_ = 0;
  size_t tokens_wanted_ = 32, steps_ = 0;
};

}  // namespace ringlet
