// A request is carried by a task on the network's own executor: there, into the receiving node and back. Whoever called waits beside
// it, and goes on at its deadline, whatever becomes of the task.
#include "tests/sim/sim_net.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/base/ring_limits.h"
#include "core/env/run_on.h"

namespace ringlet::sim {

void SimCall::tell(Result<Bytes> what) {
  if (answer) return;
  answer = std::move(what);
  told.notify_all();
}

// --- one machine's end -----------------------------------------------------------------------------------------------

SimNet::SimNet(SimNetwork* network, std::string name) : network_(network), name_(std::move(name)) {
  if (network != nullptr) network->ends_.push_back(this);
}

Task<Result<Bytes>> SimNet::call(NodeId to, Traffic traffic, Bytes request, Instant deadline) {
  MUST(deadline != kNever);
  if (!powered_) co_return fail(Errc::io, "the machine has lost power");
  if (service_ == nullptr) co_return fail(Errc::unavailable, "this node does not take part in a ring");
  const auto known = std::ranges::find(peers_, to, &PeerAddress::id);
  if (known == peers_.end()) co_return fail(Errc::unavailable, "this ring has no such node");
  if (network_ == nullptr) co_return fail(Errc::unavailable, "this machine is alone");
  SimNet* const end = network_->machine_at(known->address);
  if (end == nullptr) co_return fail(Errc::unavailable, "nobody answers there");
  if (end->service_ == nullptr && end->is_open_to_guests_)
    co_return fail(Errc::unauthorized, "a stranger answers there");
  if (end->self_ != to && end->service_ == nullptr) co_return fail(Errc::unavailable, "nobody answers there");
  if (end->self_ != to)
    co_return fail(end->knows(self_) ? Errc::unavailable : Errc::unauthorized, "another node answers there");
  if (request.size() > kPeerMessageBytesMax) co_return fail(Errc::invalid, "the message is too large");
  const size_t bytes = request.size();
  if (bytes_to_[to] + bytes > kPeerBytesMax) co_return fail(Errc::overloaded, "too much is under way to this peer");
  bytes_to_[to] += bytes;
  Executor& home = *Executor::current();
  const auto call = std::make_shared<SimCall>(home);
  waiting_.push_back(call);
  const auto parcel = std::make_shared<SimNetwork::Parcel>(call, *this, *end, traffic, std::move(request), deadline);
  co_await network_->wires_.hop();
  network_->under_way_.spawn(network_->carry(parcel));
  co_await home.hop();
  while (!call->answer && co_await call->told.wait_until(deadline)) {
  }
  std::erase(waiting_, call);
  bytes_to_[to] -= bytes;
  if (call->answer) co_return std::move(*call->answer);
  co_return fail(Errc::timeout, name_ + " has waited for an answer in vain");
}

bool SimNet::knows(const NodeId& node) const {
  return std::ranges::find(peers_, node, &PeerAddress::id) != peers_.end();
}

void SimNet::serve(NodeId self, PeerService& service) {
  self_ = self;
  service_ = &service;
}

Task<void> SimNet::stop() {
  service_ = nullptr;
  fail_calls({Errc::unavailable, "this node stops", {}});
  while (answering_ > 0) co_await idle_.wait();
}

void SimNet::set_peers(std::vector<PeerAddress> peers) { peers_ = std::move(peers); }

void SimNet::lose_power() {
  powered_ = false;
  network_->timeline_.add(name_ + " LOSES POWER");
  fail_calls({Errc::io, "the machine has lost power", {}});
}

void SimNet::fail_calls(const Error& error) {
  for (const auto& call : std::exchange(waiting_, {})) call->tell(fail(error));
}

// --- the wires -------------------------------------------------------------------------------------------------------

SimNetwork::SimNetwork(SimScheduler& scheduler, RngSource& dice)
    : scheduler_(scheduler), wires_(scheduler, "network"), timeline_(scheduler), dice_(dice.stream("network")) {}

Task<Result<std::vector<std::string>>> SimNetwork::resolve(std::string host) {
  if (const auto record = dns.find(host); record != dns.end()) co_return std::vector{record->second};
  co_await Executor::current()->sleep_until(scheduler_.now() + dns_failure_time);
  co_return fail(Errc::not_found, "cannot resolve " + host);
}

SimNet* SimNetwork::machine_at(const std::string& address) const {
  std::string host = address.substr(0, address.rfind(':'));
  if (const auto record = dns.find(host); record != dns.end()) host = record->second;
  SimNet* found = nullptr;
  for (SimNet* end : ends_)
    if (end->address_ == host && (found == nullptr || (!found->powered_ && end->powered_))) found = end;
  return found;
}

Task<bool> SimNetwork::carry_for_guest(SimNet& from, SimNet& to, size_t bytes) {
  const auto carry = [&] { return travel(from, to, "a guest's message", bytes); };
  co_return co_await run_on(wires_, carry);
}

void SimNetwork::cut(const SimNet& from, const SimNet& to) {
  cuts_.insert({from.name(), to.name()});
  timeline_.add(from.name() + " -> " + to.name() + " IS CUT");
}

void SimNetwork::mend() {
  cuts_.clear();
  weather = {};
  timeline_.add("the network IS MENDED");
}

Task<void> SimNetwork::settle() {
  Executor& home = *Executor::current();
  co_await wires_.hop();
  co_await under_way_.join();
  co_await home.hop();
}

void SimNetwork::tell(const SimNet& from, const SimNet& to, const char* what, size_t bytes, const char* fate) {
  timeline_.add(from.name() + " -> " + to.name() + "  " + what + " of " + std::to_string(bytes) + " bytes" + fate);
}

Task<bool> SimNetwork::travel(SimNet& from, SimNet& to, const char* what, size_t bytes) {
  const bool late = dice_->below(100) < weather.late_percent, lost = dice_->below(100) < weather.lost_percent;
  const Duration most = late ? weather.late_max : weather.usual_max;
  const Duration takes{static_cast<int64_t>(dice_->below(static_cast<uint64_t>(most.nanos) + 1))};
  const bool cut = cuts_.contains({from.name(), to.name()});
  for (SimNet* end : {&from, &to}) end->totals_ = {end->totals_.messages + 1, end->totals_.bytes + bytes};
  faults_ += late || lost || cut ? 1 : 0;
  tell(from, to, what, bytes, cut ? "  <- CUT OFF" : lost ? "  <- LOST" : late ? "  <- LATE" : "");
  if (cut || lost || !from.powered_) co_return false;
  co_await wires_.sleep_until(scheduler_.now() + takes);
  co_return to.powered_ && !cuts_.contains({from.name(), to.name()});
}

Task<void> SimNetwork::carry(std::shared_ptr<Parcel> parcel) {
  if (dice_->below(100) < weather.twice_percent) {
    ++faults_;
    tell(parcel->from, parcel->to, "a request", parcel->bytes.size(), "  <- COMES TWICE");
    under_way_.spawn(carry_copy(parcel));
  }
  co_await carry_copy(parcel);
}

Task<void> SimNetwork::carry_copy(std::shared_ptr<Parcel> parcel) {
  if (!co_await travel(parcel->from, parcel->to, "a request", parcel->bytes.size())) co_return;
  std::optional<Result<Bytes>> answer = co_await knock(*parcel);
  if (!answer) co_return;
  const size_t bytes = *answer ? (*answer)->size() : 0;
  if (!co_await travel(parcel->to, parcel->from, "an answer", bytes)) co_return;
  co_await parcel->call->caller.hop();
  parcel->call->tell(*std::move(answer));
  co_await wires_.hop();
}

// On a shard that is drawn, as a connection may end on any.
Task<std::optional<Result<Bytes>>> SimNetwork::knock(const Parcel& parcel) {
  SimNet& to = parcel.to;
  if (to.service_ == nullptr || (!to.knows(parcel.from.self_) && parcel.traffic != Traffic::data)) {
    if (dice_->below(2) == 0) co_return std::nullopt;
    if (to.service_ != nullptr) co_return Result<Bytes>(Bytes());  // as net/peer answers those who are not in its ring
    co_return fail(Errc::unavailable, to.name() + " refuses the connection");
  }
  PeerService& service = *to.service_;
  ++to.answering_;
  co_await to.shards_[dice_->below(to.shards_.size())]->hop();
  PeerRequest request{parcel.from.self_, parcel.traffic, parcel.bytes, parcel.deadline};
  Bytes answer = co_await service.answer(std::move(request));
  co_await wires_.hop();
  if (--to.answering_ == 0) to.idle_.notify_all();
  co_return std::move(answer);
}

}  // namespace ringlet::sim
