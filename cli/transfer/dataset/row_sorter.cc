// A run is blocks of rows: u32 bytes of the block as it lies there, then the block, compressed and with a checksum as in an sstable.
// In it, rows: vint bytes and key, vint bytes and row.
#include "cli/transfer/dataset/row_sorter.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "core/base/must.h"
#include "core/storage/sstable/sstable_format.h"

namespace ringlet::cli {
namespace {

constexpr size_t kRunBlockBytes = 64u << 10;
constexpr uint64_t kRunFreedAtOnceBytes = 1u << 20;

class RunReader {
 public:
  static Result<std::unique_ptr<RunReader>> open(Disk& disk, std::string path, uint64_t number) {
    TRY(auto file, disk.open(path, OpenMode::write));
    auto run = std::make_unique<RunReader>(std::move(path), std::move(file), number);
    TRY(run->size_, run->file_->size_now());
    TRY_STATUS(run->advance());
    return run;
  }
  RunReader(std::string path, std::unique_ptr<File> file, uint64_t number)
      : path_(std::move(path)), file_(std::move(file)), number_(number) {}

  Status advance() {  // to the next row; at the end there is none
    if (in_.done()) {
      ended_ = at_ == size_;
      if (ended_) return {};
      TRY_STATUS(read_block());
    }
    key = in_.sized_bytes();
    row = in_.sized_bytes();
    return in_.bad() ? corrupt_sstable(path_, at_, "a row is truncated") : Status{};
  }
  bool ended() const { return ended_; }
  uint64_t number() const { return number_; }

  BytesView key, row;

 private:
  Status read_block() {
    char head[sizeof(uint32_t)];
    TRY(const size_t got, file_->read_now(at_, head));
    if (got != sizeof head) return corrupt_sstable(path_, at_, "truncated");
    Bytes stored;
    resize_for_overwrite(stored, load_little<uint32_t>(head));
    at_ += sizeof head;
    TRY(const size_t read, file_->read_now(at_, stored));
    if (read != stored.size()) return corrupt_sstable(path_, at_, "truncated");
    TRY(block_, unseal_block(BlockKind::data, stored, number_, at_, path_));
    at_ += stored.size();
    // A run is read only once, so the output can take its space, on file systems that allow it.
    if (at_ - freed_ >= kRunFreedAtOnceBytes) {
      freed_ = at_ / kRunFreedAtOnceBytes * kRunFreedAtOnceBytes;
      (void)file_->punch_hole_now(0, freed_);
    }
    in_ = ByteReader(block_);
    return {};
  }

  const std::string path_;
  const std::unique_ptr<File> file_;
  const uint64_t number_;
  uint64_t at_ = 0, size_ = 0, freed_ = 0;
  Bytes block_;
  ByteReader in_{{}};
  bool ended_ = false;
};

}  // namespace

// Rows lie at the front of the memory as they came, their places at its end: these are what is sorted.
class RowSorter::Block final : public SortedRows {
 public:
  Block(size_t bytes, uint64_t& replaced)
      : bytes_(bytes / sizeof(Place) * sizeof(Place)),
        memory_(new(std::align_val_t{alignof(Place)}) char[bytes_]),
        replaced_(replaced) {}

  bool add(BytesView key, BytesView row) {  // false: there is no room for it
    const size_t bytes = 2 * sizeof(uint32_t) + key.size() + row.size();
    if (bytes_ - end_ < (count_ + 1) * sizeof(Place) + bytes) return false;
    char* at = memory_.get() + end_;
    store_little(at, static_cast<uint32_t>(key.size()));
    store_little(at + sizeof(uint32_t), static_cast<uint32_t>(row.size()));
    std::ranges::copy(key, at + 2 * sizeof(uint32_t));
    std::ranges::copy(row, at + 2 * sizeof(uint32_t) + key.size());
    ++count_;
    *places() = {head_of(key), end_};
    end_ += bytes;
    return true;
  }
  bool empty() const { return count_ == 0; }
  void clear() { end_ = count_ = next_ = 0; }

  void sort() {
    std::sort(places(), places() + count_, [this](const Place& a, const Place& b) {
      if (a.head != b.head) return a.head < b.head;
      const auto order = key_at(a) <=> key_at(b);
      return order != 0 ? order < 0 : a.at < b.at;
    });
  }

  Result<bool> next(BytesView& key, BytesView& row) override {
    if (next_ == count_) return false;
    key = key_at(places()[next_]);
    while (next_ + 1 < count_ && key_at(places()[next_ + 1]) == key) {
      ++next_;
      ++replaced_;
    }
    const char* at = memory_.get() + places()[next_++].at;
    row = {at + 2 * sizeof(uint32_t) + key.size(), load_little<uint32_t>(at + sizeof(uint32_t))};
    return true;
  }

 private:
  struct Place {
    uint64_t head;  // the key's first bytes, in their order: the token
    uint64_t at;
  };
  struct Free {
    void operator()(char* memory) const { operator delete[](memory, std::align_val_t{alignof(Place)}); }
  };

  static uint64_t head_of(BytesView key) {
    char head[sizeof(uint64_t)] = {};
    std::copy_n(key.data(), std::min(key.size(), sizeof head), head);
    return load_big<uint64_t>(head);
  }
  Place* places() const { return reinterpret_cast<Place*>(memory_.get() + bytes_) - count_; }
  BytesView key_at(const Place& place) const {
    const char* at = memory_.get() + place.at;
    return {at + 2 * sizeof(uint32_t), load_little<uint32_t>(at)};
  }

