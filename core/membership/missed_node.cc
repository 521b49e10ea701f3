// The setting holds what was said, as it was said.
#include "core/membership/missed_node.h"

#include <algorithm>

#include "core/query/system/system_tables.h"

namespace ringlet {
namespace {

constexpr const char* kSetting = "missed-node";
constexpr Duration kNewFor = seconds(3600);

}  // namespace

Task<Status> MissedNode::load() {
  CO_TRY(const auto stored, co_await local_.setting(kSetting));
  if (!stored) co_return Status{};
  const auto told = decode_question(*stored);  // where another version wrote it, the ring says it again
  if (const auto* missed = told ? std::get_if<TellMissed>(&*told) : nullptr) told_ = *missed;
  closed_ = told_.has_value();
  co_return Status{};
}

bool MissedNode::has_little_to_lose() const {
  if (is_new_ && env_.clock.now() < began_ + kNewFor) return true;
  return std::ranges::all_of(catalog_.schema()->keyspaces,
                             [](const auto& keyspace) { return is_own_telemetry(*keyspace.second); });
}

Task<void> MissedNode::hear(TellMissed told) {
  const bool is_news = !told_;
  told_ = std::move(told);
  if (!is_news) co_return;
  closed_ = has_little_to_lose();
  tell();
  if (!closed_) co_return;
  if (close_) close_();
  (void)co_await local_.set_setting(kSetting,
                                    encode_question(*told_));  // where that fails, it hears the same after a start
}

void MissedNode::tell() const {
  env_.log.error("ring", "the nodes of an existing ring expect one of their members at " + told_->address + ". " +
                             what_it_means() + " " + what_to_do());
}

std::string MissedNode::what_it_means() const {
  return std::string("This node started with an empty data directory: the original one is lost or not mounted. ") +
         (closed_ ? "Its CQL port is closed so that clients do not mistake it for the original node."
                  : "Data written to this node will not reach the ring.");
}

std::string MissedNode::what_to_do() const {
  const std::string &address = told_->address, &there = told_->there;
  return "Stop this node. If its disk is not mounted, mount it and start again. If the data is lost, start with an "
         "empty --data, --join " +
         there + " and the --token that `ringlet invite --replace " + address +
         "` prints on that node. To run a standalone node here instead, run `ringlet decommission " + address +
         "` on that node, then start with an empty --data.";
}

}  // namespace ringlet
