// The wait has no deadline, as in formation.h: a node that gave up would only be started again.
#include "core/membership/readmission.h"

#include "core/membership/member_poll.h"
#include "core/replication/rpc/peer_places.h"

namespace ringlet {
namespace {

constexpr Duration kReadmissionPause = seconds(2), kReadmissionTimeout = seconds(20);
constexpr size_t kKeyDigits = 64;
constexpr FormatVersion kReadmissionFormat{5};  // once it is active, every member understands the question

}  // namespace

void Readmission::stop() {
  is_stopped_ = true;
  stopped_.notify_all();
}

Task<Status> Readmission::wait(std::function<void(const std::string&)> on_wait) {
  for (std::string reason; !is_stopped_;) {
    Status asked = co_await ask_ring();
    if (is_stopped_) break;
    if (asked || asked.error().code == Errc::not_found) co_return asked;
    if (std::exchange(reason, asked.error().detail) != asked.error().detail) on_wait(reason);
    std::ignore = co_await stopped_.wait_until(env_.clock.now() + kReadmissionPause);
  }
  co_return fail(Errc::cancelled, "the node is shutting down");
}

// Every member is asked, because only one may know that an operator has approved the replacement.
Task<Status> Readmission::ask_ring() {
  const MemberReport own{.name = peer_address(info_.advertised_name, info_.peer_port)};
  const MemberPoller poller{env_, port_.guest_net(), members_.secret, is_stopped_};
  const FormationStep step = plan_readmission(co_await poller.poll(members_.names, own));
  std::string reason = step.reason;
  for (const PolledMember& member : step.through) {
    if (is_stopped_) break;
    const Result<bool> admits = co_await ask_member(member);
    if (admits && *admits) co_return Status{};
    if (!admits && reason.empty()) reason = member.name + " does not admit this node: " + admits.error().detail;
  }
  if (reason.empty()) co_return fail(Errc::not_found, "the ring has no member " + info_.advertised_name);
  co_return fail(Errc::busy, std::move(reason));
}

// The ID and the key stand for those that the empty node will have.
Task<Result<bool>> Readmission::ask_member(const PolledMember& member) {
  co_await take_time_from(port_, member);
  const auto rng = env_.rng.stream("readmission");
  const uint64_t high = rng->next(), low = rng->next();
  AskEntry entry{.node = {random_uuid(high, low),
                          info_.address,
                          info_.peer_port,
                          info_.cql_port,
                          info_.data_center,
                          info_.rack,
                          {},
                          info_.is_witness ? RingNode::State::witness : RingNode::State::joining},
                 .wall = env_.clock.wall(),
                 .format = supported_,
                 .key = std::string(kKeyDigits, '0'),
                 .name = info_.advertised_name};
  entry.secret = join_proof(members_.secret, member.report->key, entry);
  CO_TRY(const Bytes bytes, co_await port_.guest_net().ask_key_holder(member.address, member.report->key,
                                                                      encode_readmission_request(entry),
                                                                      env_.clock.now() + kReadmissionTimeout));
  CO_TRY(AdmissionAnswer answer, decode_answer(bytes));
  if (const auto* missed = std::get_if<StillMissed>(&answer)) co_return missed->is_missed;
  const auto* rejection = std::get_if<Error>(&answer);
  if (rejection == nullptr) co_return fail(Errc::corrupt, "the node sent an unexpected response");
  const bool may_be_older = member.report->format < kReadmissionFormat;
  co_return fail(Errc::busy, rejection->detail + (may_be_older ? ". If it runs release 0.4.0, upgrade it" : ""));
}

}  // namespace ringlet
