// Reads on the owner's thread, a page of fragments at a time, and streams the pages on the caller's. The engine's read
// is opened and closed on the owner's thread only.
#include "core/replication/remote_read.h"

#include <algorithm>

#include "core/data/keys.h"
#include "core/replication/borrowed_stream.h"
#include "core/replication/fragment_page.h"
#include "core/replication/page_rows.h"
#include "core/storage/columns/column_run.h"
#include "core/storage/stream/merge_stream.h"

namespace ringlet {
namespace {

constexpr size_t kPageBytes = 128u << 10;  // about the most that one hop fetches
constexpr uint32_t kRowsPerStep = 32;

// The runs (core/storage/stream/row_run.h) that travel with a page, as copies of their blocks. Each follows a row of the page. What the
// reader does not take as a run, it gets row by row.
class CarriedRuns {
 public:
  explicit CarriedRuns(bool reversed) : reversed_(reversed) {}
  size_t bytes() const { return blocks_.size(); }

  // On the owner's thread.
  void clear() {
    blocks_.clear();
    runs_.clear();
    next_ = rows_read_ = 0;
  }
  void add(uint32_t rows_before, const RowRun& run) {
    runs_.push_back({rows_before, blocks_.size(), run.block.size(), run.begin, run.end});
    blocks_ += run.block;
  }

  // On the reader's thread.
  void passed_row() {
    if (next_ == runs_.size() || runs_[next_].rows_before != ++rows_read_) return;
    const Carried& carried = runs_[next_++];
    left_ = {BytesView(blocks_).substr(carried.offset, carried.bytes), carried.begin, carried.end};
    if (!cursor_) cursor_ = std::make_unique<columns::ColumnCursor>();
    cursor_->open(left_.block);
  }
  bool has_rows() const { return left_.begin != left_.end; }
  void skip() { left_ = {}; }
  Result<Step> next_row(BytesView prefix, Fragment& out) {
    const uint32_t row = reversed_ ? --left_.end : left_.begin++;
    out = {.kind = Fragment::Kind::row, .prefix = prefix, .position = cursor_->position(row), .row = cursor_->row(row)};
    return cursor_->bad() ? Result<Step>(columns::corrupt_columns()) : Step::fragment;
  }
  bool take(const RunRequest& request, RowRun& run) {
    if (!has_rows() || request.limit || !columns::meets_request(left_.block, request)) return false;
    run = std::exchange(left_, {});
    return true;
  }

 private:
  struct Carried {
    uint32_t rows_before;
    size_t offset, bytes;
    uint32_t begin, end;
  };
  const bool reversed_;
  Bytes blocks_;
  std::vector<Carried> runs_;
  uint32_t next_ = 0, rows_read_ = 0;
  RowRun left_;
  std::unique_ptr<columns::ColumnCursor> cursor_;
};

// The fragments of one shard. Lives on the caller's executor; read_ is made and destroyed on the owner's.
class RemoteStream final : public ShortcutStream {
 public:
  RemoteStream(Shards& shards, ShardId owner, TableId table, const ReadRange& range, uint32_t rows_hint)
      : shards_(shards), owner_(owner), table_(table), range_(range), rows_wanted_(std::clamp(rows_hint, 1u, 1024u)) {}
  ~RemoteStream() override { MUST(!read_); }  // close() has ended the read on its owner's thread

  Result<Step> next(Fragment& out) override {
    is_passed_ = false;
    if (runs_.has_rows()) return runs_.next_row(prefix_, out);
    while (!reader_.at_end()) {
      reader_.next(out);
      prefix_ = out.prefix;
      if (out.kind == Fragment::Kind::row) runs_.passed_row();
      if (skipping_) runs_.skip();
      if (out.kind == Fragment::Kind::partition) skipping_ = false;
      if (!skipping_) return Step::fragment;
    }
    return at_end_ ? Step::end : Step::blocked;
  }

