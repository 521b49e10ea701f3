// All eight flags are taken, so a later release adds its fields at the end of the check-in.
#include "core/membership/member_status.h"

#include "core/base/fields.h"

namespace ringlet {
namespace {

void member_status_fields(Fields& f, MemberStatus& s) {
  bool has_rejected_recovery = s.rejected_recovery.has_value();
  f.flags({&s.has_compared, &s.abstains, &s.has_diverged, &s.is_other_side, &has_rejected_recovery, &s.leads,
           &s.follows, &s.has_failing_log});
  f(s.own, s.seen, s.catalog, s.log_end.index, s.log_end.term);
  f.optional(s.rejected_recovery, has_rejected_recovery);
}

}  // namespace

bool agree_in_raft(const MemberStatus& leader, const MemberStatus& follower) {
  return leader.leads && follower.follows && leader.own.progress.term == follower.own.progress.term &&
         leader.log_end == follower.log_end && leader.catalog.applied == leader.log_end &&
         follower.catalog.applied == follower.log_end;
}

void encode_member_status(const MemberStatus& status, ByteWriter& out) {
  encode_fields(status, member_status_fields, out);
}

MemberStatus decode_member_status(ByteReader& in) {
  MemberStatus status;
  const bool is_whole = decode_fields(in, member_status_fields, status);
  MUST(is_whole || in.bad());
  return status;
}

}  // namespace ringlet
