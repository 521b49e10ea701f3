// Peers: chooses the node that evaluates, and copies the ledger between the nodes. It needs no majority.
//
// Always holds
//   - the ring's peer status says who is up. Data nodes exchange messages only when one has news, and once a minute to be safe
//   - a node that knows no evaluating node that is up asks everybody, and so has their ledgers when it takes over
//   - among the nodes that reach each other, the one with the lowest ID takes over. A node that returns does not take the work back
//   - each side of a partition evaluates. When two such nodes meet, the one with the higher ID stops
// On shard 0's executor.
#pragma once

#include "core/catalog/ring.h"
#include "core/features/alerts/evaluation.h"
#include "core/features/alerts/sender.h"
#include "core/node/node.h"

namespace ringlet::alerts {

// A request that a peer makes for the evaluating node. That node polls for the outcome, so no call between them lasts long.
struct Relay {
  enum class Stage : uint8_t { start, running, done };
  Id id = 0;
  Stage stage = Stage::done;
  uint32_t status = 0;                        // of HTTP; 0: there was no response
  std::string destination{};                  // its name. The peer takes the URL from its own catalog
  std::string content_type{}, body{}, key{};  // only at the start

  // From kDeliveryFormat on.
  Recipients only = 0;
  std::optional<Reply> reply{};
};
void fields_of(Fields& f, Relay& relay);
void fields_of(Fields& f, Reply& reply);

// Both the request and the response, from format version 3 on.
struct PeerMessage {
  Id run = 0;  // of the sender's process, whose revisions these are
  uint64_t after = 0, through = 0, revision = 0;
  Bytes page{};
  Id merged_run = 0;  // how much of the receiver's ledger the sender has
  uint64_t merged = 0;
  uint64_t catalog_version = 0;
  bool is_evaluating = false, can_evaluate = false, wants_details = false;
  std::vector<Condition> findings{};
  Overview details{};  // only what the ledger lacks
  std::optional<Relay> relay{};
};
Bytes encode(const PeerMessage& message);
Result<PeerMessage> decode_peer_message(BytesView bytes);

Id new_id(Env& env);  // never 0

class Peers {
 public:
  static constexpr Duration kExchangeEvery = seconds(3);  // how often step() looks for news

  Peers(Node& node, Ledger& ledger) : node_(node), ledger_(ledger) {}

  bool is_evaluating() const { return is_evaluating_; }
  bool is_alone() const { return !ring() || ring()->nodes().size() == 1; }
  std::string evaluator_address() const;
  bool have_merged(uint64_t revision) const;                                       // all that respond
  std::vector<Condition> findings(std::vector<std::string>& unknown_nodes) const;  // of the whole ring

  Task<void> step();
  Task<void> exchange_with_all(bool needs_news = false);
  Task<Overview> evaluator_details();
  // `complete` adds the details and the relay's state to the response.
  Bytes answer(const PeerRequest& request,
               const std::function<void(PeerMessage& asked, PeerMessage& response)>& complete);
  // Returns the reply that a peer got, or one with the status 0. `turn` selects the peer.
  Task<Reply> relay(Relay relay, size_t turn, Instant deadline, const std::atomic<bool>& is_stopping);
  void ask_for_everything();  // the ledger has ignored what belonged to rules that it did not know yet
  void resign() { is_evaluating_ = false; }

 private:
  struct Peer {
    PeerMessage last;  // without its page
    uint64_t merged = 0;
    uint64_t known_state = 0;   // the digest of this node's state that it has confirmed
    Instant exchange_at{};      // even without news
    uint32_t failed_calls = 0;  // in a row
    bool responds = false;
  };
  RingRef ring() const;
  std::string address_of(const NodeId& id) const;
  bool is_down(const NodeId& id) const;
  bool is_available(const NodeId& id, const Peer& peer) const;
  bool has_news(const NodeId& id, uint64_t state);
  PeerMessage own_state() const;
  bool can_evaluate() const;
  const NodeId* other_evaluator() const;
  uint64_t acknowledged(const Peer& peer) const { return peer.last.merged_run == run_ ? peer.last.merged : 0; }
  bool holds_ledger(const NodeId& id) const;
  std::vector<Condition> own_findings(bool with_ring) const;
  PeerMessage message_for(const NodeId& id);
  bool take(const NodeId& id, BytesView bytes);
  Task<void> exchange(NodeId id, Overview* details);

  Node& node_;
  Ledger& ledger_;
  Id run_ = 0;
  std::map<NodeId, Peer> peers_;
  bool is_evaluating_ = false;
  Instant first_step_ = kNever;
  uint64_t missing_version_ = 0;  // of the catalog: a peer had it at `missing_since_`
  Instant missing_since_{};
};

}  // namespace ringlet::alerts
