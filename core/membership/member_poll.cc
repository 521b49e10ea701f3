// A name may resolve to several addresses. The first whose report states that name counts.
#include "core/membership/member_poll.h"

#include "core/env/task_group.h"

namespace ringlet {
namespace {

constexpr Duration kReportTimeout = seconds(4);

Task<void> ask_for_report(const MemberPoller& poller, PolledMember& member) {
  const size_t colon = member.name.rfind(':');
  member.report = fail(Errc::not_found, "its name does not resolve");
  const auto hosts = co_await poller.net.resolve(member.name.substr(0, colon));
  if (!hosts) co_return;
  for (const std::string& host : *hosts) {
    if (poller.is_stopped) co_return;
    member.address = host + member.name.substr(colon);
    const Bytes nonce = poller.env.rng.secret(kReportNonceBytes);
    const auto bytes = co_await poller.net.ask_as_guest(member.address, {}, encode_report_request(nonce),
                                                        poller.env.clock.now() + kReportTimeout);
    if (bytes)
      member.report = decode_member_report(*bytes, poller.secret, nonce);
    else if (&host == &hosts->front())
      member.report = fail(Errc::unavailable, "no response at " + member.address);
    if (member.report && member.report->name == member.name) co_return;
  }
}

// A member that does not respond counts as silent, so that it is not judged by its CA alone as release 0.4.0 is.
Task<void> ask_for_summary(const MemberPoller& poller, PolledMember& member) {
  const Bytes nonce = poller.env.rng.secret(kReportNonceBytes);
  const auto bytes = co_await poller.net.ask_key_holder(member.address, member.report->key,
                                                        encode_summary_request(nonce, poller.secret),
                                                        poller.env.clock.now() + kReportTimeout);
  if (bytes)
    member.summary = decode_ring_summary(*bytes, poller.secret, nonce);
  else
    member.report = fail(Errc::unavailable, "no response at " + member.address);
}

}  // namespace

Task<MemberPoll> MemberPoller::poll(std::vector<std::string> names, MemberReport own) const {
  MemberPoll members;
  for (const std::string& name : names) members.push_back({name, {}, own});
  TaskGroup asking;
  for (PolledMember& member : members)
    if (member.name != own.name) asking.spawn(ask_for_report(*this, member));
  co_await asking.join();
  co_return members;
}

Task<void> MemberPoller::add_summaries(MemberPoll& members) const {
  TaskGroup asking;
  for (PolledMember& member : members)
    if (!is_stopped && !member.address.empty() && member.report && member.report->state == MemberReport::State::formed)
      asking.spawn(ask_for_summary(*this, member));
  co_await asking.join();
}

Task<void> take_time_from(PeerPort& port, const PolledMember& member) {
  if (member.report && !member.address.empty())
    co_await port.set_clock_from(member.address, JoinToken{.fingerprint = member.report->authority});
}

}  // namespace ringlet
