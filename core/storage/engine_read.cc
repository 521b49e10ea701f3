// The engine's reads: each pins a sequence number, the memtables and the file list, and merges their streams.
#include <algorithm>

#include "core/base/checksum.h"
#include "core/base/limits.h"
#include "core/base/murmur3.h"
#include "core/base/planted.h"
#include "core/data/keys.h"
#include "core/data/shard_of.h"
#include "core/storage/dead_heads.h"
#include "core/storage/engine.h"
#include "core/storage/gap.h"
#include "core/storage/index/index_lookup.h"
#include "core/storage/read_admission.h"
#include "core/storage/retention/cut_stream.h"
#include "core/storage/series_index/series_lookup.h"
#include "core/storage/shard_store.h"
#include "core/storage/sstable/large_blocks.h"
#include "core/storage/sstable/sstable_stream.h"
#include "core/storage/stream/merge_stream.h"
#include "core/storage/stream/newest_row_first.h"

namespace ringlet {
namespace {

constexpr Memtable::LargeRows kGated = Memtable::LargeRows::gated;
// A scan merges every partition that it passes, so each extra file costs it several times as much as it costs a read of one partition.
constexpr size_t kStreamsPerScannedFile = 8;

// Passes over the partitions of other shards, which a file written under another number of shards holds, too.
class OnlyMine final : public FragmentStream {
 public:
  OnlyMine(std::unique_ptr<FragmentStream> inner, ShardId shard, uint16_t count)
      : inner_(std::move(inner)), shard_(shard), count_(count) {}
  Result<Step> next(Fragment& out) override {
    for (;;) {
      TRY(const Step step, inner_->next(out));
      if (step != Step::fragment || out.kind != Fragment::Kind::partition) return step;
      if (shard_of(token_of_prefix(out.prefix), count_) == shard_) return step;
      inner_->skip_partition();
    }
  }
  Task<Status> load(const RequestContext& context) override { return inner_->load(context); }
  void skip_partition() override { inner_->skip_partition(); }
  bool set_aside() override { return inner_->set_aside(); }
  Timestamp newest_timestamp() const override { return inner_->newest_timestamp(); }
  void offer_runs() override { inner_->offer_runs(); }
  bool take_run(const RunRequest& request, RowRun& run) override { return inner_->take_run(request, run); }

