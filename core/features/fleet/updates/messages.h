// What a site and its hub exchange about firmware updates and setups: a part of each report, a part of its answer, and the call `update_chunk`. Pure.
//
// Always holds
//   - no message can hold an address, so a site downloads only from the hub that it has joined
//   - an offer is the update's signed head, so a site verifies it before it downloads anything
//   - decoding rejects texts and lists that exceed their limits
//
// Encodings, version 1: as the field functions list them (core/base/fields.h).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "core/base/fields.h"

namespace ringlet {

inline constexpr size_t kUpdateChunkBytes = 64 << 10, kUpdateDetailBytesMax = 300, kUpdateNameBytesMax = 64,
                        kUpdateBoardsMax = 8;

// The manifest and its signature, without the zeros that pad them in the file.
struct UpdateOffer {
  Bytes text, signature;  // empty: nothing is offered
  bool operator==(const UpdateOffer&) const = default;
};

enum class UpdateState : uint8_t { offered, downloading, waiting, installing, done, rejected, failed };

struct UpdateStatus {
  std::map<std::string, uint64_t> boards;  // the oldest build time on each board; empty: the site takes no updates
  std::string id;                          // of the update that the other fields describe; empty: none
  UpdateState state = UpdateState::offered;
  uint8_t percent = 0;  // of the download
  std::string detail;   // why the site waits, has rejected the update or has failed
  bool operator==(const UpdateStatus&) const = default;
};

// What a site adds to the status of its setup, from format version 5 on. Such a site runs the trials of setups itself.
struct SetupDetails {
  bool is_on_trial = false;      // the status is that of a trial, which is running or has failed
  std::string differences = {};  // from its setup; empty: there are none
  std::string key = {};          // the fingerprint of the signing key that it trusts
  bool has_offline_key = false;
};

inline constexpr uint64_t kTrialSecondsMax = uint64_t{7} * 86400;

// What a hub wants of the trial of one setup. It has no effect on a setup that has passed its trial.
struct TrialOrder {
  std::optional<uint64_t> seconds = {};  // none: the default; 0: no trial
  bool goes_back = false;                // the hub has found the site silent
};
using TrialOrders = std::map<std::string, TrialOrder>;  // by the setup's ID

// The answer is the chunk. Without a chunk number, the site asks whether it may install now, and the answer is one byte: 1 or 0.
struct UpdateCall {
  std::string id;
  std::optional<uint32_t> chunk;
};

inline void fields_of(Fields& f, UpdateOffer& offer) {
  f(offer.text, offer.signature);
  f.require(offer.text.size() <= 4096 && offer.signature.size() <= 512);
}

inline void fields_of(Fields& f, UpdateStatus& status) {
  f(status.boards, status.id);
  f.choice(status.state, UpdateState::failed);
  f(status.percent, status.detail);
  f.require(status.boards.size() <= kUpdateBoardsMax && status.id.size() <= kUpdateNameBytesMax &&
            status.percent <= 100 && status.detail.size() <= kUpdateDetailBytesMax);
  for (const auto& [board, built_s] : status.boards) f.require(board.size() <= kUpdateNameBytesMax);
}

inline void fields_of(Fields& f, SetupDetails& details) {
  f(details.is_on_trial, details.differences, details.key, details.has_offline_key);
  f.require(details.differences.size() <= kUpdateDetailBytesMax && details.key.size() <= kUpdateNameBytesMax);
}

inline void fields_of(Fields& f, TrialOrder& order) {
  bool has_seconds = order.seconds.has_value();
  f(order.goes_back, has_seconds);
  f.optional(order.seconds, has_seconds);
  f.require(order.seconds.value_or(0) <= kTrialSecondsMax);
}

inline void update_call_fields(Fields& f, UpdateCall& call) {
  f.version(1);
  f(call.id);
  f.trailing(call.chunk);
}

}  // namespace ringlet
