// Uplinks: the service that forwards the writes of some tables to another Cassandra, ScyllaDB or Ringlet.
//
// From format version 2 on an uplink is an entry of the catalog, and every node of the ring runs it. Before that it is a record in one
// node's metadata.db, and that node sends all of its own rows; migration.h turns one into the other. Each shard has a backlog and a
// sender for each uplink.
//
// Everything runs on shard 0's executor, unless its comment says otherwise.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/catalog/ring.h"
#include "core/env/periodic_task.h"
#include "core/features/retention/retention_hold.h"
#include "core/features/uplink/report.h"
#include "core/features/uplink/target.h"
#include "core/peer/node_service.h"
#include "core/query/system/system_tables.h"

namespace ringlet {

class Catalog;
class LocalStore;
class Shards;
class UplinkBacklog;
struct Shard;
struct UplinkAnswer;
struct UplinkQuestion;
struct UplinkShared;

class Uplinks final : public NodeService, private RetentionHold {
 public:
  using SettingsRef = std::shared_ptr<const UplinkSettings>;

  Uplinks(Env& env, LocalStore& local, Catalog& catalog, Shards& shards, RetentionHolds& holds, const NodeId& self,
          size_t memory_bytes);
  ~Uplinks() override;

  // --- start and stop (uplinks.cc) ------------------------------------------------------------------------------------
  // Before the log is replayed: what it holds and nobody has acknowledged belongs to the uplinks, too.
  Task<Status> open();
  Task<Status> start() override;
  Task<void> begin(UplinkDialer dialer);  // there is a network now
  Task<void> stop() override;             // sending; what is written from now on waits in files
  Task<Status> join() override;
  Task<Status> store();                                 // how far they are; once nothing is written any more
  Task<void> table_made(Shard& shard, TableRef table);  // on that shard, before the first write
  Task<void> on_catalog_change(const CatalogState& before, const CatalogState& after) override;

  // --- changes (uplinks_changes.cc) -----------------------------------------------------------------------------------
  // Errc::invalid says what is wrong, and Errc::already_exists that the name is in use for another destination. When it returns, every
  // write to a node that is up is for the uplink.
  enum class Added : uint8_t { created, exists, exists_with_other_settings };
  Task<Result<Added>> add(UplinkSettings settings);
  using Edit = std::function<Status(UplinkSettings&)>;
  Task<Status> change(std::string name, Edit edit);  // counts the backlog of an omitted table as lost
  Task<Status> pause(std::string name, bool paused);
  Task<Status> copy(std::string name);    // sends what the tables hold by now, too (uplinks_copies.cc)
  Task<Status> remove(std::string name);  // with all that waits for it
  // The target was restored to its state of `ago`. This node sends again what the target has acknowledged since, whatever its timestamps, and
  // counts the rows as lost that the tables may no longer hold. `id` names the restore, and is not 0; a repeated call does nothing. The
  // effect is durable on return. Errc::invalid: the uplink has no site.
  Task<Status> resend(std::string name, uint64_t id, Duration ago);
  void count_bytes(const std::string& name, uint64_t bytes);  // that another connection has used, towards this month's

  struct TableCheck {
    enum class Finding : uint8_t { ok, created, missing, different, unreachable, denied };
    UplinkTable table;
    Finding finding = Finding::ok;
    std::string detail;
    bool has_rows = false;  // on this node
    std::vector<std::string> added_columns = {};
  };
  // Connects to the target and compares the tables. `creates`: the tables and columns that are missing.
  Task<Result<std::vector<TableCheck>>> check(std::string name, bool creates);

  // --- with the ring's other nodes (uplinks_ring.cc) ------------------------------------------------------------------
  Task<Status> forget_losses(std::string name);  // a person has taken note of them, and of refused rows
  Task<Status> skip(std::string name);           // sets the rows aside that keep failing
  Task<Result<Bytes>> refused(std::string name);

  struct NodeLine {
    std::string address;
    std::optional<UplinkReport> report;  // nullopt: the node did not respond
  };
  struct Line {
    SettingsRef settings;
    UplinkReport report;
    std::vector<NodeLine> nodes = {};  // of ring_report(), if there are several
    const char* state() const;
  };
  Task<Result<std::vector<Line>>> report();  // of this node
  Task<Result<std::vector<Line>>> ring_report();
  Task<Result<std::vector<UplinkOfNode>>> for_views();  // from any shard's executor
  // Errc::invalid if `which` (an address, an ID or "") is this node, and it has rows that no other node will send or count as lost once it
  // has left its ring.
  Task<Status> check_can_leave(std::string which);