 private:
  std::unique_ptr<FragmentStream> inner_;
  const ShardId shard_;
  const uint16_t count_;
};

// Can the file hold anything of the range?
bool overlaps(const SstableStatistics& file, const ReadRange& range) {
  if (file.partitions == 0 || file.last_prefix < range.first_prefix) return false;
  if (range.one_partition) return file.first_prefix <= range.first_prefix;
  return range.last_prefix.empty() || file.first_prefix < range.last_prefix;
}

// A file that cannot be read has no positions.
bool has_only_other_rows(const SstableStatistics& file, const ReadRange& range) {
  if (file.last_position.empty() || file.partition_deletions > 0 || (range.static_row && file.static_rows > 0))
    return false;
  const auto meets = [&file](const Slice& slice) {
    return slice.start <= file.last_position && slice.end > file.first_position;
  };
  return std::ranges::none_of(range.slices, meets) &&
         (!range.slices_of_first || std::ranges::none_of(*range.slices_of_first, meets));
}

// An index of series leads to such a range, which costs no more than one partition.
bool is_few_tokens(const ReadRange& range) {
  return !range.last_prefix.empty() &&
         series_index::short_token_of(range.last_prefix) - series_index::short_token_of(range.first_prefix) <= 1;
}

bool may_skip_older_sources(const TableStore& store, const ReadRange& range) {
  if (!range.one_partition || !has_replaceable_rows(*store.table) || store.largest_row_bytes() != 0) return false;
  return std::ranges::all_of(store.by_token.near(range.first_prefix),
                             [](const auto& file) { return file->statistics().tombstones == 0; });
}

// Only wakes the Compactor, so that a read never pays for planning.
void request_plan_for_reads(ShardStore& shard, TableStore& store) {
  store.compaction.read_credits.plan_at = UINT64_MAX;  // until the Compactor has planned
  store.compaction.wanted = true;
  shard.compaction_wanted.notify_all();
}

}  // namespace

Result<std::unique_ptr<EngineRead>> Engine::read(TableId table, const ReadRange& range) {
  shard_->must_be_home();
  const StoreRef store = shard_->find(table);
  if (!store) return fail(Errc::invalid, "the table was dropped or truncated during the read");
  if (store->gap && !range.despite_gaps && touches(range, *store->gap) && !PLANTED(gap_ignored)) [[unlikely]]
    return fail(gap_refusal(store->name()));
  ++shard_->counts.reads;
  std::unique_ptr<EngineRead> read(new EngineRead(*this, last_));
  pins_.push_back(last_);
  if (!range.values.empty() && !range.reversed) {
    read->stream_ = find_by_index(*this, *store, range, last_);
    if (read->stream_) return read;
  }
  const bool keeps_rows = range.one_partition && store->rows->on();
  // The row cache keeps what is hidden too: a column may be added again.
  const auto hide = [&] {
    if (store->hidden) [[unlikely]]
      read->stream_ = without_hidden(std::move(read->stream_), store->hidden);
  };
  if (keeps_rows) read->stream_ = store->rows->find(range);
  if (read->stream_) {
    hide();
    return read;
  }
  sources_.clear();
  read->files_ = store->files;
  std::unique_ptr<DeadHeadStream> head = DeadHeadStream::of_read(*store, range);
  if (store->retention.is_split()) [[unlikely]]
    add_split_sources(*read, *store, range);
  else
    add_sources(*read, *store, head ? head->range() : range);
  if (sources_.size() > 1)
    for (const auto& source : sources_) defer_rows(*source);
  read->stream_ = merge_all(sources_, range.reversed);
  if (store->retention.horizon != kNoTimestamp)
    read->stream_ = above_horizon(std::move(read->stream_), store->retention.horizon, range);
  if (keeps_rows) read->stream_ = store->rows->keep_from(std::move(read->stream_), range);
  hide();
  if (const size_t bytes = store->largest_row_bytes(); bytes != 0 && shard_->options.large_rows != nullptr) [[unlikely]]
    read->stream_ = with_large_row_gate(std::move(read->stream_), *shard_->options.large_rows,
                                        std::min(bytes, shard_->options.row_bytes_max), range.one_partition);
  if (head) {
    head->read_from(std::move(read->stream_));
    read->stream_ = std::move(head);
  }
  return read;
}

Task<Result<std::unique_ptr<SeriesLookup>>> Engine::look_up_series(TableId table, std::vector<ColumnId> tags,
                                                                   const RequestContext& context) {
  shard_->must_be_home();
  return SeriesLookup::open(*shard_, shard_->find(table), std::move(tags), context);
}

// A memtable does not know where its rows are, and neither does a file that cannot be read.
Slice Engine::positions_where(const TableId& table, const std::function<bool(const ColumnBounds&)>& passes) const {
  const StoreRef store = shard_->find(table);
  const auto has_some = [&](const auto& memtable) { return !memtable->empty() && passes(memtable->bounds()); };
  if (!store || store->gap || has_some(store->active) || std::ranges::any_of(store->frozen, has_some)) return {};
  Slice hull{Slice{}.end, {}};
  for (const auto& file : *store->files) {
    const SstableStatistics& statistics = file->statistics();
    if (!passes(statistics.bounds)) continue;
    if (statistics.last_position.empty()) return {};
    hull.start = std::min(hull.start, statistics.first_position);
    hull.end = std::max(hull.end, statistics.last_position + kPositionEnd);
  }
  return hull;
}

void Engine::expect_reads(const TableId& table, std::span<const Token> tokens) const {
  const StoreRef store = shard_->find(table);
  if (!store) return;
  for (const bool near : {false, true})
    for (const Token token : tokens) store->active->expect(token, near);
}

// Adds a stream to sources_ for each memtable and file that may hold something of the range.
void Engine::add_sources(EngineRead& read, TableStore& store, const ReadRange& range) {
  if (auto stream = store.active->stream(range, last_, kGated)) {
    read.active_ = store.active;
    sources_.push_back(std::move(stream));
  }
  for (const auto& memtable : store.frozen) {
    auto stream = memtable->stream(range, last_, kGated);
    if (!stream) continue;
    read.frozen_.push_back(memtable);
    sources_.push_back(std::move(stream));
  }
  const size_t memtables = sources_.size();
  const uint32_t in_range = range.one_partition ? find_in_files(store.by_token.near(range.first_prefix), range)
                                                : scan_files(*store.files, range);
  if (range.counts != nullptr) [[unlikely]] {
    range.counts->memtables += static_cast<uint32_t>(memtables);
    range.counts->sstables += in_range;
    range.counts->out_of_range += static_cast<uint32_t>(store.files->size()) - in_range;
  }
  size_t opened = sources_.size() - memtables;
  if (sources_.size() > 1 && memtables <= 1 && may_skip_older_sources(store, range) &&
      read_newest_row_first(sources_, *store.table, range))
    opened = 1;
  if (!range.one_partition && opened > 1 && !is_few_tokens(range)) opened = 1 + ((opened - 1) * kStreamsPerScannedFile);
  if (in_range > 1 && store.compaction.read_credits.add(in_range, opened)) request_plan_for_reads(*shard_, store);
}

// While a cut is pending (retention/table_retention.h): one stream for all earlier sources, with the horizon of each split applied in
// turn, and one for each later source.
void Engine::add_split_sources(EngineRead& read, const TableStore& store, const ReadRange& range) {
  const TableRetention& retention = store.retention;
  const auto add = [&](Timestamp from, Timestamp below) {
    const auto is_outside = [&](Timestamp written_under) { return written_under < from || written_under >= below; };
    for (const auto& memtable : store.frozen) {
      if (is_outside(retention.written_under(*memtable))) continue;
      read.frozen_.push_back(memtable);
      if (auto stream = memtable->stream(range, last_, kGated)) sources_.push_back(std::move(stream));
    }
    Files files = range.one_partition ? store.by_token.near(range.first_prefix) : *store.files;
    std::erase_if(files, [&](const auto& file) { return is_outside(retention.files.at(file->id()).written_under); });
    const uint32_t in_range = range.one_partition ? find_in_files(files, range) : scan_files(files, range);
    if (range.counts != nullptr) range.counts->sstables += in_range;
  };
  Timestamp from = kNoTimestamp;
  for (const Timestamp split : retention.splits) {
    add(std::exchange(from, split), split);
    auto earlier = above_horizon(merge_all(sources_, range.reversed), split, range);
    sources_.clear();
    sources_.push_back(std::move(earlier));
  }
  add(from, Timestamp{INT64_MAX});
  read.active_ = store.active;
  if (auto stream = store.active->stream(range, last_, kGated)) sources_.push_back(std::move(stream));
}

// Adds a stream to sources_ for each file that may hold the partition. Returns how many files their statistics do not
// rule out.
uint32_t Engine::find_in_files(const Files& files, const ReadRange& range) {
  const uint64_t hash = hash64(range.first_prefix);
  const size_t ahead_bytes = ahead_bytes_of(files.size());
  uint32_t in_range = 0;
  looks_.clear();
  for (const auto& file : files) {
    looks_.push_back(file->look(range, hash));
    in_range += looks_.back().answer == FilterLook::Answer::no ? 0 : 1;
  }
  for (size_t i = 0; i < files.size(); ++i)
    if (auto stream = files[i]->find(range, looks_[i], ahead_bytes)) sources_.push_back(std::move(stream));
  return in_range;
}

uint32_t Engine::scan_files(const Files& files, const ReadRange& range) {
  uint32_t in_range = 0;
  const size_t ahead_bytes = ahead_bytes_of(files.size());
  for (const auto& file : files) {
    if (!overlaps(file->statistics(), range) || has_only_other_rows(file->statistics(), range)) continue;
    ++in_range;
    auto stream = file->stream(range, ahead_bytes);
    const bool mine = file->shard_count() == shard_->shard_count;
    sources_.push_back(mine ? std::move(stream)
                            : std::make_unique<OnlyMine>(std::move(stream), shard_->id, shard_->shard_count));
  }
  return in_range;
}

// Reserves memory by the number of files that the read may touch. A scan holds, of each file, what was read ahead, a
// data block and a block of each index level. A read of one partition holds little more than a stream of each: filters
// rule most files out.
Engine::ReadCost Engine::cost_of(const TableId& table, const ReadRange& range) {
  constexpr size_t kScanFileBytes = 16u << 10, kPartitionFileBytes = 2u << 10, kPartitionBytes = 64u << 10;
  const StoreRef store = shard_->find(table);
  size_t files = 0;
  if (store) files = range.one_partition ? store->by_token.near(range.first_prefix).size() : store->files->size();
  constexpr size_t kDecodedRows = 64;  // of a wide column block, which a reader of rows holds at a time
  size_t row_bytes = store ? store->row_bytes : 0;
  if (store && store->table->regulars.size() > 64 && store->table->has_clustering()) row_bytes *= kDecodedRows / 2;
  row_bytes = std::min(row_bytes, kLargeRowBytes);
  size_t bytes = range.one_partition ? kPartitionBytes + files * kPartitionFileBytes
                                     : files * (kScanFileBytes + ahead_bytes_of(files));
  // A row is held up to three times: as it was read, unpacked, and merged. The sum is capped so that a read that is alone always goes.
  // Large rows are admitted when a read meets them (large_blocks.h).
  const size_t rows_bytes = range.one_partition ? 3 * row_bytes : 2 * files * row_bytes;
  return {std::max(bytes, std::min(bytes + rows_bytes, shard_->options.read_bytes / 2)), files};
}

bool Engine::try_admit(EngineRead& read, const TableId& table, const ReadRange& range) {
  MUST(range.one_partition && !read.memory_);
  const size_t bytes = cost_of(table, range).bytes;
  if (bytes <= partition_memory_.capacity()) read.memory_ = partition_memory_.try_acquire({bytes});
  return static_cast<bool>(read.memory_);
}

Task<Result<std::unique_ptr<EngineRead>>> Engine::read_in_turn(TableId table, const ReadRange& range,
                                                               const RequestContext& context) {
  shard_->must_be_home();
  const auto [bytes, files] = cost_of(table, range);
  ByteSemaphore& memory = range.one_partition ? partition_memory_ : scan_memory_;
  auto permit = bytes <= memory.capacity() ? memory.try_acquire({bytes}) : ByteSemaphore::Permit();
  if (!permit) {
    CO_TRY(permit, co_await admit_read(memory, bytes, files, context, shard_->counts.reads_refused));
  }
  CO_TRY(auto begun, read(table, range));
  begun->memory_ = std::move(permit);
  co_return begun;
}

EngineRead::~EngineRead() {
  stream_.reset();
  engine_.unpin(at_);
}

void Engine::unpin(Sequence at) {
  shard_->must_be_home();
  const auto it = std::find(pins_.begin(), pins_.end(), at);
  MUST(it != pins_.end());
  *it = pins_.back();
  pins_.pop_back();
}

Sequence Engine::newest_pin() const {
  return pins_.empty() ? Sequence{0} : *std::max_element(pins_.begin(), pins_.end());
}

}  // namespace ringlet
