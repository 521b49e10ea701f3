// One setting holds the encoded TellMissed, and is empty once the node has reopened. The others are plain texts.
#include "core/membership/missed_node.h"

#include <algorithm>

#include "core/query/system/system_tables.h"

namespace ringlet {
namespace {

constexpr const char* kSetting = "missed-node";
constexpr const char *kOwnAddressSetting = "missed-node-address", *kOwnNameSetting = "missed-node-name";
constexpr const char* kDismissedSetting = "missed-node-dismissed";
constexpr Duration kNewFor = seconds(3600), kAskRingEvery = seconds(5), kAskRingTimeout = seconds(2);

}  // namespace

MissedNode::MissedNode(Env& env, LocalStore& local, const Catalog& catalog, const NodeInfo& info, bool is_new)
    : env_(env),
      local_(local),
      catalog_(catalog),
      info_(info),
      is_new_(is_new),
      began_(env.clock.now()),
      task_(env.clock, PeriodicTask::kOnDemand, [this] { return ask_ring(); }) {}

Task<Status> MissedNode::load() {
  CO_TRY(const auto stored, co_await local_.setting(kSetting));
  if (!stored) co_return Status{};
  CO_TRY(dismissed_, co_await local_.setting(kDismissedSetting));
  const auto told = decode_question(*stored);  // where another version wrote it, the ring says it again
  if (const auto* missed = told ? std::get_if<TellMissed>(&*told) : nullptr) told_ = *missed;
  closed_ = told_.has_value();
  if (!closed_) co_return Status{};
  CO_TRY(const auto address, co_await local_.setting(kOwnAddressSetting));
  CO_TRY(const auto name, co_await local_.setting(kOwnNameSetting));
  const bool has_same_name =
      !info_.advertised_name.empty() && name.value_or(info_.advertised_name) == info_.advertised_name;
  has_moved_ = address.value_or(told_->address) != info_.address;
  if (has_same_name || !has_moved_) co_return Status{};
  co_return co_await reopen("it has left the address at which a ring expected a member");
}

Task<Status> MissedNode::forget() {
  CO_TRY(const auto stored, co_await local_.setting(kSetting));
  if (!stored || stored->empty()) co_return Status{};
  co_return co_await local_.set_setting(kSetting, "");
}

void MissedNode::use(GuestNet& net) {
  if (std::exchange(net_, &net) == nullptr && !task_.is_stopping()) task_.start(PeriodicTask::FirstRun::now);
}

Task<void> MissedNode::ask_ring() {
  if (!closed_) co_return;
  Bytes question = encode_question(AskMissed{has_moved_ ? "" : told_->address, info_.address, info_.advertised_name});
  const auto bytes =
      co_await net_->ask_as_guest(told_->there, {}, std::move(question), env_.clock.now() + kAskRingTimeout);
  const auto answer = decode_answer(bytes.value_or(Bytes()));
  if (const auto* still = answer ? std::get_if<StillMissed>(&*answer) : nullptr; still != nullptr && !still->is_missed)
    std::ignore = co_await reopen("the ring no longer expects a member here");  // a failure is retried
  task_.run_by(env_.clock.now() + kAskRingEvery);
}

Task<Status> MissedNode::dismiss() {
  MUST(closed_);
  dismissed_ = told_->address;
  CO_TRY_STATUS(co_await local_.set_setting(kDismissedSetting, *dismissed_));
  co_return co_await reopen("an operator has declared that it is not the ring's member");
}

Task<Status> MissedNode::reopen(std::string why) {
  CO_TRY_STATUS(co_await forget());
  if (!std::exchange(closed_, false)) co_return Status{};
  told_.reset();
  env_.log.info("ring", "this standalone node serves clients again, because " + why);
  if (on_change_) on_change_();
  co_return Status{};
}

bool MissedNode::has_little_to_lose() const {
  if (is_new_ && env_.clock.now() < began_ + kNewFor) return true;
  return std::ranges::all_of(catalog_.schema()->keyspaces,
                             [](const auto& keyspace) { return is_own_telemetry(*keyspace.second); });
}

Task<void> MissedNode::hear(TellMissed told) {
  if (told.address == dismissed_) co_return;
  const bool is_news = !told_;
  told_ = std::move(told);
  has_moved_ = false;
  if (!is_news) co_return;
  closed_ = has_little_to_lose();
  tell();
  if (!closed_) co_return;
  if (on_change_) on_change_();
  task_.run_by(env_.clock.now() + kAskRingEvery);
  // If these fail, the ring says the same after the next start.
  std::ignore = co_await local_.set_setting(kOwnAddressSetting, info_.address);
  std::ignore = co_await local_.set_setting(kOwnNameSetting, info_.advertised_name);
  if (closed_) std::ignore = co_await local_.set_setting(kSetting, encode_question(*told_));
}

void MissedNode::tell() const {
  env_.log.error("ring", "the ring of " + told_->there + " expects its member " + told_->address +
                             " at this node's address or name. " + what_it_means() + " " + what_to_do());
}

std::string MissedNode::what_it_means() const {
  return std::string("This node does not have that member's data directory, which may be lost or not mounted. ") +
         (closed_ ? "Its CQL port is closed so that clients do not mistake it for the original node."
                  : "Data written to this node will not reach the ring.");
}

std::string MissedNode::what_to_do() const {
  const std::string &address = told_->address, &there = told_->there;
  return "If this machine is that member and its disk is not mounted, mount it and start again. If its data is lost, "
         "start with --join " +
         there + " and the --token that `ringlet invite --replace " + address +
         "` prints on that node. If clients have written rows here, keep this directory and use another --data; "
         "`ringlet serve --export-only` reads them." +
         (closed_ ? " If this is an unrelated node, it reopens when the ring has found its member, or after `ringlet "
                    "status --dismiss ring_looks_here`."
                  : "");
}

}  // namespace ringlet
