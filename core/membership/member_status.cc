// Unknown flags are ignored, so that a later release may add some.
#include "core/membership/member_status.h"

#include <array>

namespace ringlet {
namespace {

constexpr std::array kStatusFlags = {&MemberStatus::has_compared, &MemberStatus::abstains, &MemberStatus::has_diverged,
                                     &MemberStatus::is_other_side};
constexpr unsigned kHasRejectedRecovery = 1U << kStatusFlags.size();
constexpr unsigned kLeadsRaft = kHasRejectedRecovery << 1, kFollowsReceiver = kHasRejectedRecovery << 2;

}  // namespace

bool agree_in_raft(const MemberStatus& leader, const MemberStatus& follower) {
  return leader.leads && follower.follows && leader.own.progress.term == follower.own.progress.term &&
         leader.log_end == follower.log_end && leader.catalog.applied == leader.log_end &&
         follower.catalog.applied == follower.log_end;
}

void encode_member_status(const MemberStatus& status, ByteWriter& out) {
  unsigned flags = status.rejected_recovery ? kHasRejectedRecovery : 0;
  for (size_t bit = 0; bit < kStatusFlags.size(); ++bit) flags |= status.*kStatusFlags[bit] ? 1U << bit : 0;
  flags |= (status.leads ? kLeadsRaft : 0) | (status.follows ? kFollowsReceiver : 0);
  out.u8(static_cast<uint8_t>(flags));
  encode_sighting(status.own, out);
  encode_sighting(status.seen, out);
  encode_catalog_position(status.catalog, out);
  out.unsigned_vint(status.log_end.index.raw);
  out.unsigned_vint(status.log_end.term.raw);
  if (status.rejected_recovery) out.bytes(status.rejected_recovery->bytes());
}

MemberStatus decode_member_status(ByteReader& in) {
  MemberStatus status;
  const unsigned flags = in.u8();
  for (size_t bit = 0; bit < kStatusFlags.size(); ++bit) status.*kStatusFlags[bit] = ((flags >> bit) & 1U) != 0;
  status.leads = (flags & kLeadsRaft) != 0;
  status.follows = (flags & kFollowsReceiver) != 0;
  status.own = decode_sighting(in);
  status.seen = decode_sighting(in);
  status.catalog = decode_catalog_position(in);
  status.log_end.index.raw = in.unsigned_vint();
  status.log_end.term.raw = in.unsigned_vint();
  if ((flags & kHasRejectedRecovery) != 0)
    if (const BytesView id = in.bytes(sizeof(Uuid)); !in.bad()) status.rejected_recovery = uuid_from_bytes(id);
  return status;
}

}  // namespace ringlet
