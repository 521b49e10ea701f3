// Records are replayed on the thread of Env::local, which may touch every shard because none of them runs yet.
#include "core/node/startup/commit_log_recovery.h"

#include <map>

#include "core/base/planted.h"
#include "core/data/logged_mutation.h"
#include "core/data/timestamps.h"
#include "core/storage/log/batch_record.h"
#include "core/storage/log/flushed_positions.h"
#include "core/storage/log/reading_codec.h"

namespace ringlet {
namespace {

// Pairs the beginnings of logged batches with their ends.
class BatchReplay {
 public:
  explicit BatchReplay(Shards& shards) : shards_(shards) {}

  // Returns the shard that holds the record's space in the log, if any does.
  Result<std::optional<ShardId>> replay(const LogRecord& record) {
    TRY(auto batch, decode_batch(record.payload));
    const Uuid id = std::visit([](const auto& either) { return either.id; }, batch);
    // The batch has ended, or a peer has stored it here a second time.
    if (const auto at = open_.find(id); at != open_.end()) {
      const auto& [holder, begun] = at->second;
      ended_bytes_[{holder, begun.begun.segment}] += begun.record.size();
      ends_.insert({record.end.segment, begun.begun.segment});
      open_.erase(at);
    }
    if (std::holds_alternative<BatchDone>(batch)) return std::nullopt;
    const ShardId holder{static_cast<uint16_t>(record.shard.raw % shards_.count())};
    open_[id] = {holder, {id, record.end, Bytes(record.payload)}};
    return holder;
  }

  // Releases the space of the batches that have ended so far.
  void release_ended(CommitLog& log) {
    for (const auto& [end, begun] : ends_) log.release(kBatchTable, {}, {{end, 0}}, begun);
    for (const auto& [where, bytes] : ended_bytes_) log.release(kBatchTable, where.first, {{where.second, bytes}});
    ends_.clear();
    ended_bytes_.clear();
  }

  // Gives the batches without an end to their engines.
  void finish(CommitLog& log) {
    release_ended(log);
    for (auto& [id, batch] : open_) shards_[batch.first].engine.leave_batch(std::move(batch.second));
  }

 private:
  Shards& shards_;
  std::map<Uuid, std::pair<ShardId, LoggedBatch>> open_;
  std::map<std::pair<ShardId, SegmentId>, uint64_t> ended_bytes_;
  std::set<std::pair<SegmentId, SegmentId>> ends_;  // the segment of an end, and that of its beginning
};

// After a change of the number of shards, a block's series have several owners, and some of those may have flushed theirs. Each shard that
// takes a part keeps the whole record in the log.
Result<std::optional<ShardId>> replay_block(LogRecovery& recovery, const FlushedPositions& flushed, ReadingCodec& codec,
                                            const LogRecord& record) {
  TRY(const ReadingBlock block, codec.decode(record.table, record.payload));
  std::vector<std::vector<uint32_t>> parts(recovery.shards.count());
  for (uint32_t i = 0; i < block.series.size(); ++i) {
    const Token token = block.series[i].token;
    if (!flushed.covers(record.table, PLANTED(block_flushed_with_first_series) ? block.series[0].token : token,
                        record.end))
      parts[recovery.shards.owner_of(token).raw].push_back(i);
  }
  std::optional<ShardId> user;
  for (uint16_t s = 0; s < recovery.shards.count(); ++s) {
    if (parts[s].empty()) continue;
    Engine& engine = recovery.shards[ShardId{s}].engine;
    if (parts[s].size() == block.series.size())
      engine.replay(block, record.end, record.payload.size());
    else
      engine.replay(select_series(block, parts[s]), record.end, record.payload.size());
    recovery.replayed_writes += parts[s].size();
    if (user) record.other_users->push_back(*user);
    user = ShardId{s};
  }
  if (user) recovery.clock_mark.replayed(block.marks, block.newest_timestamp(), record.end);
  return user;
}

Task<Status> flush_replayed(Shards& shards, CommitLog& log, Uuid manifest) {
  for (uint16_t s = 0; s < shards.count(); ++s)
    CO_TRY_STATUS(co_await shards[ShardId{s}].engine.flush_replayed(log, manifest));
  co_return Status{};
}

}  // namespace

Task<Result<std::unique_ptr<CommitLog>>> recover_commit_log(LogRecovery recovery, LogOptions options) {
  Shards& shards = recovery.shards;
  const FlushedPositions flushed(recovery.manifest);
  BatchReplay batches(shards);
  ReadingCodec codec;
  CommitLog::Replay replay = [&](const LogRecord& record) -> Result<std::optional<ShardId>> {
    if (flushed.covers(record)) return std::nullopt;
    if (record.table == kBatchTable) return batches.replay(record);
    if (!recovery.tables.contains(record.table)) return std::nullopt;
    if (is_encoded_block(record.payload)) return replay_block(recovery, flushed, codec, record);
    TRY(Mutation mutation, decode_mutation_body(record.table, record.payload));
    if (flushed.covers(record.table, mutation.token, record.end)) return std::nullopt;
    recovery.clock_mark.replayed(mutation.marks, newest_timestamp(mutation), record.end);
    const ShardId owner = shards.owner_of(mutation.token);
    ++recovery.replayed_writes;
    TRY_STATUS(shards[owner].engine.replay(std::move(mutation), record.end, record.payload.size()));
    return owner;
  };
  LogReplayRoom room;
  room.record_holes = std::move(recovery.record_holes);
  room.wanted = [&shards] {
    for (uint16_t s = 0; s < shards.count(); ++s)
      if (shards[ShardId{s}].engine.replay_full()) return true;
    return false;
  };
  room.make = [&](CommitLog& opening) {
    batches.release_ended(opening);
    return flush_replayed(shards, opening, recovery.manifest.id);
  };
  CO_TRY(auto log, co_await CommitLog::open(recovery.env, recovery.local, options, replay, recovery.report, room));
  batches.finish(*log);
  co_return log;
}

}  // namespace ringlet
