// Rings for tests: nodes named by their place in the list, tokens as written.
#pragma once

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "core/replication/rules/placement.h"

namespace ringlet {

inline RingNode ring_node(int number, std::string data_center, std::string rack, std::vector<int64_t> tokens,
                          RingNode::State state = RingNode::State::normal) {
  RingNode node;
  node.id.raw[15] = static_cast<uint8_t>(number);
  node.id.raw[14] = static_cast<uint8_t>(number >> 8);
  node.address = "10.0.0." + std::to_string(number);
  node.data_center = std::move(data_center);
  node.rack = std::move(rack);
  for (const int64_t token : tokens) node.tokens.push_back(Token{token});
  node.state = state;
  return node;
}

inline RingRef ring_of(std::vector<RingNode> nodes) {
  auto ring = Ring::make(RingVersion{1}, std::move(nodes));
  REQUIRE(ring);
  return *ring;
}

inline std::map<std::string, std::string> simple(int factor) {
  return {{"class", "org.apache.cassandra.locator.SimpleStrategy"}, {"replication_factor", std::to_string(factor)}};
}
inline std::map<std::string, std::string> by_center(std::map<std::string, std::string> factors) {
  factors["class"] = "org.apache.cassandra.locator.NetworkTopologyStrategy";
  return factors;
}

inline std::vector<int> numbers(std::span<const NodeIndex> nodes) {
  std::vector<int> found;
  for (const NodeIndex node : nodes) found.push_back(node.raw);
  return found;
}

}  // namespace ringlet