  // Streaming or repair is about to write these to the node, which need not send those that are in no node's backlog. From any shard.
  Task<void> before_copy(NodeId to, const std::vector<Mutation>& mutations);
  std::optional<PeerTag> message_tag() const override { return PeerTag::uplinks; }
  Task<Bytes> answer(PeerRequest request) override;

 private:
  struct Running {
    SettingsRef settings;  // with the ID 0 while it belongs to this node only
    std::shared_ptr<UplinkShared> shared;
    uint64_t copies = 0;  // UplinkMark::copies
    // What the backlogs have instead of `settings` until the log is replayed, if a power cut came before they had counted the rows of an
    // omitted table.
    SettingsRef replay_settings = nullptr;
  };
  using RunningRef = std::shared_ptr<Running>;
  class OfShard;

  Timestamp needed_from(const TableId& table) const override;
  Result<RunningRef> find(const std::string& name) const;
  RunningRef find(uint64_t id) const;
  std::vector<UplinkSettings> entries() const;
  UplinkSettings entry_for(const Running& local, const std::vector<UplinkSettings>& entries) const;
  Task<Status> follow_catalog();
  Task<Status> follow_catalog_locked();
  Task<Status> save();
  Task<Status> attach(RunningRef uplink);
  Task<Result<std::vector<std::shared_ptr<UplinkBacklog>>>> load_backlogs(RunningRef uplink);
  Task<void> apply(RunningRef uplink, UplinkSettings settings);
  Task<void> set_limits(RunningRef uplink);
  Task<void> detach(RunningRef uplink);
  Task<Status> erase_store(std::string store);
  Task<void> work_in_background();

  Task<Status> queue_copies();
  Task<Status> queue_requested_copies();  // this one and the next two REQUIRE that applying_ is held
  Task<Status> queue_restored_tables();
  Task<Status> copy_table(RunningRef uplink, UplinkTable wanted);
  Task<Status> find_restores();
  bool is_copy_due(const Running& uplink) const;

  Task<Status> migrate();
  Task<Result<Added>> add_locked(UplinkSettings settings);
  Task<Status> change_locked(std::string name, Edit edit);
  Task<Status> remove_locked(std::string name);
  using Plan = std::function<Result<std::optional<UplinkSettings>>(const std::vector<UplinkSettings>& entries)>;
  Task<Status> propose(std::string name, Plan plan);
  Task<Status> propose_to_all(std::string name, Plan plan);  // and waits for the nodes that respond
  Task<Status> check_table(UplinkTarget& target, const UplinkSettings& settings, TableCheck& check, bool creates);

  Task<Result<UplinkAnswer>> answer_here(RunningRef uplink, UplinkQuestion question, NodeId asker);
  std::vector<RingNode> peers_of(const Running& uplink) const;
  Task<Result<Bytes>> ask_all(std::string name, UplinkQuestion question);
  Task<Status> retry(std::string name);

  Env& env_;
  LocalStore& local_;
  Catalog& catalog_;
  Shards& shards_;
  RetentionHolds& holds_;
  const NodeId self_;
  RingRef ring_;
  UplinkDialer dialer_;                              // empty: there is no network
  std::vector<RunningRef> all_;                      // in the order in which they were started
  std::vector<UplinkMark> orphans_;                  // of uplinks that are gone, until their backlog is, too
  Bytes saved_marks_, saved_local_;                  // as metadata.db has them
  std::vector<std::unique_ptr<OfShard>> of_shards_;  // each used on its shard only
  std::map<std::string, Bytes> restores_;            // by table: the marks of restores whose rows are not queued yet
  std::vector<UplinkTarget*> checking_;
  bool is_started_ = false, is_stopping_ = false;
  Semaphore changing_{1};  // requests and the migration; held while they wait for the catalog
  Semaphore applying_{1};  // all_ and the shards; never held while waiting for the catalog
  PeriodicTask background_;
};

}  // namespace ringlet
