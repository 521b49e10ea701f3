// A line that is nothing but a token is accepted too, so that the output of `ringlet site add` is a valid file.
#include "cli/gateway/hub_order.h"

#include "cli/sizes.h"
#include "core/base/ascii.h"
#include "core/env/read_file.h"
#include "core/env/run_on.h"
#include "core/features/fleet/updates/installer.h"

namespace ringlet::cli {
namespace {

Status read_hub_setting(const std::string& name, const std::string& value, HubOrder& order) {
  if (name == "token" && order.join.token.empty()) {
    TRY_STATUS(fleet::parse_site_token(value));
    order.join.token = value;
  } else if (name == "every" && !order.join.every_seconds) {
    const auto every = parse_seconds(value);
    if (!every || *every > kUplinkEverySecondsMax) return invalid("every must be a time such as 10m, and at most 12h");
    order.join.every_seconds = *every;
  } else if (name == "updates" && !order.allows_updates) {
    if (lower_case(value) != "yes" && lower_case(value) != "no") return invalid("updates must be set to yes or no");
    order.allows_updates = lower_case(value) == "yes";
  } else {
    return invalid("each line must be NAME = VALUE, with each of token, every and updates at most once");
  }
  return {};
}

class HubOrderService final : public PeriodicService {
 public:
  explicit HubOrderService(Node& node)
      : PeriodicService(node.env().clock, PeriodicTask::kOnDemand, PeriodicTask::FirstRun::now), node_(node) {}

 private:
  Task<void> run() override {
    const Status done = co_await carry_out();
    if (done || task().is_stopping()) co_return;
    task().run_by(node_.env().clock.now() + seconds(30));  // the ring may lack its majority, or not be finalized yet
    if (std::exchange(error_, done.error().detail) != done.error().detail)
      node_.env().log.warning("hub", "hub.txt was not applied: " + error_);
  }

  Task<Status> carry_out() {
    Env& env = node_.env();
    const auto read = [&env] { return read_file_now(env.disk, kHubOrderFile, 64 << 10); };
    const Result<Bytes> text = co_await run_on(env.asked, read);
    if (!text) co_return text.error().code == Errc::not_found ? Status{} : fail(text.error());
    CO_TRY(const HubOrder order, read_hub_order(*text));
    auto* const client = node_.find_service<fleet::HubClient>();
    if (client == nullptr) co_return invalid("put it on a data node of this ring");
    Status done;
    if (!order.join.token.empty()) done = co_await client->join_hub(order.join);
    if (order.allows_updates && (done || !*order.allows_updates))
      CO_TRY_STATUS(co_await allow_hub_updates(node_.catalog(), *order.allows_updates));
    const auto remove = [&env]() -> Status {
      TRY_STATUS(env.disk.remove(kHubOrderFile));
      return env.disk.sync_directory("");
    };
    if (done || done.error().code == Errc::unauthorized) CO_TRY_STATUS(co_await run_on(env.asked, remove));
    co_return done;
  }

  Node& node_;
  std::string error_;
};

}  // namespace

Result<HubOrder> read_hub_order(std::string_view text) {
  HubOrder order;
  order.join.keeps_trying = true;
  while (!text.empty()) {
    std::string line(text.substr(0, text.find_first_of("#\n")));
    text.remove_prefix(std::min(text.find('\n'), text.size() - 1) + 1);
    std::erase_if(line, [](char c) { return c == ' ' || c == '\t' || c == '"'; });
    if (line.empty()) continue;
    if (fleet::parse_site_token(line)) line.insert(0, "token=");
    const size_t equals = line.find('=');
    TRY_STATUS(read_hub_setting(lower_case(line.substr(0, equals)), line.substr(equals + 1), order));
  }
  if (order.join.token.empty() && (order.join.every_seconds || !order.allows_updates))
    return invalid("the file has no token; `ringlet site add` on the hub prints one");
  return order;
}

void add_hub_order_service(Node& node) { node.add_service(std::make_unique<HubOrderService>(node)); }

}  // namespace ringlet::cli
