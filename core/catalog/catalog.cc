// Each input to Raft is one step: what it leads to is stored, then applied, and then told to who waits for it.
#include "core/catalog/catalog.h"

#include <algorithm>

#include "core/base/error_payload.h"
#include "core/base/ring_limits.h"
#include "core/env/run_on.h"

namespace ringlet {
namespace {

// Bounds what a start replays. More tables, sites and entries make larger snapshots, and those come at longer intervals: what one command costs on
// flash stays level.
uint64_t commands_between_snapshots(const CatalogState& state) {
  const Schema& schema = *state.schema;
  constexpr uint64_t kLeast = 64, kObjectsForEach = 8;
  uint64_t objects = state.entries->size() + (schema.access ? schema.access->sites.size() : 0);
  for (const auto& [name, keyspace] : schema.keyspaces) objects += keyspace->tables.size();
  return std::max(kLeast, objects / kObjectsForEach);
}

}  // namespace

Catalog::Catalog(Env& env, LocalStore& local, NodeId self, FirstStart first)
    : env_(env),
      local_(local),
      owner_(*Executor::current()),
      self_(self),
      first_start_(first),
      dice_(env.rng.stream("catalog")) {}

Task<Result<std::unique_ptr<Catalog>>> Catalog::open(Env& env, LocalStore& local, NodeId self, FirstStart first) {
  std::unique_ptr<Catalog> catalog(new Catalog(env, local, self, first));
  CO_TRY(const LocalStore::Catalog stored, co_await local.catalog());
  CO_TRY(CatalogState state, replay(stored));
  catalog->set_state(std::move(state));
  catalog->in_force_ = catalog->state_;
  catalog->commands_since_snapshot_ = stored.commands.size();
  CO_TRY(const auto history, co_await local.setting(kHistorySetting));
  if (history) catalog->history_ = CatalogHistory::decode(*history).value_or(CatalogHistory{});
  CO_TRY_STATUS(co_await catalog->wake_raft());
  catalog->history_stored_through_ = catalog->applied_.at.index;
  co_return catalog;
}

// A node that never stored anything is alone in a ring of its own, unless it has lost its place in one: then it has to be taken in again.
// Its log begins behind the schema that it has: who joins gets that as a snapshot.
Task<Status> Catalog::wake_raft() {
  CO_TRY(const LocalStore::RaftLog log, co_await local_.raft_log());
  raft::Stored stored;
  const bool begins = first_start_ == FirstStart::own_ring && !state_.ring;
  if (begins) stored.applied = {{raft::LogIndex{1}, {}}, {{self_}, {}}};
  if (!log.raft.empty()) {
    CO_TRY(stored, raft::decode_state(log.raft));
  }
  for (const RaftRecord& record : log.entries) {
    CO_TRY(raft::Entry entry, raft::decode_entry(raft::LogIndex{record.index}, record.entry));
    stored.entries.push_back(std::move(entry));
  }
  ballot_ = stored.ballot;
  applied_ = stored.applied;
  raft_ = std::make_unique<raft::Raft>(self_, std::move(stored), dice_->next());
  members_ = raft_->members();
  history_.move_to(applied_.at, state_.schema->version);
  stored_term_ = ballot_.term;
  log_end_ = raft_->last();
  co_return Status{};
}

void Catalog::set_state(CatalogState state) {
  MUST(state.format >= state_.format);
  state_ = std::move(state);
  if (state_.schema->version.raw != 0) format_.store(state_.format, std::memory_order_release);
}

void Catalog::found_at(FormatVersion version) {
  if (first_start_ == FirstStart::own_ring && state_.schema->version.raw == 0)
    format_.store(version, std::memory_order_release);
}

Task<Result<SchemaRef>> Catalog::found(CatalogCommand first) {
  co_await steps_.acquire();
  MUST(state_.schema->version.raw == 0 && members_.voters.empty());
  first_start_ = FirstStart::own_ring;
  raft_.reset();
  steps_.release();
  co_return co_await propose(std::move(first));
}

Task<RingRef> Catalog::ring() {
  const auto look = [&] { return state_.ring; };
  co_return co_await run_on(owner_, look);
}

Task<Result<SchemaRef>> Catalog::propose(CatalogCommand command) {
  Executor& home = *Executor::current();
  co_await owner_.hop();
  // See found_at(). A finalize stores a higher version itself.
  const auto raises = [](const CatalogChange& change) { return std::holds_alternative<RaiseFormat>(change); };
  if (format() > state_.format && std::ranges::none_of(command.changes, raises))
    command.changes.emplace_back(RaiseFormat{format()});
  const uint64_t high = dice_->next(), low = dice_->next();
  const Uuid id = random_uuid(high, low);
  const Bytes entry = encode_proposal(id, command);
  Outcome& outcome = proposals_[id];
  const Status asked = co_await propose_until_known(command, entry, outcome);
  Result<SchemaRef> done = outcome ? *std::move(outcome) : fail(asked.error());
  co_await carry_out_committed();  // this command, or the one that was faster
  proposals_.erase(id);
  if (done && spread_ && !stopping_) co_await spread_();
  co_await home.hop();
  co_return done;
}

// Returns an error, or an outcome is there. What got lost on its way is proposed again, which does no harm.
Task<Status> Catalog::propose_until_known(const CatalogCommand& command, BytesView entry, const Outcome& outcome) {
  const Instant deadline = env_.clock.now() + seconds(kCatalogSecondsMax);
  bool under_way = false;
  for (;;) {
    co_await steps_.acquire();
    const auto fits = apply(state_, command);  // what does not need not be in the log
    Status asked;
    if (fits && !outcome) asked = co_await step(raft::Propose{Bytes(entry)});
    steps_.release();
    if (outcome) co_return Status{};
    if (!fits) co_return fail(fits.error());
    if (is_frozen() && !under_way) co_return fail(Errc::invalid, frozen_because_);
    const bool later = !asked && (asked.error().code == Errc::unavailable || asked.error().code == Errc::busy);
    if (!asked && !later) co_return asked;
    under_way |= asked.has_value();
    const Instant now = env_.clock.now();
    if (now >= deadline) break;
    (void)co_await news_.wait_until(std::min(deadline, now + millis(kCatalogRetryMillis)));
  }
  const std::string why =
      "changing the schema, the roles or the membership requires a majority of the ring's nodes to be reachable; ";
  const auto majority = static_cast<uint32_t>(members_.voters.size() / 2 + 1);
  constexpr Consistency kSerial{8};  // core/replication/rules, which names the levels, is above this folder
  if (under_way)
    co_return fail(Errc::timeout, why + "this change is not committed yet, but may still take effect",
                   Timeout{.write_type = WriteType::simple, .required = majority});
  co_return fail(Errc::unavailable, why + "nothing was changed", Unavailable{kSerial, majority, 0});
}

// REQUIRES: steps_ is held.
Task<Status> Catalog::step(raft::Input input) {
  if (stopping_) co_return fail(Errc::cancelled, "the node is shutting down");
  if (is_frozen() && !std::holds_alternative<raft::Tick>(input)) co_return fail(Errc::unavailable, frozen_because_);
  if (!raft_) {  // the medium may hold the last step though storing it has failed
    CO_TRY(const LocalStore::Catalog committed, co_await local_.catalog());
    CO_TRY(CatalogState state, replay(committed));
    if (state.schema->version != state_.schema->version) set_state(std::move(state));
    CO_TRY_STATUS(co_await wake_raft());
  }
  const bool was_alone = raft_->is_alone();
  raft_->set_vote_floor(is_frozen() ? raft::kVoteForNone : vote_floor_);
  raft_->set_stands_in(stands_in_);
  raft::Output output = raft_->step(input);
  const auto applied = apply_committed(state_, output);
  Status stored = applied ? Status{} : fail(applied.error());
  if (stored && applied->state.format > format() && before_format_)
    stored = co_await before_format_(applied->state.format);
  if (stored) stored = co_await store(output, *applied);
  if (!stored) {
    raft_.reset();  // it knows more than the medium does
    co_return stored;
  }
  set_state(applied->state);
  history_.follow(output, *applied);
  if (raft_->is_alone()) history_.forget_before(history_.newest().applied.index);
  stored_term_ = ballot_.term;
  log_end_ = raft_->last();
  if (members_ != raft_->members()) members_ = raft_->members();
  for (raft::Outgoing& outgoing : output.send) post(std::move(outgoing));
  if (was_alone && !raft_->is_alone()) pace_.notify_all();
  for (const auto& [id, outcome] : applied->outcomes)
    if (const auto waiting = proposals_.find(id); waiting != proposals_.end() && !waiting->second)
      waiting->second = outcome;
  const bool has_news = !applied->outcomes.empty() || leader_ != raft_->leader();
  leader_ = raft_->leader();
  if (has_news) news_.notify_all();
  commands_since_snapshot_ += applied->commands.size();
  if (commands_since_snapshot_ >= commands_between_snapshots(state_)) co_await store_snapshot();
  co_return output.refused ? fail(*output.refused) : Status{};
}

Task<Status> Catalog::store(const raft::Output& output, const AppliedCommands& applied) {
  if (output.ballot) ballot_ = *output.ballot;
  if (output.applied) applied_ = *output.applied;
  if (!output.ballot && !output.applied && output.append.empty()) co_return Status{};
  CatalogEdit edit{.commands = applied.commands, .applied = applied_.at.index.raw};
  ByteWriter raft(edit.raft);
  encode_state(ballot_, applied_, raft);
  if (output.install) edit.snapshot = CatalogRecord{applied.state.schema->version, *output.install};
  if (output.install)
    edit.replaced = 0;
  else if (!output.append.empty())
    edit.replaced = output.append.front().index.raw;
  for (const raft::Entry& entry : output.append) {
    if (entry.index <= applied_.at.index) continue;
    RaftRecord record{entry.index.raw, {}};
    ByteWriter out(record.entry);
    encode_entry(entry, out);
    edit.entries.push_back(std::move(record));
  }
  co_return co_await local_.edit_catalog(std::move(edit));
}

// Only spares the next start some work: where it fails, the next command tries again.
Task<void> Catalog::store_snapshot() {
  Bytes snapshot;
  ByteWriter out(snapshot);
  encode_catalog_snapshot(state_, out);
  if (co_await local_.snapshot_catalog({state_.schema->version, std::move(snapshot)})) commands_since_snapshot_ = 0;
}

Task<Status> Catalog::erase_history() {
  co_await steps_.acquire();
  Status erased = fail(Errc::busy, "the catalog's last change may not be stored");
  if (raft_) {
    Bytes snapshot;
    ByteWriter out(snapshot);
    encode_catalog_snapshot(state_, out);
    erased = co_await local_.erase_catalog_history({state_.schema->version, std::move(snapshot)});
  }
  steps_.release();
  co_return erased;
}

Task<void> Catalog::carry_out_committed() {
  co_await carrying_out_.acquire();
  is_carrying_out_ = true;
  while (in_force_.schema != state_.schema) {
    const CatalogState before = in_force_, after = state_;
    co_await carry_out_(before, after);
    in_force_ = after;
  }
  is_carrying_out_ = false;
  carrying_out_.release();
}

}  // namespace ringlet