  const size_t bytes_;
  const std::unique_ptr<char[], Free> memory_;
  uint64_t& replaced_;
  size_t end_ = 0, count_ = 0, next_ = 0;
};

// The run that stands first holds the least key; of one key, that of the youngest run.
class RowSorter::Merge final : public SortedRows {
 public:
  static Result<std::unique_ptr<Merge>> open(Disk& disk, const std::deque<Run>& runs, size_t count,
                                             uint64_t& replaced) {
    auto merge = std::make_unique<Merge>(replaced);
    for (size_t i = 0; i < count; ++i) {
      TRY(auto run, RunReader::open(disk, runs[i].path, runs[i].number));
      merge->runs_.push_back(std::move(run));
    }
    std::ranges::make_heap(merge->runs_, stands_behind);
    return merge;
  }
  explicit Merge(uint64_t& replaced) : replaced_(replaced) {}

  Result<bool> next(BytesView& key, BytesView& row) override {
    if (begun_) {
      key_ = runs_.front()->key;
      TRY_STATUS(advance_first());
      for (; !runs_.empty() && runs_.front()->key == key_; ++replaced_) TRY_STATUS(advance_first());
    }
    begun_ = true;
    if (runs_.empty()) return false;
    key = runs_.front()->key;
    row = runs_.front()->row;
    return true;
  }

 private:
  using Reader = std::unique_ptr<RunReader>;
  static bool stands_behind(const Reader& a, const Reader& b) {
    const auto order = a->key <=> b->key;
    return order != 0 ? order > 0 : a->number() < b->number();
  }
  Status advance_first() {
    std::ranges::pop_heap(runs_, stands_behind);
    TRY_STATUS(runs_.back()->advance());
    if (runs_.back()->ended())
      runs_.pop_back();
    else
      std::ranges::push_heap(runs_, stands_behind);
    return {};
  }

  std::vector<Reader> runs_;
  Bytes key_;  // of the row that was given last
  uint64_t& replaced_;
  bool begun_ = false;
};

RowSorter::RowSorter(Disk& disk, std::string name, size_t bytes)
    : disk_(disk), name_(std::move(name)), block_(std::make_unique<Block>(bytes, replaced_)) {}

RowSorter::~RowSorter() {
  for (const Run& run : runs_) remove(run);
}

Status RowSorter::add(BytesView key, BytesView row) {
  MUST(block_ != nullptr);
  if (block_->add(key, row)) return {};
  if (!block_->empty()) TRY_STATUS(spill());
  if (block_->add(key, row)) return {};
  return fail(Errc::invalid, "a row of " + std::to_string(row.size()) + " bytes needs more --memory");
}

Result<std::unique_ptr<SortedRows>> RowSorter::sort() {
  if (runs_.empty()) {
    block_->sort();
    return std::move(block_);
  }
  if (!block_->empty()) TRY_STATUS(spill());
  block_.reset();
  // A merged run goes to the back, so that a pass rewrites each row once. No merge spans two passes, since its runs must be adjacent in age.
  for (size_t left_in_pass = 0; runs_.size() > kRunsAtOnce;) {
    if (left_in_pass == 0) left_in_pass = runs_.size();
    const size_t count = std::min({kRunsAtOnce, left_in_pass, runs_.size() - kRunsAtOnce + 1});
    left_in_pass -= count;
    TRY(auto oldest, Merge::open(disk_, runs_, count, replaced_));
    Run merged = new_run();
    merged.number = runs_[count - 1].number;  // as young as the youngest in it
    runs_.push_back(merged);                  // so that it is removed, whatever happens
    TRY_STATUS(write_run(*oldest, merged));
    oldest.reset();
    for (size_t i = 0; i < count; ++i) {
      remove(runs_.front());
      runs_.pop_front();
    }
  }
  return Merge::open(disk_, runs_, runs_.size(), replaced_);
}

Status RowSorter::spill() {
  runs_.push_back(new_run());
  block_->sort();
  TRY_STATUS(write_run(*block_, runs_.back()));
  block_->clear();
  return {};
}

RowSorter::Run RowSorter::new_run() {
  const uint64_t number = ++runs_made_;
  return {name_ + "-" + std::to_string(number) + ".run", number};
}

void RowSorter::remove(const Run& run) { (void)disk_.remove(run.path); }

Status RowSorter::write_run(SortedRows& rows, Run run) {
  (void)disk_.remove(run.path);  // of one that was killed
  TRY(const auto file, disk_.open(run.path, OpenMode::create));
  uint64_t at = 0;
  Bytes block, sealed;
  for (bool more = true; more;) {
    BytesView key, row;
    TRY(more, rows.next(key, row));
    ByteWriter out(block);
    if (more) {
      out.sized_bytes(key);
      out.sized_bytes(row);
    }
    if (block.empty() || (more && block.size() < kRunBlockBytes)) continue;
    sealed.assign(sizeof(uint32_t), '\0');
    seal_block(BlockKind::data, block, true, run.number, at + sizeof(uint32_t), sealed);
    store_little(sealed.data(), static_cast<uint32_t>(sealed.size() - sizeof(uint32_t)));
    TRY_STATUS(file->write_now(at, sealed));
    at += sealed.size();
    block.clear();
  }
  return {};
}

}  // namespace ringlet::cli
