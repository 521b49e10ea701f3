// An epoch descends from another if the other's IDs are a prefix of its own.
#include "core/membership/epoch.h"

#include <algorithm>

#include "core/base/fields.h"

namespace ringlet {
namespace {

constexpr const char* kEpochSetting = "ring-epoch";

void epoch_fields(Fields& f, Epoch& epoch) {
  f(epoch.ids, epoch.lost, epoch.pending, epoch.base);
  const bool fits = std::max({epoch.ids.size(), epoch.lost.size(), epoch.pending.size()}) <= kEpochListMax;
  MUST(fits || f.is_reading());
  f.require(fits);
}

}  // namespace

EpochOrder compare_epochs(const Epoch& own, const Epoch& other) {
  const auto [in_own, in_other] = std::ranges::mismatch(own.ids, other.ids);
  if (in_own == own.ids.end()) return in_other == other.ids.end() ? EpochOrder::same : EpochOrder::behind;
  return in_other == other.ids.end() ? EpochOrder::ahead : EpochOrder::rival;
}

void encode_epoch(const Epoch& epoch, ByteWriter& out) { encode_fields(epoch, epoch_fields, out); }

Result<Epoch> decode_epoch(ByteReader& in) {
  Epoch epoch;
  if (!decode_fields(in, epoch_fields, epoch))
    return fail(Errc::corrupt, "the record of the ring's recoveries is malformed");
  return epoch;
}

Task<Result<Epoch>> load_epoch(LocalStore& local) {
  CO_TRY(const auto stored, co_await local.setting(kEpochSetting));
  if (!stored) co_return Epoch{};
  ByteReader in(*stored);
  co_return decode_epoch(in);
}

Task<Status> store_epoch(LocalStore& local, const Epoch& epoch) {
  return local.set_setting(kEpochSetting, encode_record(epoch, epoch_fields));
}

}  // namespace ringlet
