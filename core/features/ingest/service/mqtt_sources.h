// MqttSources: follows the catalog's sources, agrees with the other nodes on a holder for each, and runs the client for those that this
// node holds. On shard 0's executor.
//
// Always holds
//   - a node has at most one client for a source, and the next one starts only after that has ended
//   - receiving never waits for the catalog, which needs a majority and a disk with room
//   - a queue that a change gives up is lost, unless a ping after the change finds it empty. Until then the old connection stays
//   - a ring without sources sends nothing and has no timer
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/env/periodic_task.h"
#include "core/features/ingest/service/held_source.h"
#include "core/features/spec/reminders.h"
#include "core/peer/node_service.h"

namespace ringlet::ingest {

inline constexpr const char* kSessionLost = "mqtt_session_lost";  // the code of its finding and reminders
inline constexpr uint64_t kFailingSourceMillis = 15'000;          // a shorter failure is no finding

struct SourceOverview {
  MqttSource source;
  SourceStatus status;
  std::string holder;    // its address; empty: no node holds the session
  Filters filters = {};  // that it subscribes to
};

class MqttSources final : public NodeService {
 public:
  MqttSources(Node& node, BrokerClient client);  // without a client, this node holds no session

  std::vector<SourceOverview> overview() const;
  Filters filters() const;                      // of all sources together
  std::vector<Reminder> lost_sessions() const;  // including those that the catalog does not have yet
  Task<void> record_sessions();  // which also happens in the background. It waits for the answers to last pings

  // For core/features/origins, which describes them.
  std::vector<Origin> origins() const;
  TimeSpans backlogs(const Table& table) const;
  Task<void> hear_peers();
  void set_confirm_pause(Duration pause);
  std::function<void()> on_change;  // of origins()

  Task<Status> start() override;
  Task<void> stop() override;
  Task<Status> join() override;
  Task<void> on_catalog_change(const CatalogState& before, const CatalogState& after) override;
  std::optional<PeerTag> message_tag() const override { return PeerTag::mqtt_sources; }
  Task<Bytes> answer(PeerRequest request) override;

 private:
  // The holder sends it. The other nodes wait for the holder's verdict.
  struct LastPing {
    std::string loss;  // what to say if it fails
    Instant asked_at;
    uint64_t catalog_version = 0;
    std::optional<NodeId> holder = {};  // none: this node
    bool ends_session = false, is_answered = false, is_decided = false;
  };
  struct Slot {
    MqttSource source;             // as the catalog has it, or had it before a last ping that ends the session
    Filters filters;               // of the rules that apply to it
    std::vector<uint32_t> scopes;  // their tables, sorted
    std::optional<LastPing> last_ping;
    bool is_removed = false;
    SourceView view;
    std::unique_ptr<HeldSource> held;
    Instant held_since;
    Instant advanced_at;  // when its time or its count of messages last changed
    std::pair<int64_t, uint64_t> advance;
  };
  struct Peer {
    SourcesReport report;
    Instant heard_at;
  };

  void follow_catalog();
  Task<void> step();
  Task<void> ask_peers();
  Task<void> ask(NodeId peer);
  void decide(Slot& slot);
  void follow_claim(Slot& slot);
  Task<void> hold(Slot& slot);
  Task<void> record();

  // mqtt_sources_progress.cc
  Task<void> load_progress();
  Task<void> store_progress();
  void begin_progress(Slot& slot);
  void hand_over(Slot& slot, const std::string& new_name);
  void note_loss(Slot& slot, std::string text);
  void note_session(Slot& slot, bool was_lost);
  void give_up_queue(Slot& slot, const std::string& how, bool ends_session);
  bool may_end_session(Slot& slot, const std::string& how);
  std::optional<bool> was_queue_empty(const Slot& slot, const LastPing& ping) const;
  void follow_last_pings();
  bool has_last_ping() const;
  SourceProgress shown_progress(const Slot& slot) const;
  void pace(Slot& slot) const;
  void follow_rules(std::vector<MqttRule> rules);
  void follow_former_sources();
  void note_progress(Slot& slot, std::optional<Instant> confirmed);
  bool has_holder_removed(const Slot& slot) const;
  void follow_progress(Slot& slot);
  bool shares_progress() const;
  int64_t wall_ms() const;

  RingRef ring() const;
  bool can_hold() const;
  bool has_current_rules() const;
  Instant now() const;

  Node& node_;
  const BrokerClient client_;
  CatalogEntriesRef entries_;  // that the slots and filters were read from
  std::vector<MqttRule> rules_;
  std::vector<uint32_t> scopes_;       // of all rules, sorted
  std::vector<uint32_t> lost_scopes_;  // the same, with those of rules that were removed while a loss stood
  SourceProgresses stored_progress_;   // of sources without a slot: from before the start, or removed with a loss
  Instant store_progress_at_{};
  Duration confirm_pause_ = kConfirmPauseMax;
  std::map<std::string, Slot> slots_;
  std::map<NodeId, Peer> peers_;  // those that have answered lately
  bool has_unheard_peer_ = false;
  std::map<std::string, std::string> unrecorded_losses_;  // by source
  Instant started_at_, stepped_at_;
  PeriodicTask steps_, records_;
  TaskGroup clients_;
  Event client_ended_, ping_decided_;
};

}  // namespace ringlet::ingest
