// A group lives in the frame of its first member. The others sleep until it has ended, and then have an outcome or start again.
#include "core/replication/paxos/conditional_write.h"

#include <algorithm>

#include "core/base/planted.h"
#include "core/replication/paxos/paxos_turns.h"
#include "core/storage/stream/merge_stream.h"

namespace ringlet {
namespace {

constexpr size_t kGroupWritesMax = 64;
constexpr size_t kGroupBytesMax = size_t{16} << 10;  // of the rows that each member copies, and of the combined update
constexpr uint64_t kDefaultsApartMicros = 1'000'000;

// A group is stamped by its first member's default timestamp, so the others' must be near it.
bool defaults_agree(std::optional<int64_t> a, std::optional<int64_t> b) {
  if (!a || !b) return a == b;
  return static_cast<uint64_t>(std::max(*a, *b)) - static_cast<uint64_t>(std::min(*a, *b)) <= kDefaultsApartMicros;
}

bool can_follow(const ConditionalWrite& first, const ConditionalWrite& next) {
  const bool same_rows =
      std::ranges::equal(first.rows.range.slices, next.rows.range.slices, {}, &Slice::start, &Slice::start);
  return first.may_combine && next.may_combine && next.bound_bytes <= kGroupBytesMax &&
         first.partition.table == next.partition.table && first.partition.schema == next.partition.schema &&
         first.partition.partition_key == next.partition.partition_key &&
         (same_rows || PLANTED(group_spans_other_rows)) && first.serial == next.serial && first.level == next.level &&
         first.context.deadline <= next.context.deadline &&
         defaults_agree(first.rows.client_default, next.rows.client_default);
}

// The rows as a read would find them after `update`.
FragmentPage with_update(const FragmentPage& rows, BytesView prefix, const Mutation& update) {
  MUST(update.ranges.empty());
  FragmentPage written;
  written.add({.kind = Fragment::Kind::partition, .prefix = prefix, .deletion = update.partition_deletion});
  if (!update.static_row.empty()) written.add({.kind = Fragment::Kind::static_row, .row = update.static_row});
  for (const RowWrite& row : update.rows)
    written.add({.kind = Fragment::Kind::row, .position = row.position, .row = row.row});
  std::vector<std::unique_ptr<FragmentStream>> sources;
  sources.push_back(std::make_unique<PageStream>(written));
  sources.push_back(std::make_unique<PageStream>(rows));
  const auto stream = merge_streams(std::move(sources), false);
  FragmentPage merged;
  for (Fragment fragment;;) {
    const auto step = stream->next(fragment);
    MUST(step.has_value());
    if (*step == Step::end) return merged;
    if (*step == Step::fragment) merged.add(fragment);
  }
}

}  // namespace

struct ConditionalWrites::Member {
  const ConditionalWrite& write;
  Instant deadline;
  std::optional<Result<Outcome>> outcome{};  // provisional until the group ends; none: the write starts again
  std::vector<paxos::Ballot> proposals{};    // of this group, that hold an update of this write
  Event group_ended{};
};

class ConditionalWrites::Group {
 public:
  Group(ConditionalWrites& all, Member& first)
      : all_(all),
        first_(first.write),
        members_{&first},
        turns_(all.replicas_, first_.partition, first_.serial, first_.rows.client_default, first_.context) {}

  bool try_join(Member& member) {
    if (members_.size() == kGroupWritesMax || !can_follow(first_, member.write)) return false;
    members_.push_back(&member);
    return true;
  }

  Task<void> run() {
    all_.open_[first_.partition.token] = this;
    turns_.expect_update(first_.bound_bytes);
    Status status = co_await turns_.wait_in_line();
    if (!PLANTED(group_joined_after_read)) close();
    if (status) status = co_await decide();
    if (PLANTED(group_joined_after_read)) close();
    if (!status) report_failure(turns_.failed(std::move(status).error()).error());
    for (Member* member : members_) member->group_ended.notify_all();
  }

