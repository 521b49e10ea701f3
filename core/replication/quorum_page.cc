// Rounds of asking: for a digest first, for all rows where replicas differ, and once more with others where one that lacks some of them
// cannot be written to, or is slow at it. A round belongs to its tasks, since the slowest may outlive the request by far.
#include "core/replication/quorum_page.h"

#include <algorithm>

#include "core/base/planted.h"
#include "core/base/ring_limits.h"
#include "core/catalog/data_set_note.h"
#include "core/data/data_set.h"
#include "core/data/keys.h"
#include "core/replication/page_digest.h"
#include "core/replication/page_merge.h"
#include "core/replication/repair/copy_writes.h"
#include "core/replication/rules/gap_sources.h"
#include "core/replication/stalled_nodes.h"
#include "core/storage/gap.h"

namespace ringlet {
namespace {

struct Round {
  PlacementRef placement;
  Quorum quorum;
  PageCommand command;
  Instant deadline;
  std::vector<NodeIndex> from{};     // who sent rows,
  std::vector<ReplicaPage> pages{};  // and which
  std::vector<PageDigest> digests{};
  size_t failures = 0;
  NodeSet asked{};
  NodeSet gapped{};           // they refused because they may lack rows
  bool outdated = false;      // a replica knows a newer ring, or this node does by now
  bool is_too_large = false;  // a page, for the memory that the caller has
  std::string problem{};      // the first
  // Replicas that would be slow to store a repair. They are quick to read, so asked early they would make the quorum again and again.
  NodeSet last_resort{};
  Duration last_resort_after{};  // the least wait before a slow replica is replaced by one of them
  Event told{};
};
using RoundRef = std::shared_ptr<Round>;

Task<void> ask_one(Replicas& replicas, RoundRef round, NodeIndex from, bool digest) {
  std::optional<PageCommand> for_digest;
  if (digest) for_digest.emplace(round->command).digest = true;
  const PageCommand& command = digest ? *for_digest : round->command;
  round->quorum.asked(from);
  round->asked.set(from.raw);
  Result<ReplicaAnswer> answer = PageDigest{};
  if (replicas.view().is_current(*round->placement))
    answer = co_await replicas.read(round->placement->ring().node(from), command, round->deadline);
  else
    answer = fail(Errc::stale_ring, "the ring has changed");
  if (!answer) {
    if (answer.error().code == Errc::stale_ring || !replicas.view().is_current(*round->placement))
      round->outdated = true;
    if (answer.error().code == Errc::would_block) round->is_too_large = true;
    round->gapped[from.raw] = is_gap_refusal(answer.error());
    round->quorum.failed(from, answer.error().code);
    ++round->failures;
    if (round->problem.empty()) round->problem = answer.error().detail;
  } else if (const auto* hash = std::get_if<PageDigest>(&*answer)) {
    round->quorum.answered(from);
    round->digests.push_back(*hash);
  } else {
    round->quorum.answered(from);
    round->from.push_back(from);
    round->pages.push_back(std::get<ReplicaPage>(*std::move(answer)));
  }
  round->told.notify_all();
}

// As many as the level needs, of which one sends rows if `digests`; one more for each that fails, and for each while that all are slow.
// Those send rows: a digest is worth nothing without them.
Task<void> ask(Replicas& replicas, RoundRef round, std::vector<NodeIndex> order, bool digests,
               std::optional<Duration> patience) {
  const size_t needed = round->quorum.required();
  size_t asked = 0, slow = 0;
  while (round->quorum.verdict() == Quorum::Verdict::wait && !round->is_too_large) {
    const size_t wanted = std::min(order.size(), needed + round->failures + slow);
    for (; asked < wanted; ++asked)
      replicas.behind().spawn(ask_one(replicas, round, order[asked], digests && asked > 0 && asked < needed));
    if (round->quorum.verdict() != Quorum::Verdict::wait || round->is_too_large) break;
    const bool all_asked = asked == order.size() || !patience;
    const Duration least = !all_asked && round->last_resort[order[asked].raw] ? round->last_resort_after : Duration{};
    const Instant until =
        all_asked ? round->deadline : std::min(round->deadline, replicas.now() + std::max(*patience, least));
    if (co_await round->told.wait_until(until)) continue;
    if (replicas.now() >= round->deadline) break;
    ++slow;
  }
}

// Whose answer counts; the `slow` ones last. Who is no owner yet comes behind those that answer: it would be sent all that it lacks.
std::vector<NodeIndex> in_order(const Replicas& replicas, const Round& round, std::span<const NodeIndex> nodes,
                                std::span<const NodeIndex> joining, const NodeSet& slow, const NodeSet& cold) {
  std::vector<NodeIndex> order = replicas.in_order(round.placement->ring(), nodes, cold);
  std::erase_if(order, [&](NodeIndex node) { return !round.quorum.counts(node); });
  const auto answers = [&](NodeIndex node) {
    return !replicas.health().is_silent(round.placement->ring().node(node).id);
  };
  for (const NodeIndex node : joining)
    if (std::erase(order, node) > 0)
      order.insert(answers(node) ? std::ranges::find_if_not(order, answers) : order.end(), node);
  for (const NodeIndex node : nodes)
    if (slow[node.raw] && std::erase(order, node) > 0) order.push_back(node);
  round.quorum.put_needed_first(order);
  return order;
}

bool all_agree(const Round& round, const Table& table, Seconds now) {
  return std::ranges::all_of(round.pages, [&](const ReplicaPage& page) {
    const uint64_t hash = digest_of(page, table, now, round.command.range.reversed);
    return std::ranges::all_of(round.digests, [&](const PageDigest& digest) { return digest.hash == hash; });
  });
}

// --- read repair ------------------------------------------------------------------------------------------------------

struct Repair {  // belongs to its tasks, like a round
  PlacementRef placement;
  Instant deadline;
  Traffic traffic;
  Quorum holders;  // counts the replicas that have all of the merged page
  NodeSet open{}, failed{};
  Event told{};

