// An uplink or a destination with nothing to send gives no warning, so a trial would not notice its wrong address.
#include "core/features/fleet/updates/target_tests.h"

#include <cstddef>
#include <utility>

#include "core/catalog/catalog.h"
#include "core/features/fleet/sites/diagnosis.h"
#include "core/features/setup/applier.h"
#include "core/features/uplink/records.h"
#include "core/node/node.h"

namespace ringlet {
namespace {

constexpr int kTargetAttemptsMax = 4;
constexpr Duration kBetweenTargetAttempts = seconds(3);

}  // namespace

TargetTests::TargetTests(Node& node, UplinkDialer dialer)
    : PeriodicService(node.env().clock, PeriodicTask::kOnDemand, PeriodicTask::FirstRun::after_pause),
      node_(node),
      dialer_(std::move(dialer)) {}

void TargetTests::begin(const std::set<std::string>& titles) {
  unreached_.clear();
  for (const std::string& title : titles) unreached_[title] = std::make_shared<Test>();
  if (!titles.empty()) task().wake();
}

void TargetTests::add_outcomes(TrialFacts& facts) const {
  for (const auto& [title, test] : unreached_) {
    facts.awaited = "waiting until " + title + " answers";
    if (test->failures >= kTargetAttemptsMax && facts.fault.empty())
      facts.fault = "it cannot connect to " + title + ": " + test->error;
  }
}

Task<void> TargetTests::stop() {
  if (target_) target_->stop();
  return PeriodicService::stop();
}

Task<void> TargetTests::run() {
  const auto due = unreached_;
  for (const auto& [title, test] : due) {
    if (task().is_stopping()) co_return;
    const Status reached = co_await reach(title);
    const auto found = unreached_.find(title);
    if (found == unreached_.end() || found->second != test || task().is_stopping()) co_return;
    if (reached) {
      unreached_.erase(found);
      continue;
    }
    test->error = fleet::without_values(reached.error().detail);
    ++test->failures;
    task().run_by(node_.env().clock.now() + kBetweenTargetAttempts);
  }
}

// What a person has removed or paused needs no test.
Task<Status> TargetTests::reach(const std::string& title) {
  const size_t space = title.find(' ');
  const std::string name = title.substr(space + 1);
  if (!title.starts_with("uplink ")) co_return co_await node_.service<setup::Applier>().reach_destination(name);
  const CatalogEntriesRef entries = node_.catalog().entries();
  const auto entry = entries->find(std::string(kUplinkEntryPrefix) + name);
  if (entry == entries->end() || !dialer_) co_return Status{};
  CO_TRY(UplinkSettings settings, decode_uplink_entry(entry->second));
  if (settings.paused) co_return Status{};
  settings.name = name;
  target_ = dialer_(settings, ShardId{0});
  Status connected = co_await target_->connect();
  target_.reset();
  co_return connected;
}

}  // namespace ringlet
