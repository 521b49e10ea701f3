// Lists never change, so a query can keep them. A new one is merged with those before it that are not much larger.
#include "core/storage/series_index/recent_entries.h"

#include "core/base/must.h"
#include "core/storage/series_index/head_reader.h"

namespace ringlet::series_index {
namespace {

constexpr size_t kHeadsAtOnce = 512;
constexpr size_t kMergedBytesMax = 128U << 10;  // a merge does not yield

std::shared_ptr<const ChunkList> merge_lists(const EntrySources& sources) {
  auto merged = std::make_shared<ChunkList>();
  for (EntryCursor cursor(sources);;) {
    const Result<Step> step = cursor.next();
    MUST(step && *step != Step::blocked);
    if (*step == Step::end) return merged;
    merged->add(cursor.entry());
  }
}

}  // namespace

void RecentEntries::add(EntryList& entries) {
  if (entries.size() == 0 || is_refused_) return;
  entries.sort();
  auto list = std::make_shared<ChunkList>();
  for (size_t i = 0; i < entries.size(); ++i) list->add(entries[i]);
  EntrySources joined{.files = {}, .lists = {list}};
  for (size_t bytes = list->bytes(); !lists_.empty(); lists_.pop_back()) {
    const size_t more = lists_.back()->bytes();
    if (more > 2 * bytes || bytes + more > kMergedBytesMax) break;
    bytes += more;
    joined.lists.push_back(lists_.back());
  }
  lists_.push_back(joined.lists.size() == 1 ? list : merge_lists(joined));
  size_t wanted = 0;
  for (const auto& one : lists_) wanted += one->bytes();
  cache_.give_back(std::exchange(granted_, 0));
  is_refused_ = !cache_.grant(wanted);
  if (is_refused_)
    lists_.clear();
  else
    granted_ = wanted;
}

Task<Status> RecentEntries::update(const Table& table, const Column& column, const Memtable& memtable,
                                   const RequestContext& context) {
  EntryMaker maker(table);
  EntryList entries;
  std::vector<series::StaticCell> cells;
  for (const size_t heads = memtable.heads(); heads_done_ < heads && !is_refused_; entries.clear()) {
    const size_t end = std::min(heads, heads_done_ + kHeadsAtOnce);
    for (size_t index = heads_done_; index < end; ++index) {
      const BytesView prefix = memtable.read_head(index, cells);
      CO_TRY_STATUS(maker.add_of_column(column, prefix, cells, entries));
    }
    add(entries);
    heads_done_ = end;
    CO_TRY_STATUS(context.check());
    co_await Executor::current()->yield_if_due();
  }
  co_return Status{};
}

Task<Status> RecentEntries::update(const Table& table, const Column& column, SstableReader& file,
                                   const RequestContext& context) {
  EntryMaker maker(table);
  for (EntryList entries; !has_whole_file_ && !is_refused_; entries.clear()) {
    const Bytes from = next_prefix_;
    HeadReader heads(file, from);
    Step step = Step::fragment;
    for (size_t count = 0; step != Step::end;) {
      CO_TRY(step, heads.next());
      if (step == Step::blocked) CO_TRY_STATUS(co_await heads.load(context));
      if (step != Step::fragment) continue;
      if (count++ == kHeadsAtOnce) break;
      CO_TRY_STATUS(maker.add_of_column(column, heads.prefix(), heads.cells(), entries));
    }
    if (from == next_prefix_ && !has_whole_file_) {  // or else another query has added them meanwhile
      add(entries);
      has_whole_file_ = step == Step::end;
      if (!has_whole_file_) next_prefix_ = heads.prefix();
    }
    CO_TRY_STATUS(context.check());
    co_await Executor::current()->yield_if_due();
  }
  co_return Status{};
}

}  // namespace ringlet::series_index
