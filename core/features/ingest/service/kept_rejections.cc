// The stored list is read when it is first needed, so it costs a start nothing. A failed write is repeated after the next rejection.
#include "core/features/ingest/service/kept_rejections.h"

#include <algorithm>

#include "core/catalog/catalog.h"
#include "core/node/node.h"
#include "core/storage/metadata/local_store.h"

namespace ringlet::ingest {
namespace {

constexpr const char* kRejectionsSetting = "ingest-rejections";
constexpr FormatVersion kRejectionsFormat{3};
constexpr Duration kFirstStorePause = seconds(2), kLongestStorePause = seconds(3600);

}  // namespace

KeptRejections::KeptRejections(Node& node)
    : PeriodicService(node.env().clock, PeriodicTask::kOnDemand, PeriodicTask::FirstRun::after_pause),
      node_(node),
      pause_(kFirstStorePause) {}

void KeptRejections::add(RejectedInput input) {
  const Instant now = node_.env().clock.now();
  if (now - std::exchange(last_added_, now) > kLongestStorePause) pause_ = kFirstStorePause;
  log_.add(std::move(input));
  has_unstored_ = true;
  task().run_by(now + pause_);
}

Task<void> KeptRejections::load() {
  if (is_loaded_) co_return;
  const auto stored = co_await node_.local().setting(kRejectionsSetting);
  if (!stored || std::exchange(is_loaded_, true) || !*stored) co_return;
  Result<RejectionLog> earlier = RejectionLog::decode(**stored);
  if (!earlier) {
    node_.env().log.warning("ingest", earlier.error().detail + "; a new list replaces it");
    co_return;
  }
  earlier->add_all(log_);
  log_ = *std::move(earlier);
}

Task<void> KeptRejections::run() {
  if (!has_unstored_ || node_.catalog().format() < kRejectionsFormat) co_return;
  pause_ = std::min(Duration{4 * pause_.nanos}, kLongestStorePause);
  co_await load();
  if (!is_loaded_) co_return;
  has_unstored_ = false;
  if (!co_await node_.local().set_setting(kRejectionsSetting, log_.encode())) has_unstored_ = true;
}

Task<Status> KeptRejections::join() {
  co_await task().join();
  co_await run();
  co_return Status{};
}

}  // namespace ringlet::ingest
