// Repairs: keeps the replicas of this node's ranges equal (core/replication/repair/range_repair.h), by itself and when asked.
//
//   by itself   each table within kRepairSecondsMax of its last repair; soon where a peer says that this node has missed writes which
//               nobody keeps for it, and where a keyspace's replication has changed
//   asked       `ringlet repair`, answered when done
// Always holds
//   - rows that this node owned under a former replication, and owns no more, go to their owners first. Until then the node reports
//     old writes, runs no cleanup and does not leave the ring, and its peers keep counting it as a replica (data_safety.h)
//   - while a replica is down, the live ones get each other's rows: when asked, and once for a table that is due. That does not count as a repair
//   - a table that cannot be repaired keeps no other one waiting
//   - one part of a range at a time, and a pause after each as long as it took, up to a limit
//   - a repair goes on where it was: by itself after a stop or a power cut, and when a replica was away
//   - a table counts as repaired when all of its ranges here are, as of the repair's beginning; only what was deleted before, and before
//     what hints may still bring, may be forgotten (Engine::set_repaired)
//   - nor is such a deletion forgotten before every node of the ring, replica or not, has said since that it holds no old writes (ring_member.h)
//   - the cost is linear in the tables. The marks of all tables are one record, so with more tables it is stored less often. A kill
//     then repeats up to a sixteenth of them
// On shard 0's executor.
#pragma once

#include <functional>
#include <optional>
#include <set>

#include "core/env/periodic_task.h"
#include "core/replication/range_transfer.h"
#include "core/replication/repair/range_repair.h"
#include "core/replication/repair/repair_marks.h"
#include "core/storage/metadata/local_store.h"

namespace ringlet {

inline constexpr int64_t kRepairSecondsMax = 3 * 86400;

struct RepairReport {
  uint64_t parts = 0, differed = 0, writes = 0;  // of ranges; that replicas lacked
  uint64_t incomplete = 0;                       // parts that were compared without some replica, or not at all
  std::set<std::string> away{};                  // the addresses of those replicas
};

class Repairs {
 public:
  Repairs(Env& env, LocalStore& local, Shards& shards, Replicas& replicas, RingMember& member);

  Task<Status> open();
  void start() { schedule_.start(PeriodicTask::FirstRun::after_pause); }
  void stop();
  Task<void> join();

  // Waits for its turn. Where a replica is away, it ends with Errc::unavailable or timeout, or continues with the others and reports
  // that. In both cases the next repair goes on from there.
  enum class IfAway : uint8_t { stop, go_on };
  Task<Result<RepairReport>> repair(TableRef table, IfAway if_away = IfAway::stop);
  RingMember& member() const { return member_; }
  void cancel();                    // the running one, at its next part
  void want(const TableId& table);  // soon, all of it
  Task<Status>
  want_all();  // soon, and stored; a repair that has begun is finished first, and what earlier ones have shown still counts
  Task<void> expect(
      std::vector<TableRef> tables);  // that repair() is called for each: after a kill the node does so by itself
  bool has_to_hand_over(const Keyspace& keyspace) const;  // rows of a former replication, perhaps
  bool has_to_hand_over(const Schema& schema) const;
  // Called when has_to_hand_over() may have changed.
  void on_hand_overs_changed(std::function<void()> listener) { on_hand_overs_changed_ = std::move(listener); }
  Task<void> ring_changed(RingRef before, RingRef after);
  bool has_unfinished() const;                           // a repair has begun, or was asked for
  bool was_repaired(const TableId& table) const;         // since it was created or restored, or its replication changed
  Seconds repaired_through(const TableId& table) const;  // when its last complete repair began; 0: there was none
  bool has_repaired_replications() const;  // this node's own part, whatever former replicas still have to send
  // The earlier replications of keyspaces that this node has not repaired since they changed, or whose replicas have not all handed their
  // rows over. Their new replicas may lack rows.
  const Replications& unrepaired_replications() const { return unrepaired_; }
  // How far each table is: after every change of the schema, too, before anything of a new table can be forgotten.
  Task<void> tell_engines();

 private:
  Seconds now() const { return member_.paxos.time->purge_until(); }
  bool is_shared(const Table& table) const;
  bool is_being_filled(const Table& table) const;
  Task<Status> wait_until_filled(TableRef table, IfAway if_away, RepairReport& report);
  Task<void> look();
  void look_soon();
  Task<void> ask_for_old_writes();
  Task<std::string> find_old_writes();  // the address of a node that may hold some; empty: none does
  std::vector<TableId> due_tables() const;
  bool note_replications(const Schema& schema);
  bool drop_repaired_replications(const Schema& schema);
  bool is_repaired_here(const Keyspace& keyspace) const;
  std::vector<NodeId> awaited_replicas(const Keyspace& keyspace) const;
  Task<void> ask_former_replicas();
  Task<void> hand_over_all();
  Task<Status> hand_over(std::string keyspace);
  Task<void> spread_among_live();
  Task<Status> repair_part(const PlacementRef& placement, Token first, Token last, RepairReport& report);
  Status may_go_on() const;
  Task<Status> store();
  Task<Status> repair_in_turn(TableRef table, IfAway if_away, RepairReport& report);
  Task<Status> run(TableRef table, RepairReport& report);
  Task<Status> repair_up_to(Token last, const PlacementRef& placement, RepairMark& mark, RepairReport& report);
  Task<uint64_t> bytes_of(TableId table);
  void show(Token next);
  Task<Status> store_marks();
  bool is_store_due() const;
  Task<void> note_table_ended(bool is_done, bool is_last_expected);

  Env& env_;
  LocalStore& local_;
  Shards& shards_;
  Replicas& replicas_;
  RingMember& member_;
  RepairMarks marks_;  // of tables that other nodes hold, too
  Replications replications_, unrepaired_;
  // By keyspace: the former replicas that have handed their rows over since its last change.
  std::map<std::string, std::set<NodeId>> handed_over_;
  std::function<void()> on_hand_overs_changed_ = [] {};
  bool has_warned_of_hand_over_ = false;
  std::map<TableId, Instant> failed_;                   // when their last repair did
  std::map<TableId, std::set<NodeId>> spread_without_;  // the nodes that were down when the others were last compared
  RangeTransfer transfer_;
  Seconds no_old_writes_at_{0};  // on any node of the ring
  Instant warn_of_old_writes_at_ = kNever;
  std::set<TableId> expected_;               // and not begun yet
  size_t unstored_ = 0;                      // changes of marks_ since they were stored
  Instant store_at_ = kNever;                // when the progress of repairs is stored at the latest
  std::map<TableId, uint64_t> table_bytes_;  // measured for all tables at once; tell_engines() discards it
  std::optional<StorageTask> task_;          // what runs
  uint64_t width_ = 0;                       // of its parts, in tokens
  IfAway if_away_ = IfAway::stop;            // of task_
  bool cancelled_ = false;
  bool wanted_again_ = false;  // the table of task_, whose marks count for nothing then
  Event interrupted_;          // ends the pause between two parts of a repair
  PeriodicTask schedule_;
  Semaphore turn_{1};
};

}  // namespace ringlet