 private:
  void close() {
    const auto open = all_.open_.find(first_.partition.token);
    if (open != all_.open_.end() && open->second == this) all_.open_.erase(open);
  }

  Task<Status> decide() {
    const Consistency level = PLANTED(condition_read_from_one) ? Consistency::one : turns_.read_level();
    for (;;) {  // PaxosTurns fails at the deadline
      CO_TRY(const bool was_decided, co_await turns_.begin(&first_.rows.range));
      for (Member* member : members_) member->outcome.reset();
      if (was_decided) break;
      CO_TRY_STATUS(all_.replicas_.view().check_member(level));
      std::optional<FragmentPage> rows = turns_.take_rows();
      if (!rows || PLANTED(condition_read_from_one)) {
        CO_TRY(ReadAnswer read, co_await first_.condition.read_rows(first_.rows, level));
        rows = std::move(read.page);
      }
      Mutation update = co_await evaluate(*std::move(rows));
      CO_TRY(const bool is_decided, co_await turns_.propose(std::move(update)));
      if (is_decided) co_return co_await turns_.commit(first_.level);
    }
    for (Member* member : members_)
      if (std::ranges::count(member->proposals, turns_.decided()) > 0 || PLANTED(whole_group_called_applied))
        member->outcome = Outcome::applied;
    co_return Status{};
  }

  // Returns the combined update. Members that do not fit into it get no outcome.
  Task<Mutation> evaluate(FragmentPage rows) {
    Mutation combined = first_.partition;
    Timestamp stamp = turns_.stamp();
    for (size_t i = 0; i < members_.size() && (i == 0 || rows.bytes() <= kGroupBytesMax); ++i) {
      Member& member = *members_[i];
      Result<Mutation> update = co_await member.write.condition.evaluate(rows, stamp, turns_.read_level());
      if (update && !combined.empty() && combined.bytes() + update->bytes() > kGroupBytesMax) break;
      member.outcome = update ? Result<Outcome>(Outcome::as_evaluated) : fail(update.error());
      if (!update || update->empty()) continue;
      member.proposals.push_back(turns_.ballot());
      const bool is_last = i + 1 == members_.size() || !update->ranges.empty() || update->bytes() > kGroupBytesMax;
      if (!is_last && !PLANTED(group_ignores_earlier_update))
        rows = with_update(rows, first_.rows.range.first_prefix, *update);
      stamp = std::max(stamp, update->stamp.at);
      if (!combined.empty()) merge_mutation(*update, std::move(combined));  // keeps the stamp of the later update
      combined = *std::move(update);
      if (is_last) break;
    }
    co_return combined;
  }

  // A follower that has proposed nothing need not share the first member's deadline or cancellation.
  void report_failure(const Error& error) {
    for (Member* member : members_) {
      const bool follows = member != members_.front();
      const bool has_proposed = !member->proposals.empty() && !PLANTED(proposed_write_starts_again);
      if (follows && !has_proposed && all_.replicas_.now() < member->deadline)
        member->outcome.reset();
      else if (follows && error.code == Errc::cancelled)
        member->outcome = turns_.give_up(0, "this conditional write was combined with a request that was cancelled");
      else
        member->outcome = fail(error);
    }
  }

  ConditionalWrites& all_;
  const ConditionalWrite& first_;
  std::vector<Member*> members_;  // in the order of arrival
  PaxosTurns turns_;
};

Task<Result<ConditionalWrites::Outcome>> ConditionalWrites::run(const ConditionalWrite& write) {
  Member member{write, std::min(write.context.deadline, replicas_.now() + seconds(kPeerSecondsMax))};
  while (!member.outcome) {  // each group gives at least one member an outcome
    member.proposals.clear();
    const auto open = open_.find(write.partition.token);
    if (open != open_.end() && open->second->try_join(member)) {
      write.context.note("Sharing a Paxos round with earlier conditional writes to the same rows");
      (void)co_await member.group_ended.wait();
    } else {
      Group group(*this, member);
      co_await group.run();
    }
  }
  co_return *std::move(member.outcome);
}

}  // namespace ringlet
