// Uplinks: the service that forwards the writes of some tables to a target. It is the interface to the classes in service/.
// Everything runs on shard 0's executor, unless its comment says otherwise.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/catalog/ring.h"
#include "core/env/periodic_task.h"
#include "core/features/retention/retention_hold.h"
#include "core/features/uplink/report.h"
#include "core/features/uplink/service/settings_check.h"
#include "core/features/uplink/site_progress.h"
#include "core/features/uplink/target.h"
#include "core/peer/node_service.h"
#include "core/query/system/system_tables.h"

namespace ringlet {

class Catalog;
class LocalStore;
class Shards;
struct Shard;

class Uplinks final : public NodeService, private RetentionHold {
 public:
  using SettingsRef = std::shared_ptr<const UplinkSettings>;

  Uplinks(Env& env, LocalStore& local, Catalog& catalog, Shards& shards, RetentionHolds& holds, const NodeId& self,
          size_t memory_bytes);
  ~Uplinks() override;

  // --- start and stop -------------------------------------------------------------------------------------------------
  // Before the log is replayed: what it holds and nobody has acknowledged belongs to the uplinks, too.
  Task<Status> open();
  Task<Status> start() override;
  Task<void> begin(UplinkDialer dialer);  // there is a network now
  Task<void> stop() override;             // sending; what is written from now on waits in files
  Task<Status> join() override;
  Task<Status> store();                                 // how far they are; once nothing is written any more
  Task<void> table_made(Shard& shard, TableRef table);  // on that shard, before the first write
  Task<void> on_catalog_change(const CatalogState& before, const CatalogState& after) override;

  // --- changes --------------------------------------------------------------------------------------------------------
  // Errc::invalid says what is wrong, and Errc::already_exists that the name is in use for another destination. When it returns, every
  // write to a node that is up is for the uplink.
  enum class Added : uint8_t { created, exists, exists_with_other_settings };
  Task<Result<Added>> add(UplinkSettings settings);
  using Edit = std::function<Status(UplinkSettings&)>;
  Task<Status> change(std::string name, Edit edit);  // counts the backlog of an omitted table as lost
  Task<Status> pause(std::string name, bool paused);
  Task<Status> copy(std::string name);    // sends what the tables hold by now, too
  Task<Status> remove(std::string name);  // with all that waits for it
  // The target was restored to its state of `ago`. This node sends again what the target has acknowledged since, whatever its timestamps, and
  // counts the rows as lost that the tables may no longer hold. `id` names the restore, and is not 0; a repeated call does nothing. The
  // effect is durable on return. Errc::invalid: the uplink has no site.
  Task<Status> resend(std::string name, uint64_t id, Duration ago);
  void count_bytes(const std::string& name, uint64_t bytes);  // that another connection has used, towards this month's

  // --- what the uplinks of a site tell their hub ----------------------------------------------------------------------
  using MakeUpstream = std::function<Upstream(const UplinkSettings&, const ProgressRequest& of_hub)>;
  void pass_on(const MakeUpstream& make);
  std::vector<ProgressRequest> hub_requests() const;  // only their waits, one for each such uplink
  bool take_report_request(const std::string& name);  // whether its hub has asked for a report since the last call
  std::optional<SiteProgress> progress(const std::string& name) const;  // also while it is paused or cannot connect

  struct TableCheck {
    enum class Finding : uint8_t { ok, created, missing, different, unreachable, denied };
    UplinkTable table;
    Finding finding = Finding::ok;
    std::string detail;
    bool has_rows = false;  // on this node
    std::vector<std::string> added_columns = {};
    std::vector<std::string> notes = {};  // UplinkTarget::notes()
  };
  // Connects to the target and compares the tables. `creates`: the tables and columns that are missing.
  Task<Result<std::vector<TableCheck>>> check(std::string name, bool creates);

  // --- with the ring's other nodes ------------------------------------------------------------------------------------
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
  // Erases the tables that an uplink forwards, unless it is paused or its target confirms nothing.
  void erase_forwarded(std::vector<TableRef>& tables) const;
  // Errc::invalid if `which` (an address, an ID or "") is this node, and it has rows that no other node will send or count as lost once it
  // has left its ring.
  Task<Status> check_can_leave(std::string which);

  // Streaming or repair is about to write these to the node, which need not send those that are in no node's backlog. From any shard.
  Task<void> before_copy(NodeId to, const std::vector<Mutation>& mutations);
  std::optional<PeerTag> message_tag() const override { return PeerTag::uplinks; }
  Task<Bytes> answer(PeerRequest request) override;

 private:
  struct Parts;
  Timestamp needed_from(const TableId& table) const override;
  Task<void> work_in_background();

  RetentionHolds& holds_;
  PeriodicTask background_;
  const std::unique_ptr<Parts> parts_;
};

}  // namespace ringlet