  Task<Status> load(const RequestContext& context) override {
    if (!reader_.at_end() || runs_.has_rows() || at_end_) co_return Status{};
    auto fetch = [this, &context](Shard& shard) { return fill(shard, context); };
    co_return co_await shards_.run_on(owner_, fetch);
  }

  void skip_partition() override {
    if (is_passed_) return;
    skipping_ = true;
    runs_.skip();
  }

  // Later pages carry runs, once the reader has asked for one.
  bool take_run(const RunRequest& request, RowRun& run) override {
    runs_wanted_at_ = request.now;
    return runs_.take(request, run);
  }

  // Later pages are filled from lists too, once the reader has asked for one.
  Result<RowList> list_rows(PartitionRows kind) override {
    if (!scans_whole_partitions(range_) || runs_.bytes() != 0) return RowList{};
    lists_wanted_ = kind;
    if (!listed_) listed_.emplace(page_);
    return is_passed_ ? listed_->rest() : listed_->from(prefix_);
  }

  void pass_rows(size_t count) override {
    reader_ = listed_->pass(count);
    is_passed_ = true;
  }

  void skip_dead_head(uint32_t& tombstones) override { skipped_tombstones_ = &tombstones; }

  Task<void> close() {
    if (!read_) co_return;
    auto drop = [this](Shard&) -> Task<Status> {
      read_.reset();
      co_return Status{};
    };
    // Hops without Shards::run_on(): a full mailbox must not keep a read from giving back what it pins.
    Executor& home = *Executor::current();
    co_await shards_[owner_].executor.hop();
    (void)co_await drop(shards_[owner_]);
    co_await home.hop();
  }

 private:
  Task<Status> fill(Shard& shard, const RequestContext& context) {
    if (!read_) {
      CO_TRY(read_, co_await shard.engine.read_in_turn(table_, range_, context));
      shortcuts_ = ShortcutStream::of(read_->stream());
      if (shortcuts_ != nullptr && skipped_tombstones_ != nullptr) shortcuts_->skip_dead_head(*skipped_tombstones_);
    } else if (skipping_) {
      read_->stream().skip_partition();
    }
    if (page_.bytes() > 2 * kPageBytes) (void)std::exchange(page_, FragmentPage());  // frees a large row's memory
    listed_.reset();
    page_.clear();
    runs_.clear();
    uint32_t rows = 0;
    for (Fragment fragment; has_room(rows);) {
      CO_TRY(const Step step, read_->stream().next(fragment));
      // The next row may be large, and the partitions of all other shards may come first.
      if (step == Step::blocked && !page_.empty() && !range_.one_partition) break;
      if (step == Step::blocked) {
        CO_TRY_STATUS(co_await read_->stream().load(context));
        continue;
      }
      if (step == Step::end) {
        at_end_ = true;
        read_.reset();  // close() needs no hop then
        break;
      }
      if (lists_wanted_ && shortcuts_ != nullptr && fragment.kind == Fragment::Kind::partition &&
          fragment.deletion.none()) {
        CO_TRY(const bool has_added, co_await add_lists(*lists_wanted_, rows));
        if (has_added) continue;
      }
      page_.add(fragment);
      rows += fragment.kind == Fragment::Kind::row ? 1 : 0;
      const bool wants_run = runs_wanted_at_ && fragment.kind == Fragment::Kind::row;
      if (RowRun run; wants_run && read_->stream().take_run({.now = *runs_wanted_at_}, run)) runs_.add(rows, run);
      if (fragment.kind == Fragment::Kind::row && rows % kRowsPerStep == 0) co_await shard.executor.yield_if_due();
    }
    rows_wanted_ = std::min(rows_wanted_ * 2, 1024u);
    reader_.open(page_);
    co_return Status{};
  }

  bool has_room(uint32_t rows) const { return page_.bytes() + runs_.bytes() < kPageBytes && rows < rows_wanted_; }