  // Every later quorum then includes a replica with these rows, so no later read shows older ones.
  bool is_enough() const {
    if (PLANTED(one_holder_is_enough) && holders.received() > 0) return true;
    return holders.verdict() == Quorum::Verdict::done || (open.none() && failed.none());
  }
};

constexpr Duration kLastResortPatience = millis(50);
constexpr Duration kRepairPatience = seconds(1);  // for a table without speculative retries

Task<void> repair_one(Replicas& replicas, std::shared_ptr<Repair> repair, NodeIndex node,
                      std::vector<Mutation> lacking) {
  size_t bytes = 2048;                                                     // frames of coroutines
  for (const Mutation& mutation : lacking) bytes += 3 * mutation.bytes();  // as a write that lags costs
  replicas.load().add_repair(bytes);
  repair->open.set(node.raw);
  CopyWrites writes(replicas, repair->deadline, repair->traffic);
  co_await writes.send(repair->placement->ring().node(node), std::move(lacking));
  repair->failed[node.raw] = !co_await writes.finish();
  if (!repair->failed[node.raw]) repair->holders.answered(node);
  repair->open.reset(node.raw);
  replicas.load().remove_repair(bytes);
  repair->told.notify_all();
}

// Writes to each replica what it lacks, and waits until a quorum holds the page, or until `patience_ends`. What is still open then goes on
// behind the read. While that takes too much memory, a read waits for all its writes, and sends none to a stalled replica that it can spare.
Task<std::shared_ptr<const Repair>> repair(Replicas& replicas, const Round& round, Quorum holders, MergedPage& merged,
                                           Instant patience_ends) {
  const auto repair =
      std::make_shared<Repair>(round.placement, round.deadline, round.command.traffic, std::move(holders));
  const auto is_short_of_memory = [&] { return replicas.load().repair_bytes() > kRepairBehindBytesMax; };
  NodeSet prompt;
  for (const NodeIndex node : round.from)
    prompt[node.raw] = !is_stalled(replicas.context(), round.placement->ring(), node);
  for (size_t i = 0; i < merged.lacking.size(); ++i) {
    const NodeIndex node = round.from[i];
    if (merged.lacking[i].empty())
      repair->holders.answered(node);
    else if (!prompt[node.raw] && is_short_of_memory() && repair->holders.check_alive(prompt))
      repair->failed.set(node.raw);
    else
      replicas.behind().spawn(repair_one(replicas, repair, node, std::move(merged.lacking[i])));
  }
  const bool waits_for_all = is_short_of_memory();
  const Instant until = waits_for_all ? round.deadline : std::min(patience_ends, round.deadline);
  while (repair->open.any() && (waits_for_all || !repair->is_enough()) && co_await repair->told.wait_until(until)) {
  }
  co_return repair;
}

// `late`: the replicas that had not stored their repair in the last round.
std::unexpected<Error> not_repaired(const Placement& placement, Consistency level, const NodeSet& late) {
  std::string addresses;
  for (size_t i = 0; i < placement.ring().nodes().size(); ++i)
    if (late[i]) addresses += (addresses.empty() ? "" : ", ") + placement.ring().nodes()[i].address;
  auto error = timed_out(
      0, replicas_needed(level, placement.factors().total),
      "the replicas differ and read repair timed out" + (late.any() ? ": no response in time from " + addresses : ""));
  blame(error.error(), std::move(addresses));
  return error;
}

// --- rows that replicas have found by their values -------------------------------------------------------------------

constexpr size_t kPartitionsAtOnce = 16;

// A static value may be on one replica, and rows of its partition on others alone, which have found nothing.
bool finds_partitions(const ReadRange& range) {
  return std::ranges::any_of(range.values, &ValueCondition::of_partition);
}

// A command for each partition of a page: for the rows that were found, or for all that are wanted of a partition that was found.
std::vector<PageCommand> commands_for(const FragmentPage& found, const PageCommand& command) {
  const ReadRange& wanted = command.range;
  const bool whole = finds_partitions(wanted);
  std::vector<PageCommand> all;
  PageReader reader(found);
  for (Fragment fragment; !reader.at_end();) {
    reader.next(fragment);
    if (fragment.kind == Fragment::Kind::partition) {
      PageCommand& one = all.emplace_back(PageCommand{command.table, {}});
      one.range.first_prefix = fragment.prefix;
      one.range.one_partition = true;
      one.range.static_row = command.range.static_row;
      one.range.reversed = command.range.reversed;
      one.range.slices.clear();
      const bool goes_on = wanted.slices_of_first && fragment.prefix == BytesView(wanted.first_prefix);
      if (whole) one.range.slices = goes_on ? *wanted.slices_of_first : wanted.slices;
    }
    if (fragment.kind == Fragment::Kind::row && !whole)
      all.back().range.slices.push_back({Bytes(fragment.position), Bytes(fragment.position) + kPositionEnd});
  }
  for (PageCommand& one : all) {
    // Of rows that were found, no page ends by their number.
    one.rows_max = whole ? command.rows_max : static_cast<uint32_t>(one.range.slices.size()) + 1;
    if (command.range.reversed && !whole) std::ranges::reverse(one.range.slices);
  }
  return all;
}

Task<void> read_one(Replicas& replicas, PlacementRef placement, ReplicaNodes nodes, Consistency level,
                    const PageCommand& command, const RequestContext& context, Result<ReplicaPage>& into) {
  into = co_await read_quorum_page(replicas, std::move(placement), std::move(nodes), level, command, context);
}

// May end before `found` does: where a partition's rows do not fit into one page, or all of them together do not. May end behind `found`,
// too: where that ends within a partition that is read whole.
Task<Result<ReplicaPage>> read_again(Replicas& replicas, PlacementRef placement, ReplicaNodes nodes, Consistency level,
                                     const PageCommand& command, const ReplicaPage& found,
                                     const RequestContext& context) {
  const std::vector<PageCommand> commands = commands_for(found.fragments, command);
  ReplicaPage all{.fragments = {}, .end = found.end};
  if (all.end && finds_partitions(command.range) && !commands.empty() &&
      commands.back().range.first_prefix == all.end->prefix)
    all.end->row.reset();
  const size_t at_once = found.fragments.bytes() > kOrdinaryPageBytesMax ? 1 : kPartitionsAtOnce;
  for (size_t next = 0; next < commands.size();) {
    if (all.fragments.bytes() >= kPeerPageBytes) {
      all.end = ReadPosition{commands[next - 1].range.first_prefix, std::nullopt};
      break;
    }
    std::vector<Result<ReplicaPage>> pages(std::min(commands.size() - next, at_once));
    TaskGroup reads;
    for (Result<ReplicaPage>& page : pages)
      reads.spawn(read_one(replicas, placement, nodes, level, commands[next++], context, page));
    co_await reads.join();
    for (Result<ReplicaPage>& page : pages) {
      if (!page) co_return std::move(page);
      PageReader reader(page->fragments);
      for (Fragment fragment; !reader.at_end();) {
        reader.next(fragment);
        all.fragments.add(fragment);
      }
      if (!page->end) continue;
      all.end = std::move(page->end);
      co_return all;
    }
  }
  co_return all;
}

// A large page takes longer than the reads that `speculative_retry` goes by, and one more copy of it costs much memory.
Duration transfer_time(const PageCommand& command) {
  constexpr size_t kBytesPerMicro = 10;
  const bool is_large = command.bytes_max > kOrdinaryPageBytesMax && command.bytes_max != SIZE_MAX;
  return micros(is_large ? static_cast<int64_t>(command.bytes_max / kBytesPerMicro) : 0);
}

std::unexpected<Error> too_few(const Round& round) {
  const uint32_t received = round.quorum.received(), required = round.quorum.required();
  auto late = round.quorum.timed_out(
      round.placement->ring(), std::to_string(received) + " of " + std::to_string(required) + " replicas responded",
      round.problem);
  if (round.gapped.any()) late = fail(too_few_intact(round.quorum, round.placement->ring(), round.gapped));
  if (round.is_too_large) late.error().code = Errc::would_block;
  if (round.outdated) late.error().code = Errc::stale_ring;
  return late;
}

bool may_read_despite_gaps(Consistency level, const PageCommand& command, const RequestContext& context) {
  return (level == Consistency::one || level == Consistency::local_one) && context.read_despite_gaps != nullptr &&
         !command.range.despite_gaps;
}

// No sound replica has answered, so one of those that refused for a gap gives what it has.
Task<Result<ReplicaPage>> read_despite_gaps(Replicas& replicas, const Round& round, Consistency level,
                                            const RequestContext& context) {
  std::vector<NodeIndex> owners;
  for (uint16_t node = 0; node < round.placement->ring().nodes().size(); ++node)
    if (round.gapped[node]) owners.push_back(NodeIndex{node});
  PageCommand command = round.command;
  command.range.despite_gaps = true;
  *context.read_despite_gaps = true;
  co_return co_await read_quorum_page(replicas, round.placement, {.owners = owners}, level, command, context);
}

}  // namespace

// A write that has failed may be on a bare quorum. Where one of those gives up the range, a later quorum could miss what this read shows, unless one
// more has it: so the read counts as a write does. With an even number of copies, quorums share two nodes anyway.
bool needs_one_more(const Replicas& replicas, const Placement& placement, const ReplicaNodes& nodes, Consistency level,
                    TableId table) {
  if (nodes.joining.empty() || is_data_set(table)) return false;
  if (level != Consistency::quorum && level != Consistency::local_quorum && level != Consistency::each_quorum)
    return false;
  // Where a factor is raised within one data centre, the future quorum is the former one and some more.
  if (const ReplicationFactors* future = placement.future_factors()) {
    const auto is_down = [&](NodeIndex node) { return replicas.health().is_silent(placement.ring().node(node).id); };
    const auto is_here = [&](NodeIndex node) {
      return placement.ring().node(node).data_center == replicas.data_center();
    };
    return nodes.owners.size() + nodes.joining.size() <= future->total && std::ranges::all_of(nodes.owners, is_here) &&
           std::ranges::all_of(nodes.joining, is_here) && std::ranges::none_of(nodes.joining, is_down);
  }
  const RingNode& moving = *std::ranges::find_if(placement.ring().nodes(), &RingNode::is_moving);
  const bool comes = moving.state == RingNode::State::joining && !replicas.health().is_down(moving.id);
  if (!comes && moving.state != RingNode::State::leaving && moving.move.phase != TokenMove::Phase::streaming)
    return false;
  const bool by_center = level == Consistency::each_quorum && placement.factors().by_data_center;
  const Quorum usual = by_center ? Quorum::of_read(Consistency::local_quorum, placement, nodes, moving.data_center)
                                 : Quorum::of_read(level, placement, nodes, replicas.data_center());
  const auto owners = std::ranges::count_if(nodes.owners, [&](NodeIndex node) { return usual.counts(node); });
  return usual.required() > 1 && owners + 2 > 2 * int64_t{usual.required()} && !PLANTED(read_forgets_the_move);
}

Task<Result<ReplicaPage>> read_quorum_page(Replicas& replicas, PlacementRef placement, ReplicaNodes nodes,
                                           Consistency level, const PageCommand& command, const RequestContext& context,
                                           NodeSet slow) {
  const TableRef table = replicas.table(command.table);
  if (!table) co_return fail(Errc::invalid, "the table was dropped or truncated");
  const Instant deadline = std::min(context.deadline, replicas.now() + seconds(kPeerSecondsMax));
  auto patience = replicas.peers().speculation().patience(table->options.speculative_retry);
  if (patience) patience->nanos += transfer_time(command).nanos;
  const NodeSet left_out = nodes_left_out(*table, placement->ring());
  std::vector<NodeIndex> others;
  if (left_out.any()) {
    std::ranges::copy_if(nodes.owners, std::back_inserter(others),
                         [&](NodeIndex node) { return !left_out.test(node.raw); });
    nodes.owners = others;
  }
  const bool one_more =
      command.traffic == Traffic::data && needs_one_more(replicas, *placement, nodes, level, command.table);
  const std::span<const NodeIndex> joining = one_more ? nodes.joining : std::span<const NodeIndex>();
  std::optional<NodeIndex> excused;  // it has a gap, and the others give the right answer without it
  const auto new_quorum = [&] {
    Quorum quorum = (one_more ? Quorum::of_write : Quorum::of_read)(level, *placement, nodes, replicas.data_center());
    if (excused) quorum.answered(*excused);
    return quorum;
  };
  NodeSet cold;
  if (command.range.one_partition && command.traffic == Traffic::data)
    cold = replicas.warm_up().spared(*placement, token_of_prefix(command.range.first_prefix));
  bool digests = true;
  NodeSet late;                // with their repair
  NodeSet unwritable;          // asked no more, where the others are enough
  size_t outdated_rounds = 0;  // by the retention horizon
  size_t slow_rounds = 0;      // each doubles the patience with repairs
  for (size_t rounds = 0;
       rounds < kPeerReadRoundsMax + unwritable.count() + slow_rounds + outdated_rounds + excused.has_value();
       ++rounds) {
    Quorum quorum = new_quorum();
    const NodeSet alive = replicas.health().alive(placement->ring());
    CO_TRY_STATUS(quorum.check_alive(alive));
    const bool others_suffice = unwritable.any() && quorum.check_alive(alive & ~unwritable);
    const auto round = std::make_shared<Round>(placement, std::move(quorum), command, deadline);
    std::vector<NodeIndex> owners(nodes.owners.begin(), nodes.owners.end());
    owners.insert(owners.end(), joining.begin(), joining.end());
    if (others_suffice)
      for (const NodeIndex node : std::vector(owners))
        if (unwritable[node.raw]) {
          std::erase(owners, node);
          round->quorum.failed(node, Errc::io);
        }
    if (excused) std::erase(owners, *excused);
    for (const NodeIndex node : owners)
      round->last_resort[node.raw] = late[node.raw] || is_stalled(replicas.context(), placement->ring(), node);
    round->last_resort_after = Duration{kLastResortPatience.nanos << slow_rounds};
    const Timestamp horizon = replicas.horizon_of(command.table);
    co_await ask(replicas, round, in_order(replicas, *round, owners, joining, slow, cold), digests, patience);
    if (rounds == 0 && cold.any() && replicas.view().is_current(*placement))
      replicas.warm_up().warm(replicas.ring(), cold & ~round->asked, command.table, command.range, command.rows_max);
    if (round->quorum.verdict() != Quorum::Verdict::done) {
      if (round->gapped.none() || round->outdated || round->is_too_large || excused) co_return too_few(*round);
      if (may_read_despite_gaps(level, command, context))
        co_return co_await read_despite_gaps(replicas, *round, level, context);
      excused = replica_to_excuse(round->quorum, nodes, round->gapped);
      if (!excused) co_return too_few(*round);
      digests = false;
      continue;
    }
    if (replicas.horizon_of(command.table) != horizon && round->pages.size() > 1) {
      if (replicas.now() >= deadline) break;
      ++outdated_rounds;
      continue;
    }
    if (!round->digests.empty() && !all_agree(*round, *table, replicas.context().wall_seconds())) {
      digests = false;
      continue;
    }
    MergedPage merged = merge_pages(std::exchange(round->pages, {}), command.table, command.range.reversed);
    const bool differ = std::ranges::any_of(merged.lacking, [](const auto& writes) { return !writes.empty(); });
    if (differ && !command.range.values.empty())
      co_return co_await read_again(replicas, placement, nodes, level, command, merged.page, context);
    if (!differ || table->options.read_repair == "NONE" || PLANTED(shown_before_repaired))
      co_return std::move(merged.page);
    const auto is_spare = [&](NodeIndex node) {
      return round->quorum.counts(node) && !replicas.health().is_silent(placement->ring().node(node).id) &&
             std::ranges::find(round->from, node) == round->from.end();
    };
    Instant patience_ends = deadline;
    if (std::ranges::any_of(owners, is_spare))
      patience_ends =
          replicas.now() + Duration{std::max(patience.value_or(kRepairPatience), millis(1)).nanos << slow_rounds};
    const auto repaired = co_await repair(replicas, *round, new_quorum(), merged, patience_ends);
    if (repaired->is_enough()) co_return std::move(merged.page);
    unwritable |= repaired->failed;
    slow = repaired->open;
    late = replicas.now() >= deadline ? slow | repaired->failed : slow;
    slow_rounds += slow.any() ? 1 : 0;
    if (replicas.now() >= deadline) break;
  }
  co_return not_repaired(*placement, level, late);
}

}  // namespace ringlet
