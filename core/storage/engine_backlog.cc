// The engine's back pressure: how far merges are behind, table by table, and what writers wait for it (merge_backlog.h).
#include <algorithm>

#include "core/base/limits.h"
#include "core/storage/compaction/compaction_plan.h"
#include "core/storage/engine.h"
#include "core/storage/engine_state.h"

namespace ringlet {
namespace {

// Some ends of a wait notify nobody (the disk fills up, a merge stands still), so writers that wait look again this
// often.
constexpr Duration kLookAgainAfter = seconds(1);

Error merges_behind(const Table& table, size_t files) {
  return {Errc::overloaded, "compaction of " + table.keyspace + "." + table.name +
                                " cannot keep up with writes: " + std::to_string(files) +
                                " overlapping files are waiting; reduce the write rate, or try again later"};
}

}  // namespace

// Counts the table's backlog and its large rows anew. Call it after each change of the table's files.
void Engine::note_backlog(TableStore& store, BacklogChange change) {
  if (store.dropped) return;
  note_large_rows(store);
  size_t files = 0;
  if (const auto options = parse_compaction_options(store.table->options.compaction); options && options_.compaction) {
    std::vector<PlanFile> idle = plan_files(store);
    for (PlanFile& file : idle)
      if (store.busy.contains(file.id)) file.busy = false;  // files of running merges are backlog, too
    files = backlog_of(idle, *options, plan_context(store, compaction_context(store)));
  }
  count_backlog(store.backlog, -1);
  switch (change) {
    case BacklogChange::found:
      store.backlog.found(files, env_.clock.now());
      break;
    case BacklogChange::merged:
      store.backlog.merged(files, env_.clock.now());
      break;
    case BacklogChange::brought:
      store.backlog.brought(files);
      break;
  }
  count_backlog(store.backlog, 1);
}

void Engine::count_backlog(const MergeBacklog& backlog, int times) {
  tables_behind_ += backlog.behind() ? times : 0;
  budget_->add_waiting(backlog.files() >= kBacklogHurries ? times : 0);
}

bool Engine::merges_can_help(const TableStore& store) const {
  return store.may_compact() && !store.compaction_held && !store.compaction_error && !local_.reserve().full() &&
         !stopping_;
}

bool Engine::held_back(TableId table) const {
  if (tables_behind_ == 0) [[likely]]
    return false;
  const StoreRef store = find(table);
  return store && store->backlog.behind() && merges_can_help(*store);
}

// Slows down a write to a table whose merges are behind, and refuses it in the end. A `promised` write belongs to a
// logged batch, which waited before it was logged: it waits a second at most and is never refused.
Task<Status> Engine::keep_pace(const Mutation& mutation, const RequestContext& context, bool promised) {
  const Duration most = promised ? kLookAgainAfter : seconds(kHeldBackSecondsMax);
  const Instant patience = std::min(context.deadline, env_.clock.now() + most);
  for (bool told = false;; told = true) {
    const StoreRef store = find(mutation.table);
    if (!store || !held_back(mutation.table)) co_return Status{};
    MergeBacklog& backlog = store->backlog;
    const Instant now = env_.clock.now();
    const bool paced = backlog.pace(now) > 0;
    const Instant turn = paced ? backlog.turn(now) : now;
    if (now >= patience || turn > patience) {
      if (promised) co_return Status{};
      ++counts_.writes_refused_behind;
      co_return fail(merges_behind(*store->table, backlog.files()));
    }
    CO_TRY_STATUS(context.check());
    if (paced) {
      backlog.take(mutation.bytes(), now);
      counts_.writes_slowed += turn > now && !told ? 1 : 0;
      if (turn > now) co_await Executor::current()->sleep_until(turn);
      co_return Status{};
    }
    counts_.writes_slowed += told ? 0 : 1;
    co_await job_ended_.wait_until(std::min(patience, now + kLookAgainAfter));
  }
}

}  // namespace ringlet