  Task<Result<bool>> add_lists(PartitionRows kind, uint32_t& rows) {
    const uint32_t before = rows;
    while (has_room(rows)) {
      CO_TRY(const RowList list, shortcuts_->list_rows(kind));
      if (list.empty()) break;
      for (const ListedRow& each : list) {
        if (each.begins_partition) page_.add({.kind = Fragment::Kind::partition, .prefix = each.prefix});
        page_.add({.kind = Fragment::Kind::row, .position = each.position, .row = each.row});
      }
      rows += static_cast<uint32_t>(list.size());
      shortcuts_->pass_rows(list.size());
      co_await Executor::current()->yield_if_due();
    }
    co_return rows != before;
  }

  Shards& shards_;
  const ShardId owner_;
  const TableId table_;
  const ReadRange& range_;
  uint32_t rows_wanted_;
  std::unique_ptr<EngineRead> read_;
  FragmentPage page_;
  PageReader reader_;
  BytesView prefix_;  // of the last fragment that reader_ gave
  CarriedRuns runs_{range_.reversed};
  std::optional<Seconds> runs_wanted_at_;
  ShortcutStream* shortcuts_ = nullptr;  // the stream of read_, or null
  std::optional<PartitionRows> lists_wanted_;
  std::optional<PageRows> listed_;  // of page_
  uint32_t* skipped_tombstones_ = nullptr;
  bool at_end_ = false, skipping_ = false, is_passed_ = false;
};

class RemoteRead final : public CoordinatedRead {
 public:
  RemoteRead(std::vector<std::unique_ptr<RemoteStream>> parts, bool reversed) : parts_(std::move(parts)) {
    std::vector<std::unique_ptr<FragmentStream>> sources;
    for (const auto& part : parts_) sources.push_back(std::make_unique<BorrowedStream>(*part));
    merged_ = merge_streams(std::move(sources), reversed);
  }
  FragmentStream& stream() override { return *merged_; }
  Task<void> close() override {
    merged_.reset();
    for (const auto& part : parts_) co_await part->close();
    parts_.clear();
  }

 private:
  std::vector<std::unique_ptr<RemoteStream>> parts_;
  std::unique_ptr<FragmentStream> merged_;
};

// From `owner`, or from every shard. Nothing is fetched before the first load().
std::unique_ptr<CoordinatedRead> read_from_others(Shards& shards, TableId table, const ReadRange& range,
                                                  std::optional<ShardId> owner, uint32_t rows_hint) {
  std::vector<std::unique_ptr<RemoteStream>> parts;
  for (uint16_t s = 0; s < shards.count(); ++s)
    if (!owner || *owner == ShardId{s})
      parts.push_back(std::make_unique<RemoteStream>(shards, ShardId{s}, table, range, rows_hint));
  return std::make_unique<RemoteRead>(std::move(parts), range.reversed);
}

class LocalRead final : public CoordinatedRead {
 public:
  explicit LocalRead(std::unique_ptr<EngineRead> read) : read_(std::move(read)) {}
  FragmentStream& stream() override { return read_->stream(); }
  Task<void> close() override {
    read_.reset();
    co_return;
  }

 private:
  std::unique_ptr<EngineRead> read_;
};

}  // namespace

Task<Result<std::unique_ptr<CoordinatedRead>>> read_own_copy(Shards& shards, ShardId home, TableId table,
                                                             const ReadRange& range, uint32_t rows_hint,
                                                             const RequestContext& context) {
  if (range.one_partition) {
    const ShardId owner = shards.owner_of(token_of_prefix(range.first_prefix));
    if (owner != home) co_return read_from_others(shards, table, range, owner, rows_hint);
  } else if (shards.count() > 1) {
    co_return read_from_others(shards, table, range, std::nullopt, rows_hint);
  }
  CO_TRY(auto read, co_await shards[home].engine.read_in_turn(table, range, context));
  co_return std::make_unique<LocalRead>(std::move(read));
}

}  // namespace ringlet
