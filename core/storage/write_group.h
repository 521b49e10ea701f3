// WriteGroup: writes of one shard on their way to the log together, encoded behind each other, with who waits for each.
//
// While one group is at the log the next one fills: what a write costs between its arrival and its answer is a few bytes here,
// however many are under way.
#pragma once

#include <list>
#include <memory>
#include <vector>

#include "core/data/mutation.h"
#include "core/storage/log/commit_log.h"

namespace ringlet {

class ReadingCodec;
struct ReadingBlock;
struct TableStore;

// Waits for one write. written() is called exactly once, on the shard's executor: OK when the write is durable and
// visible, else its error. The waiter must live until then.
class WriteWaiter {
 public:
  virtual void written(const Status& status) = 0;

 protected:
  ~WriteWaiter() = default;
};

// Lets a coroutine start a write with a waiter and then `co_await` its status.
class AwaitedWrite final : public WriteWaiter {
 public:
  void written(const Status& status) override {
    status_ = status;
    done_ = true;
    if (waiting_) Executor::current()->post(waiting_);
  }
  bool await_ready() const { return done_; }
  void await_suspend(std::coroutine_handle<> waiting) { waiting_ = waiting; }
  Status await_resume() { return std::move(status_); }

 private:
  Status status_;
  bool done_ = false;
  std::coroutine_handle<> waiting_;
};

class WriteGroup {
 public:
  struct Write {
    size_t at, bytes;  // of the encoded mutation or block
    Token token;
    const std::shared_ptr<TableStore>* store;
    WriteWaiter* waiter;
    const ReadingBlock* block = nullptr;  // the waiter's
  };

  bool empty() const { return writes_.empty(); }
  void add(const Mutation& mutation, const std::shared_ptr<TableStore>& store, WriteWaiter& waiter);
  // Encodes the block if `encoded` is empty.
  void add(const ReadingBlock& block, BytesView encoded, ReadingCodec& codec, const std::shared_ptr<TableStore>& store,
           WriteWaiter& waiter);
  std::span<LogAppend> records();  // one for each write; no add() from here on
  const std::vector<Write>& writes() const { return writes_; }
  const std::vector<LogAppend>& answers() const { return records_; }
  void clear();

 private:
  const std::shared_ptr<TableStore>* hold(const std::shared_ptr<TableStore>& store);

  Bytes encoded_;
  std::vector<Write> writes_;
  std::vector<LogAppend> records_;
  std::list<std::shared_ptr<TableStore>> stores_;  // each once
};

}  // namespace ringlet
