// After an error the next call tries again.
#include "core/membership/voter_absence.h"

#include <algorithm>
#include <utility>

namespace ringlet {

Task<void> VoterAbsence::record(std::map<NodeId, bool> is_down) {
  if (std::exchange(is_recording_, true)) co_return;
  for (const auto& [voter, down] : is_down) std::ignore = co_await record_one(voter, down);
  is_recording_ = false;
}

Task<Status> VoterAbsence::record_one(NodeId voter, bool is_down) {
  const std::string name = "down-since/" + to_string(voter);
  if (!down_since_.contains(voter)) {
    CO_TRY(const auto stored, co_await local_.setting(name));
    const bool is_time = stored && stored->size() == sizeof(int64_t);
    down_since_[voter] = is_time ? std::optional(Timestamp{load_big<int64_t>(stored->data())}) : std::nullopt;
  }
  if (down_since_[voter].has_value() == is_down) co_return Status{};
  const Timestamp now = clock_.wall();
  Bytes bytes;
  if (is_down) ByteWriter(bytes).big(now.raw);
  CO_TRY_STATUS(co_await local_.set_setting(name, bytes));
  down_since_[voter] = is_down ? std::optional(now) : std::nullopt;
  co_return Status{};
}

Duration VoterAbsence::of(const NodeId& voter) const {
  constexpr int64_t kMicrosMax = INT64_MAX / 1000;
  const auto found = down_since_.find(voter);
  if (found == down_since_.end() || !found->second || found->second->raw < 0) return {};
  return micros(std::clamp<int64_t>(clock_.wall().raw - found->second->raw, 0, kMicrosMax));
}

}  // namespace ringlet
