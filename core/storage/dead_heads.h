// DeadHeads: how far the heads of a table's queues are deleted, so that a read of the first live row need not pass those rows again.
//
// Always holds
//   - a head says that a slice from `start` has nothing live before `end`, and how many more tombstones a read meets than one from `end`
//   - it is made of deletions alone, so the time does not change it
//   - a write that could change either fact resets it, as does any change of the table's files, memtable or definition
//   - only a reader that calls ShortcutStream::skip_dead_head() uses or extends it. Replicas do not, because they must send tombstones
// The shard's thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/base/types.h"
#include "core/data/read_range.h"
#include "core/data/row.h"
#include "core/env/request_context.h"
#include "core/env/task.h"
#include "core/storage/stream/fragment.h"
#include "core/storage/stream/shortcut_stream.h"

namespace ringlet {

struct TableStore;

class DeadHeads {
 public:
  bool empty() const { return heads_.empty(); }
  // Before the store's memtable gets this encoded mutation as number `at`.
  void note_write(const TableStore& store, BytesView prefix, BytesView encoded, Sequence at);

 private:
  friend class DeadHeadStream;
  struct Stretch {
    Bytes end;  // empty: nothing is known
    uint32_t tombstones = 0;
    Timestamp newest = kNoTimestamp;  // of its deletions and the partition's
  };
  struct Head {
    Bytes start;
    Stretch dead;
    std::list<Bytes> lowest_written;  // for each read under way: the lowest position that was written since it began
  };
  std::shared_ptr<Head> find(const TableStore& store, const ReadRange& range);
  void add(const ReadRange& range);

  std::map<Bytes, std::shared_ptr<Head>, std::less<>> heads_;  // by prefix
  std::weak_ptr<const void> table_, files_, memtable_;         // as the heads know them
  Sequence newest_{0};                                         // in that memtable
};

// Passes a read's fragments on, and learns from them.
class DeadHeadStream final : public ShortcutStream {
 public:
  // Null unless the range is one ascending slice of one partition. The range must outlive the stream.
  static std::unique_ptr<DeadHeadStream> of_read(TableStore& store, const ReadRange& range);
  DeadHeadStream(TableStore& store, const ReadRange& range);
  ~DeadHeadStream() override;
  DeadHeadStream(const DeadHeadStream&) = delete;
  DeadHeadStream& operator=(const DeadHeadStream&) = delete;

  const ReadRange& range() const {
    return own_range_ ? *own_range_ : asked_;
  }  // for the source, which has not read yet
  void read_from(std::unique_ptr<FragmentStream> source) { source_ = std::move(source); }

  void skip_dead_head(uint32_t& tombstones) override;
  Result<Step> next(Fragment& out) override;
  Task<Status> load(const RequestContext& context) override { return source_->load(context); }
  void skip_partition() override { source_->skip_partition(); }
  bool set_aside() override { return source_->set_aside(); }
  Timestamp newest_timestamp() const override { return source_->newest_timestamp(); }
  void offer_runs() override { source_->offer_runs(); }
  bool take_run(const RunRequest& request, RowRun& run) override { return source_->take_run(request, run); }

 private:
  bool learn(const Fragment& fragment);  // false: the dead head has ended
  void extend(BytesView end, uint32_t tombstones);
  void finish();

  const std::shared_ptr<DeadHeads> heads_;
  const ReadRange& asked_;
  const std::shared_ptr<DeadHeads::Head> head_;  // null: the partition has none
  std::list<Bytes>::iterator lowest_written_;
  std::unique_ptr<ReadRange> own_range_;
  DeadHeads::Stretch dead_;
  uint32_t tombstones_ = 0;  // so far, with those that were skipped
  Deletion partition_, open_;
  Bytes opened_at_, kept_;
  bool is_learning_ = false, has_range_ = false;
  std::unique_ptr<FragmentStream> source_;  // refers to own_range_
};

}  // namespace ringlet
