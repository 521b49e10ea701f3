// An epoch descends from another if the other's IDs are a prefix of its own.
#include "core/membership/epoch.h"

#include <algorithm>

namespace ringlet {
namespace {

constexpr const char* kEpochSetting = "ring-epoch";

void write_id_list(const auto& ids, ByteWriter& out) {
  MUST(ids.size() <= kEpochListMax);
  out.unsigned_vint(ids.size());
  for (const Uuid& id : ids) out.bytes(id.bytes());
}

bool read_id_list(ByteReader& in, auto& ids) {
  const uint64_t count = in.unsigned_vint();
  for (uint64_t i = 0; i < std::min<uint64_t>(count, kEpochListMax); ++i)
    if (const BytesView id = in.bytes(16); !in.bad()) ids.insert(ids.end(), uuid_from_bytes(id));
  return ids.size() == count;
}

}  // namespace

EpochOrder compare_epochs(const Epoch& own, const Epoch& other) {
  const auto [in_own, in_other] = std::ranges::mismatch(own.ids, other.ids);
  if (in_own == own.ids.end()) return in_other == other.ids.end() ? EpochOrder::same : EpochOrder::behind;
  return in_other == other.ids.end() ? EpochOrder::ahead : EpochOrder::rival;
}

void encode_epoch(const Epoch& epoch, ByteWriter& out) {
  write_id_list(epoch.ids, out);
  write_id_list(epoch.lost, out);
  write_id_list(epoch.pending, out);
  out.unsigned_vint(epoch.base.raw);
}

Result<Epoch> decode_epoch(ByteReader& in) {
  Epoch epoch;
  const bool has_lists = read_id_list(in, epoch.ids) && read_id_list(in, epoch.lost) && read_id_list(in, epoch.pending);
  epoch.base = SchemaVersion{in.unsigned_vint()};
  if (!has_lists || in.bad()) return fail(Errc::corrupt, "the record of the ring's recoveries is malformed");
  return epoch;
}

Task<Result<Epoch>> load_epoch(LocalStore& local) {
  CO_TRY(const auto stored, co_await local.setting(kEpochSetting));
  if (!stored) co_return Epoch{};
  ByteReader in(*stored);
  co_return decode_epoch(in);
}

Task<Status> store_epoch(LocalStore& local, const Epoch& epoch) {
  Bytes bytes;
  ByteWriter out(bytes);
  encode_epoch(epoch, out);
  return local.set_setting(kEpochSetting, std::move(bytes));
}

}  // namespace ringlet
