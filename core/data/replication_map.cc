// Notes are told from Cassandra's options by the prefix of their keys.
#include "core/data/replication_map.h"

#include <algorithm>
#include <string_view>

namespace ringlet {
namespace {

constexpr std::string_view kNotePrefix = "ringlet:", kFormerPrefix = "ringlet:former:";
constexpr const char* kFactorOption = "replication_factor";

}  // namespace

ReplicationMap following_replication(size_t data_nodes) {
  return {{"class", "org.apache.cassandra.locator.SimpleStrategy"},
          {kFactorOption, std::to_string(std::clamp<size_t>(data_nodes, 1, kFollowingFactorMax))},
          {kFollowsNote, "yes"}};
}

bool follows_nodes(const ReplicationMap& replication) {
  const auto note = replication.find(kFollowsNote);
  return note != replication.end() && note->second == "yes";
}

bool is_filling(const ReplicationMap& replication) {
  return std::ranges::any_of(replication, [](const auto& entry) { return entry.first.starts_with(kFormerPrefix); });
}

bool changes_filling(const ReplicationMap& before, const ReplicationMap& after) {
  return before != after && (is_filling(before) || is_filling(after));
}

ReplicationMap with_former(ReplicationMap target, const ReplicationMap& former) {
  for (const auto& [key, value] : former) target[std::string(kFormerPrefix) + key] = "=" + value;
  return target;
}

ReplicationMap without_former(ReplicationMap replication) {
  std::erase_if(replication, [](const auto& entry) { return entry.first.starts_with(kFormerPrefix); });
  return replication;
}

ReplicationMap serving_replication(const ReplicationMap& replication) {
  ReplicationMap former;
  for (const auto& [key, value] : replication)
    if (key.starts_with(kFormerPrefix) && !value.empty()) former[key.substr(kFormerPrefix.size())] = value.substr(1);
  return former.empty() ? replication : former;
}

ReplicationMap shown_replication(ReplicationMap replication) {
  std::erase_if(replication, [](const auto& entry) { return entry.first.starts_with(kNotePrefix); });
  return replication;
}

ReplicationMap declared_replication(const ReplicationMap& replication) {
  ReplicationMap declared = shown_replication(replication);
  if (follows_nodes(replication)) declared[kFactorOption] = kFollowingFactor;
  return declared;
}

ReplicationMap stable_replication(const ReplicationMap& replication) {
  const ReplicationMap serving = serving_replication(replication);
  return shown_replication(follows_nodes(serving) ? following_replication(kFollowingFactorMax) : serving);
}

}  // namespace ringlet
