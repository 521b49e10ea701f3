// Sessions: what the listener remembers of a client between its connections, which is only the QoS 2 messages that it has not released.
// They are kept in memory, on the node that the client connects to.
//
// Always holds
//   - a session belongs to one role, so no client can close or affect another role's connection by guessing its ID
//   - a message counts as a duplicate only if its ID and its content match. A client that has lost its own state loses no message
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <string>
#include <vector>

namespace ringlet::mqtt {

class Connection;

class Session {
 public:
  bool receive(uint16_t id, uint32_t content_hash);  // false: it is a duplicate
  void release(uint16_t id);

  Connection* connection = nullptr;

 private:
  friend class Sessions;
  struct Received {
    uint16_t id;
    uint32_t content_hash;
  };
  std::vector<Received> received_;  // oldest first
  std::list<std::string>::iterator idle_at_;
};

class Sessions {
 public:
  Session* find(const std::string& key);
  // REQUIRES: no connection has it. The session stays at its address until it is closed.
  Session& open(const std::string& key, Connection& connection, bool is_clean);
  void close(const std::string& key, bool keeps);

 private:
  std::map<std::string, Session> sessions_;
  std::list<std::string> idle_;  // oldest first
};

}  // namespace ringlet::mqtt
