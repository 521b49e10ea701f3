// CatchUp: sends the other data node of a witness ring what it has missed. It compares only the rows in this node's journals
// (core/storage/write_journal.h) if it can prove that the partner has all others, and otherwise whole tables.
//
// Always holds
//   - the partner has had every row of this node that the journals do not cover. A period is forgotten only after it was compared, or
//     when both nodes are current, all its writes have ended, and neither a hint nor a repair is pending for the partner
//   - the partner still has those rows unless its report (copy_report.h) shows a loss. The report is checked before and after a comparison
//   - what was sent counts only for the version of the ring under which it was sent
// Used on shard 0's executor. At most one call of trim() or send() runs at a time.
#pragma once

#include "core/membership/copy_report.h"
#include "core/membership/repairs.h"
#include "core/storage/write_journal.h"

namespace ringlet {

// Starts or ends the shard's journal. Call it before the shard serves under this ring.
void keep_journal(Shard& shard, const Ring& ring, const NodeInfo& self, bool was_serving);

class CatchUp {
 public:
  // `suspects_gaps` tells whether this node is going to ask for a repair.
  CatchUp(LocalStore& local, Replicas& replicas, Repairs& repairs, std::function<bool()> suspects_gaps)
      : local_(local), replicas_(replicas), repairs_(repairs), suspects_gaps_(std::move(suspects_gaps)) {}

  Task<CopyReport> own_report();
  void follow_schema();  // call it often
  bool is_trim_due() const { return replicas_.now() >= trim_at_; }
  Task<void> trim(RingRef ring, NodeId partner);       // REQUIRES: both nodes are current in `ring`
  Task<Status> send(RingRef ring, NodeIndex partner);  // after a failure, it resumes at the table that failed
  void stop();

 private:
  // What both nodes have reported. The journals prove nothing across a change of it.
  struct Evidence {
    NodeId partner{};
    Uuid unsynced_run{};
    uint64_t loss_marks = 0;
    bool is_known = false, is_damaged = false;
    bool operator==(const Evidence&) const = default;
  };
  struct Attempt {
    RingRef ring;
    NodeIndex partner{};
    Evidence evidence{};
    const char* doubt = nullptr;  // why whole tables are compared; null: the journals suffice
    std::set<TableId> sent{};
    uint64_t ranges = 0, whole_tables = 0;
    Status problem{};  // the first one of the ranges that are being compared
  };
  enum class JournalStep : uint8_t { look, close, forget, forget_and_close };

  Task<bool> visit_journals(JournalStep step);  // returns whether they are all empty
  Task<Result<Evidence>> gather_evidence(RingRef ring, NodeId partner, bool* owes_repair = nullptr);
  const char* find_doubt(const Evidence& now, bool has_new_losses) const;
  Status check_running() const;
  Task<Status> send_table(TableRef table);
  Task<void> send_range(TableId table, Token first, Token last, Slice slice);

  LocalStore& local_;
  Replicas& replicas_;
  Repairs& repairs_;
  const std::function<bool()> suspects_gaps_;
  std::vector<std::shared_ptr<const WriteJournal>> journals_;  // by shard, as of the last visit; null: it has none
  Evidence trusted_;                                           // when a period was last forgotten
  Instant trim_at_{};
  SchemaVersion schema_{};
  std::set<TableId> unlogged_;  // tables that have had durable_writes = false
  Attempt attempt_;
  RangeTransfer transfer_;
  bool is_stopping_ = false;
};

}  // namespace ringlet
