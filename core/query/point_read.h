// PointRead: one execution of a SELECT that names one row by its whole key. Where memory holds all that it needs, it never suspends.
// PointReads keeps those of one plan on one shard for reuse, so that nothing is allocated for a row.
#pragma once

#include "core/cql/plan/select_plan.h"
#include "core/query/live_rows.h"
#include "core/query/result.h"
#include "core/replication/coordinator.h"

namespace ringlet {

struct PreparedStatement;

class PointRead {
 public:
  explicit PointRead(std::shared_ptr<const PreparedStatement> statement);  // its plan names_one_row()
  const PreparedStatement& statement() const { return *statement_; }
  const cql::SelectPlan& plan() const { return plan_; }
  // First bind(), then begin() with a read of range(), then find(), then take(). False: the key is unusual.
  bool bind(const cql::Evaluation& evaluation);
  Token token() const { return key_.token; }
  const ReadRange& range() const { return range_; }
  // Other executions bind while a row is fetched, so its waiter keeps the key. restore_key() borrows `saved`. After restore_range() too,
  // this execution is as it was after bind().
  void save_key(Bytes& saved) const;
  void restore_key(BytesView saved);
  void restore_range(BytesView saved);

  void begin(FragmentStream& stream, Seconds now, uint32_t tombstones_max);
  // Moves to the row, to the end of the stream or to an error, and then stays there. False: load the stream, and call again.
  bool find();
  const Status& status() const { return status_; }
  size_t row_bytes() const;  // at most, in the response
  // Fills `out`, whose storage is used again, unless status() is or becomes an error. It may be repeated.
  // `limited` bounds the size of the row, and is required above kAnswerBytesFree.
  bool take(RowsResult& out, cql::SelectionRun* limited = nullptr);
  // find() and take() for the usual row, which needs no wait and no warning.
  bool take_at_once(RowsResult& out, uint32_t tombstones_warn);
  void release_buffers();                                     // those that a large row has grown
  uint32_t tombstones() const { return rows_.tombstones(); }  // that the last one met

  // The local read that this execution has begun, while it waits; otherwise null.
  std::unique_ptr<EngineRead>& blocked_read() { return blocked_read_; }

 private:
  Status decode_row();

  const std::shared_ptr<const PreparedStatement> statement_;
  const cql::SelectPlan& plan_;
  cql::PlainKey key_;
  ReadRange range_;
  LiveRows rows_;
  cql::RowInput input_;
  Bytes static_row_;
  std::vector<Bytes> clustering_;  // of a row that was written with other bytes than the key's
  LiveItem item_;
  enum class Stage : uint8_t { searching, no_row, row, counted_row } stage_ = Stage::searching;
  Status status_;
  Seconds now_{};
  std::unique_ptr<EngineRead> blocked_read_;  // refers to range_
};

class PointReads {
 public:
  explicit PointReads(const std::shared_ptr<const PreparedStatement>& statement)
      : statement_(statement), current_(std::make_shared<PointRead>(statement)) {}

  PointRead& current() { return *current_; }  // for work that does not suspend
  std::shared_ptr<PointRead> detach();        // takes current() as it is, and puts another in its place
  void give_back(std::shared_ptr<PointRead> read);

 private:
  static constexpr size_t kSpareMax = 8;
  const std::shared_ptr<const PreparedStatement> statement_;
  std::shared_ptr<PointRead> current_;
  std::vector<std::shared_ptr<PointRead>> spare_;
};

}  // namespace ringlet
