// A node's epoch only grows, so the number of its recoveries tells the epochs apart.
#include "core/membership/ring_split.h"

#include "core/base/fields.h"

namespace ringlet {
namespace {

constexpr const char* kSplitSetting = "ring-split";
constexpr uint8_t kRingSplitVersion = 1;

}  // namespace

static void split_fields(Fields& f, RingSplit& split) {
  f.version(kRingSplitVersion);
  f(split.recoveries);
  bool has_recovery = split.rejected_recovery.has_value();
  f.flags({&split.has_diverged, &has_recovery});
  f.optional(split.rejected_recovery, has_recovery);
  f.until_end(split.other_side);
}

Bytes encode_ring_split(const RingSplit& split) { return encode_record(split, split_fields); }

Result<RingSplit> decode_ring_split(BytesView bytes) {
  return decode_record<RingSplit>(bytes, split_fields, "metadata.db: the record of the ring's split");
}

// Peers repeat what a corrupt record said.
Task<Result<RingSplit>> load_ring_split(LocalStore& local, uint64_t recoveries) {
  CO_TRY(const auto stored, co_await local.setting(kSplitSetting));
  const auto split = decode_ring_split(stored.value_or(Bytes()));
  co_return split && split->recoveries == recoveries ? *split : RingSplit{.recoveries = recoveries};
}

Task<Status> store_ring_split(LocalStore& local, const RingSplit& split) {
  return local.set_setting(kSplitSetting, encode_ring_split(split));
}

}  // namespace ringlet
