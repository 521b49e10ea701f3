// The part of Rollups on which answers rely: the times of incomplete windows, and a pass on request.
#include <ranges>

#include "core/catalog/catalog_retry.h"
#include "core/catalog/reminder_entry.h"
#include "core/features/rollup/rollup_progress.h"
#include "core/features/rollup/rollups.h"
#include "core/features/spec/reminders.h"
#include "core/node/node.h"

namespace ringlet {

RollupLosses Rollups::losses() const {
  const SchemaRef schema = node_.catalog().schema();
  RollupLosses all = rollup_losses_in(*node_.catalog().entries(), *schema);
  for (const auto& [target, span] : unstored_losses_)
    if (schema->table(target)) add_rollup_loss(all, target, span);
  return all;
}

// The newest losses are not in the catalog yet. They stay if it cannot be changed, or if more were found meanwhile.
Task<Status> Rollups::dismiss_losses() {
  const RollupLosses shown = unstored_losses_;
  co_await storing_losses_.acquire();
  Status done;
  if (!reminders_in(*node_.catalog().entries(), kRollupIncomplete).empty())
    done = co_await remove_reminders(node_.catalog(), kRollupIncomplete);
  if (done && unstored_losses_ == shown) unstored_losses_.clear();
  if (done) done = co_await write_losses();
  storing_losses_.release();
  next_count_store_ = {};  // a loss whose count is not stored would be found again after a power cut
  task().wake();
  co_return done;
}

void Rollups::hurry(const TableId& target) {
  if (const auto work = work_.find(target); work != work_.end()) work->second.next_pass = {};
  task().wake();
}

// Late readings reach a window with the next pass, which may be a minute away.
Task<Status> Rollups::catch_up(TableRef target) {
  constexpr size_t kChainMax = 8;
  const Clock& clock = node_.env().clock;
  const Instant deadline = clock.now() + seconds(10);
  const auto& progress = node_.service<RollupProgress>().rollups;
  std::vector<TableRef> chain;
  for (; target && rollup_seconds(*target) != 0 && chain.size() < kChainMax; target = source_of(*target))
    chain.push_back(target);
  for (const TableRef& one : std::views::reverse(chain))
    for (const Instant asked = clock.now();; co_await Executor::current()->sleep_until(clock.now() + millis(10))) {
      const auto found = progress.find(one->id);
      const bool is_known = found != progress.end() && found->second.finished.through_ms != kUnknownThrough;
      if (is_known && found->second.finished.began > asked) break;
      if (!is_known || found->second.is_failing || clock.now() > deadline || task().is_stopping())
        co_return fail(Errc::busy, "the roll-up " + one->keyspace + '.' + one->name +
                                       " has not read the latest changes of its source. Check `ringlet rollup list`");
      hurry(one->id);
    }
  co_return Status{};
}

Task<Status> Rollups::store_losses() {
  co_await storing_losses_.acquire();
  const Status stored = co_await write_losses();
  storing_losses_.release();
  co_return stored;
}

// Until the catalog has them, only this node's answers warn. It has no place for them before format version 4.
Task<Status> Rollups::write_losses() {
  Catalog& catalog = node_.catalog();
  if (!unstored_losses_.empty() && catalog.format() >= FormatVersion{4} && !task().is_stopping()) {
    const RollupLosses losses = unstored_losses_;
    CommandPlan plan = [&](const Schema& schema) { return plan_rollup_losses(*catalog.entries(), schema, losses); };
    if (co_await propose_with_retry(catalog, std::move(plan)) && unstored_losses_ == losses) unstored_losses_.clear();
  }
  const RollupLosses left = unstored_losses_;
  if (left == kept_losses_) co_return Status{};
  for (const auto& [target, span] : kept_losses_)
    if (!left.contains(target)) CO_TRY_STATUS(co_await node_.local().set_setting(rollup_loss_setting(target), {}));
  for (const auto& [target, span] : left)
    CO_TRY_STATUS(co_await node_.local().set_setting(rollup_loss_setting(target), encode_rollup_loss(target, span)));
  kept_losses_ = left;
  co_return Status{};
}

}  // namespace ringlet
