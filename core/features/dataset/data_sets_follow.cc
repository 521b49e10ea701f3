// Tables that follow a location. The Raft leader checks it, and acts only when the set there has changed: so a set that was rolled back
// or replaced by hand is not switched to again.
#include <algorithm>

#include "core/catalog/catalog.h"
#include "core/data/data_set.h"
#include "core/features/dataset/data_sets.h"
#include "core/node/node.h"
#include "core/replication/rules/node_info.h"

namespace ringlet {
namespace {

constexpr Duration kFollowStepEvery = seconds(1);
constexpr size_t kProblemBytesMax = 1000;

bool is_at_stage(const TableRef& set, DataSetNote::Stage stage) {
  return set && is_set_aside(set->name) && note_of(*set).value_or(DataSetNote{}).stage == stage;
}

}  // namespace

Task<Result<std::string>> DataSets::follow(DataSetWish wish, uint64_t every_seconds) {
  CO_TRY_STATUS(require_format(node_.catalog().format(), kCatalogEntriesFormat, "following a location"));
  CO_TRY_STATUS(check_source_format(wish.address(), node_.catalog().format()));
  if (every_seconds == 0 || every_seconds > kFollowSecondsMax)
    co_return fail(Errc::invalid, "the time between checks must be between one second and 366 days");
  DataSetFollow wanted{wish.keyspace, wish.table, wish.address(), every_seconds, wish.bytes_per_second};
  CO_TRY_STATUS(co_await check_location(wanted));
  const Plan plan = [&wanted](const Schema& schema) -> Result<CatalogCommand> {
    return CatalogCommand{schema.version, {SetEntry{wanted.entry_name(), encode_follow(wanted)}}};
  };
  CO_TRY_STATUS(co_await propose(plan));
  co_return set_name(wanted.latest);
}

Task<Status> DataSets::unfollow(std::string keyspace, std::string table) {
  const std::string name = DataSetFollow{keyspace, table}.entry_name();
  const Plan plan = [&](const Schema& schema) -> Result<CatalogCommand> {
    if (!node_.catalog().entries()->contains(name))
      return fail(Errc::not_found, keyspace + "." + table + " follows no location: see `ringlet dataset list`");
    return CatalogCommand{schema.version, {SetEntry{name, std::nullopt}}};
  };
  co_return co_await propose(plan);
}

std::vector<DataSetFollow> DataSets::follows() const {
  std::vector<DataSetFollow> all = follows_in(*node_.catalog().entries());
  for (DataSetFollow& one : all) one.source = {.url = one.source.url};
  return all;
}

// Starts loading the set at the location if it is new, and notes that in `follow`.
Task<Status> DataSets::check_location(DataSetFollow& follow) {
  DataSetWish wish{follow.keyspace, follow.table, follow.source.url, {}, follow.bytes_per_second, follow.source};
  CO_TRY(const Opened opened, co_await open(follow.source, wish.sha256));
  const TableId found = data_set_id(wish.sha256);
  if (found == follow.latest) co_return Status{};
  const SchemaRef schema = node_.catalog().schema();
  if (follow.is_pending && is_at_stage(schema->table(follow.latest), DataSetNote::Stage::waiting))
    CO_TRY_STATUS(co_await remove(follow.keyspace, follow.table, set_name(follow.latest)));  // its files may be gone
  const TableRef known = schema->table(found);
  const bool is_refused = is_at_stage(known, DataSetNote::Stage::refused);
  if (!is_refused && !is_at_stage(known, DataSetNote::Stage::kept)) CO_TRY_STATUS(co_await load(std::move(wish)));
  follow.latest = found;
  follow.is_pending = !is_refused;
  co_return Status{};
}

Task<Status> DataSets::switch_when_ready(DataSetFollow& follow) {
  const RingRef ring = co_await node_.catalog().ring();
  const TableRef set = node_.catalog().schema()->table(follow.latest);
  if (set && is_set_aside(set->name) && !is_at_stage(set, DataSetNote::Stage::refused)) {
    if (is_waiting(*set) && !nodes_behind(*set, ring, node_.info().host_id).empty()) co_return Status{};
    CO_TRY_STATUS(co_await use(follow.keyspace, follow.table, set, DataSetNote::Stage::kept, {}));
  }
  follow.is_pending = false;
  co_return Status{};
}

Task<void> DataSets::follow_step(DataSetFollow before) {
  const Instant now = node_.env().clock.now();
  DataSetFollow after = before;
  Status done;
  Instant& checked = checked_at_.try_emplace(before.entry_name(), now - seconds(kFollowSecondsMax)).first->second;
  if (now - checked >= seconds(static_cast<int64_t>(before.every_seconds))) {
    checked = now;
    done = co_await check_location(after);
    after.problem.clear();
  }
  if (done && after.is_pending) done = co_await switch_when_ready(after);
  if (!done) after.problem = done.error().detail.substr(0, kProblemBytesMax);
  if (after == before || stopping_) co_return;
  if (!done && after.problem != before.problem)
    node_.env().log.warning(
        "data set", after.keyspace + "." + after.table + " cannot follow " + after.source.url + ": " + after.problem);
  const Plan plan = [&](const Schema& schema) -> Result<CatalogCommand> {
    CatalogCommand command{schema.version, {}};
    if (std::ranges::count(follows_in(*node_.catalog().entries()), before) > 0)
      command.changes.emplace_back(SetEntry{after.entry_name(), encode_follow(after)});
    return command;
  };
  (void)co_await propose(plan);  // otherwise the next check finds the same
}

Task<void> DataSets::keep_following() {
  const Plan clean_up = [this](const Schema& schema) -> Result<CatalogCommand> {
    return plan_entry_cleanup(schema, *node_.catalog().entries());
  };
  while (!stopping_) {
    co_await changed_.wait_until(node_.env().clock.now() + kFollowStepEvery);
    for (const auto& [set, fetch] : fetches_)
      if (!node_.catalog().schema()->table(set)) fetch->is_removed = true;
    if (stopping_ || (!node_.is_alone() && !node_.catalog().leads())) continue;
    (void)co_await propose(clean_up);
    const CatalogEntriesRef entries = node_.catalog().entries();
    std::erase_if(checked_at_, [&entries](const auto& checked) { return !entries->contains(checked.first); });
    for (const DataSetFollow& one : follows_in(*entries))
      if (!stopping_) co_await follow_step(one);
  }
}

}  // namespace ringlet
