// What drivers want to hear of the ring: of another node, and only of one that has its place there, or had it.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

namespace ringlet {

struct RingEvent {
  enum class What : uint8_t { came, left, up, down, moved };  // moved: its tokens; this node reports its own move too
  What what;
  std::string address;
  uint16_t cql_port;
};
using RingListener = std::function<void(const RingEvent&)>;

}  // namespace ringlet
