// Counts the holders of a table's lock, and wakes the tasks that wait for a release.
#include "core/storage/table_lock.h"

#include <utility>

#include "core/storage/shard_store.h"

namespace ringlet {
namespace {

void count_down(int& holders) {
  MUST(holders > 0);
  --holders;
}

}  // namespace

TableLock::TableLock(ShardStore& shard, StoreRef store, Mode mode)
    : shard_(&shard), store_(std::move(store)), mode_(mode) {
  shard.must_be_home();
  TableLockState& state = store_->lock;
  if (mode == Mode::exclusive) {
    ++state.exclusive_;
  } else if (mode == Mode::closing) {
    ++state.closing_;
    state.cancelled_ = true;
  } else {
    take();
  }
}

TableLock& TableLock::operator=(TableLock&& other) noexcept {
  if (this == &other) return *this;
  release();
  shard_ = other.shard_;
  store_ = std::exchange(other.store_, nullptr);
  mode_ = other.mode_;
  held_ = std::exchange(other.held_, false);
  claimed_ = std::exchange(other.claimed_, {});
  return *this;
}

bool TableLock::is_available() const {
  const TableLockState& state = store_->lock;
  if (mode_ == Mode::exclusive) return state.jobs_ == 0;
  if (mode_ == Mode::closing) return state.jobs_ == 0 && state.flushes_ == 0;
  return true;
}

void TableLock::take() {
  MUST(store_ != nullptr && !held_ && is_available());
  held_ = true;
  ++(mode_ == Mode::flush ? store_->lock.flushes_ : store_->lock.jobs_);
}

Task<void> TableLock::wait_and_take() {
  while (!is_available()) co_await shard_->job_ended.wait();
  take();
}

void TableLock::claim(const std::vector<FileId>& files) {
  MUST(held_);
  store_->lock.claimed_.insert(files.begin(), files.end());
  claimed_.insert(claimed_.end(), files.begin(), files.end());
}

std::set<FileId>& TableLock::admit_small_compactions() {
  MUST(held_ && mode_ == Mode::exclusive && !store_->lock.major_files_);
  std::set<FileId>& owned = store_->lock.major_files_.emplace();
  for (const auto& file : *store_->files) owned.insert(file->id());
  return owned;
}

void TableLock::release() {
  if (!store_) return;
  shard_->must_be_home();
  const StoreRef store = std::exchange(store_, nullptr);
  TableLockState& state = store->lock;
  for (const FileId file : std::exchange(claimed_, {})) state.claimed_.erase(file);
  if (std::exchange(held_, false)) {
    count_down(mode_ == Mode::flush ? state.flushes_ : state.jobs_);
    if (mode_ == Mode::exclusive) state.major_files_.reset();
  }
  shard_->job_ended.notify_all();
  if (mode_ == Mode::flush || mode_ == Mode::shared) return;
  count_down(mode_ == Mode::exclusive ? state.exclusive_ : state.closing_);
  if (!state.is_closed() && !store->dropped) state.cancelled_ = false;
  shard_->compaction_wanted.notify_all();
  if (mode_ == Mode::exclusive) return;
  shard_->flush_wanted.notify_all();
  shard_->flush_done.notify_all();
}

}  // namespace ringlet
