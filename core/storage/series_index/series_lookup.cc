// The sources are chosen at one moment, before anything waits: the index files, and all memtables and data files that they do not cover.
#include "core/storage/series_index/series_lookup.h"

#include <algorithm>

#include "core/base/planted.h"
#include "core/storage/series_index/recent_entries.h"
#include "core/storage/series_index/series_indexer.h"

namespace ringlet {
namespace {

using series_index::kShortTokensEnd;

constexpr uint64_t kLookupSeriesMin = 16;         // fewer are scanned as quickly
constexpr uint64_t kUncoveredHeadsMax = 300'000;  // with more, queries scan until the index has caught up
constexpr size_t kTokensWantedMax = 2048, kStepsBetweenPauses = 512;

std::shared_ptr<series_index::RecentEntries> recent_entries(ShardStore& shard, SeriesIndex& index,
                                                            const std::shared_ptr<const Memtable>& memtable,
                                                            FileId file, ColumnId column) {
  for (const SeriesIndex::Recent& one : index.recents)
    if (one.column == column && one.file == file && one.memtable.lock() == memtable) return one.entries;
  index.recents.push_back({memtable, file, column, std::make_shared<series_index::RecentEntries>(shard.cache)});
  return index.recents.back().entries;
}

void sort_tokens(SeriesLookup::Tokens& tokens) {
  std::erase_if(tokens.found, [&tokens](uint32_t token) { return token >= tokens.until; });
  std::ranges::sort(tokens.found);
  tokens.found.erase(std::ranges::unique(tokens.found).begin(), tokens.found.end());
}

// The list has no token from `from` up to the result.
uint64_t next_possible(const SeriesLookup::Tokens& tokens, uint64_t from) {
  const auto found = std::ranges::lower_bound(tokens.found, from);
  return found == tokens.found.end() ? std::max(tokens.until, from) : *found;
}

}  // namespace

SeriesLookup::SeriesLookup(ShardStore& shard, std::shared_ptr<TableStore> store, const RequestContext& context)
    : shard_(shard),
      store_(std::move(store)),
      table_(store_->table),
      context_(context),
      discards_(store_->series.discards),
      series_(store_->series.marks()) {
  for (const SeriesIndex::File& file : store_->series.files) sources_.files.push_back(file.reader);
}

Task<Result<std::unique_ptr<SeriesLookup>>> SeriesLookup::open(ShardStore& shard, std::shared_ptr<TableStore> store,
                                                               std::vector<ColumnId> columns,
                                                               const RequestContext& context) {
  // The index would not know the series that are lost in a gap, and a scan reports it.
  if (!store || store->series.layout.empty() || store->gap) co_return nullptr;
  SeriesIndex& index = store->series;
  bool is_new = !std::exchange(index.is_wanted, true);
  for (const ColumnId id : columns) {
    const Column* const column = series::find_tag(*store->table, id);
    if (column == nullptr || !series::is_indexed_tag(*store->table, *column)) co_return nullptr;
    if (column->kind == ColumnKind::static_ && series_index::key_section(*store->table, *column).empty())
      is_new |= index.ask_for(id);
  }
  if (is_new) shard.job_ended.notify_all();
  index.drop_stale_recents();
  auto lookup = std::make_unique<SeriesLookup>(shard, store, context);
  const Table& table = *lookup->table_;

  struct Uncovered {
    std::shared_ptr<const Memtable> memtable;
    FileStore::File file;
  };
  std::vector<Uncovered> uncovered{{store->active, nullptr}};
  for (const auto& memtable : store->frozen) uncovered.push_back({memtable, nullptr});
  if (!std::ranges::all_of(uncovered, [](const Uncovered& one) { return one.memtable->has_all_heads(); }))
    co_return nullptr;
  if (PLANTED(series_index_ignores_memtables)) uncovered.clear();
  uint64_t heads = 0;
  for (const auto& file : *store->files) {
    if (index.covered.contains(file->id())) continue;
    if (store->damaged.contains(file->id()) || file->met_damage()) co_return nullptr;
    uncovered.push_back({nullptr, file});
    heads += file->statistics().partitions;
  }
  for (const auto& [memtable, file] : uncovered)
    lookup->series_ =
        std::max<uint64_t>(lookup->series_, file ? file->statistics().partitions : memtable->partitions());
  if (lookup->series_ < kLookupSeriesMin || heads > kUncoveredHeadsMax) co_return nullptr;

  for (const ColumnId id : columns) {
    const Column* const column = series::find_tag(table, id);
    for (const auto& [memtable, file] : uncovered) {
      if (store->table != lookup->table_) co_return nullptr;
      const auto entries = recent_entries(shard, index, memtable, file ? file->id() : FileId{}, id);
      const Status updated = co_await (file ? entries->update(table, *column, *file, context)
                                            : entries->update(table, *column, *memtable, context));
      if (file && !store->has_file(file->id())) index.forget({file->id()});
      CO_TRY_STATUS(context.check());
      if (!updated || entries->is_refused()) co_return nullptr;
      lookup->sources_.lists.insert(lookup->sources_.lists.end(), entries->lists().begin(), entries->lists().end());
    }
  }
  co_return lookup;
}

bool SeriesLookup::is_damage(const Error& error) {
  if (error.code != Errc::corrupt && error.code != Errc::io) return false;
  if (store_->series.discards == discards_) discard_series_index(shard_, *store_, error);
  return true;
}

Task<Status> SeriesLookup::pause() {
  steps_ = 0;
  co_await Executor::current()->yield_if_due();
  co_return context_.check();
}

// Each value gives only its share of the wanted tokens. The first one that has more decides how far the list is complete.
Task<Status> SeriesLookup::collect(Bytes section, const series::TagChoice& choice, uint64_t from, Tokens& out) {
  if (section.empty() || choice.values.empty()) co_return Status{};
  const size_t share = std::max<size_t>(tokens_wanted_ / choice.values.size(), 4);
  series_index::EntryCursor cursor(sources_);
  Bytes start;
  Bytes target;
  for (const Bytes& value : choice.values) {
    series_index::append_value(value, target = section);
    if (target == start) continue;  // long values are cut
    start = target;
    ByteWriter(target).big(static_cast<uint32_t>(from));
    for (size_t count = 0;;) {
      CO_TRY(const Step step, count == 0 ? cursor.seek(target) : cursor.next());
      if (step == Step::end) co_return Status{};
      if (step == Step::blocked) CO_TRY_STATUS(co_await cursor.load(context_));
      if (++steps_ == kStepsBetweenPauses) CO_TRY_STATUS(co_await pause());
      if (step == Step::blocked) continue;
      if (!cursor.entry().starts_with(start)) break;
      const uint32_t token = series_index::short_token_of(cursor.entry().substr(start.size()));
      if (count++ == share) out.until = std::min<uint64_t>(out.until, token);
      if (token >= out.until) break;
      out.found.push_back(token);
    }
  }
  co_return Status{};
}

// The result is complete as far as all lists are. Beyond that, it can skip to where every clause may have a token again.
Task<Result<SeriesLookup::Tokens>> SeriesLookup::intersect(const series::TagFilter& filter, bool is_one_of_several,
                                                           uint64_t from) {
  std::vector<Tokens> clauses(filter.size());
  Tokens overriding;
  for (size_t i = 0; i < filter.size(); ++i) {
    for (const series::TagChoice& choice : filter[i]) {
      const Column& column = *series::find_tag(*table_, choice.column);
      CO_TRY_STATUS(co_await collect(series_index::key_section(*table_, column), choice, from, clauses[i]));
      if (column.kind != ColumnKind::static_) continue;
      const Bytes of_cells = series_index::cell_section(column.id);
      CO_TRY_STATUS(co_await collect(of_cells, choice, from, clauses[i]));
      if (is_one_of_several && filter.size() > 1) CO_TRY_STATUS(co_await collect(of_cells, choice, from, overriding));
    }
    sort_tokens(clauses[i]);
  }
  sort_tokens(overriding);
  Tokens result{clauses.front().found, overriding.until};
  for (const Tokens& clause : clauses) {
    result.until = std::min(result.until, clause.until);
    std::erase_if(result.found, [&clause](uint32_t token) { return !std::ranges::binary_search(clause.found, token); });
  }
  result.found.insert(result.found.end(), overriding.found.begin(), overriding.found.end());
  sort_tokens(result);
  uint64_t next = result.until;
  for (const Tokens& clause : clauses) next = std::max(next, next_possible(clause, result.until));
  result.until = std::min(next, next_possible(overriding, result.until));
  co_return result;
}

Task<Result<std::optional<SeriesLookup::Tokens>>> SeriesLookup::find(const series::TagFilter& filter,
                                                                     bool is_one_of_several, uint64_t from) {
  MUST(!filter.empty() && from < kShortTokensEnd);
  Result<Tokens> tokens = co_await intersect(filter, is_one_of_several, from);
  tokens_wanted_ = std::min(4 * tokens_wanted_, kTokensWantedMax);
  if (!tokens && is_damage(tokens.error())) co_return std::nullopt;
  CO_TRY_STATUS(tokens);
  MUST(tokens->until > from);
  co_return *std::move(tokens);
}

// Returns false at a value that was cut. `place` is empty afterwards unless `take` has ended the listing.
Task<Result<bool>> SeriesLookup::list_section(Bytes section, Bytes& place, const TakeValue& take) {
  series_index::EntryCursor cursor(sources_);
  Bytes target = std::max(section, std::exchange(place, {}));
  Bytes value;
  for (uint32_t token = 0;;) {
    CO_TRY(const Step step, cursor.seek(target));
    if (step == Step::blocked) {
      CO_TRY_STATUS(co_await cursor.load(context_));
      continue;
    }
    const BytesView entry = cursor.entry();
    if (step == Step::end || !entry.starts_with(section)) co_return true;
    if (!series_index::read_value(entry.substr(section.size()), value, token))
      co_return fail(Errc::corrupt, "an entry is corrupt");
    if (value.size() >= series_index::kEntryValueBytes) co_return false;
    target = entry.substr(0, entry.size() - series_index::kShortTokenBytes);
    ++target.back();  // beyond the value's tokens
    if (!take(value, token)) {
      place = std::move(target);
      co_return true;
    }
    if (++steps_ == kStepsBetweenPauses) CO_TRY_STATUS(co_await pause());
  }
}

Task<Result<bool>> SeriesLookup::list(ColumnId column, Bytes& place, const TakeValue& take) {
  const Bytes of_key = series_index::key_section(*table_, *series::find_tag(*table_, column));
  const Bytes of_cells = series_index::cell_section(column);
  Result<bool> listed = true;
  if (!of_key.empty() && place < of_cells) {
    listed = co_await list_section(of_key, place, take);
    if (listed && *listed && !place.empty()) co_return true;
  }
  if (listed && *listed) listed = co_await list_section(of_cells, place, take);
  co_return !listed && is_damage(listed.error()) ? false : listed;
}

}  // namespace ringlet
