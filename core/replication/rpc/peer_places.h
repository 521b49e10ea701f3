// PeerPlaces: where this node looks for the ring's others: at the addresses that the ring has, or at those that they have given since. A node
// that was started at another address says so in its greetings (messages.h) to whoever it still reaches, until the ring has it.
//
// On the executor that it was made on, but for heard().
#pragma once

#include <map>
#include <string>

#include "core/catalog/ring.h"
#include "core/env/env.h"

namespace ringlet {

inline std::string peer_address(const std::string& host, uint16_t port) { return host + ":" + std::to_string(port); }

class PeerPlaces {
 public:
  explicit PeerPlaces(Env& env) : env_(env), home_(*Executor::current()) {}

  void set_ring(const Ring& ring, const NodeId& self);
  // The node's own word, under its certificate; empty: it is where the ring has it. From any executor.
  Task<void> heard(NodeId node, std::string address);
  // Nobody was found: from now on the node is looked for there; empty: where the ring has it. It has no effect for a few
  // seconds after heard(), because a node that has just returned still counts as down.
  void guess(const NodeId& node, const std::string& address);
  std::string address_of(const NodeId& node) const;  // HOST:PORT at which it is called now; empty: it is no peer
  bool has_moved(const NodeId& node) const;          // the ring does not have its address yet
  // By the node's own word, where the ring does not have that yet.
  struct Word {
    std::string host;
    uint16_t port;
    Instant since;
  };
  std::optional<Word> word_of(const NodeId& node) const;

 private:
  struct Place {
    std::string listed, said;                 // the second one counts; empty: there is none
    std::optional<Instant> own_word_since{};  // else `said` is a guess
    Instant guess_from{INT64_MIN};
  };
  void tell_net();

  Env& env_;
  Executor& home_;
  std::map<NodeId, Place> places_;
};

}  // namespace ringlet
