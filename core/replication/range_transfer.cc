// Table by table, range by range; for each kind of replication, what its tables' acceptors know comes last.
#include "core/replication/range_transfer.h"

#include <algorithm>
#include <set>

#include "core/base/planted.h"
#include "core/catalog/data_set_note.h"
#include "core/data/change_log.h"
#include "core/data/data_set.h"
#include "core/data/keys.h"
#include "core/data/own_telemetry.h"
#include "core/data/token_range.h"
#include "core/replication/page_digest.h"
#include "core/replication/page_merge.h"
#include "core/replication/peer_fence.h"
#include "core/replication/quorum_page.h"
#include "core/replication/repair/copy_writes.h"

namespace ringlet {
namespace {

constexpr uint32_t kRowsAtOnce = 4096;
constexpr uint32_t kRowsCompared = 256;       // one missed write makes a page of so many rows travel again
constexpr Duration kPatience = seconds(5);    // for one page, and for its writes: a stop waits behind it
constexpr Duration kStoreEvery = seconds(5);  // a kill or a power cut repeats so much of a transfer
constexpr const char* kMarksSetting = "transfer-marks";

bool is_dead(const Placement& placement, NodeIndex node) {
  return placement.ring().node(node).state == RingNode::State::dead;
}

// The owners, except those that are down and that an operator has given up.
std::vector<NodeIndex> remaining_owners(const Replicas& replicas, const Ring& ring, std::span<const NodeIndex> owners) {
  const NodeSet given_up = replicas.member().fence->given_up(ring);
  std::vector<NodeIndex> remaining(owners.begin(), owners.end());
  std::erase_if(remaining,
                [&](NodeIndex node) { return given_up[node.raw] && replicas.health().is_down(ring.node(node).id); });
  return remaining;
}

// So many that no write which was acknowledged by most of them is missed.
Consistency majority_of(size_t owners) {
  constexpr Consistency kLevels[] = {Consistency::one, Consistency::one,   Consistency::two,
                                     Consistency::two, Consistency::three, Consistency::three};
  return owners < std::size(kLevels) ? kLevels[owners] : Consistency::quorum;
}

PageCommand pages_of(const TableId& table, Token first, Token last) {
  if (PLANTED(last_token_not_brought)) --last.raw;
  return {table, range_of_tokens(first, last), kRowsAtOnce, false, Traffic::bulk};
}

Task<void> teach(Replicas& replicas, const RingNode& node, const ReplicatedRequest& lesson, Instant deadline,
                 Status& first_problem) {
  const auto learned = co_await replicas.ask(node, lesson, deadline);
  if (!learned && first_problem) first_problem = fail(learned.error());
}

bool is_any_down(const Replicas& replicas, const Ring& ring, std::span<const NodeIndex> nodes) {
  return std::ranges::any_of(nodes, [&](NodeIndex node) {
    return ring.node(node).state != RingNode::State::dead && replicas.health().is_down(ring.node(node).id);
  });
}

// The receiver's own page, if a majority of the owners have the same. A cleanup that is running may still drop its rows.
Task<std::optional<ReplicaPage>> page_if_current(Replicas& replicas, const Ring& ring, ReplicaNodes nodes,
                                                 PageCommand command) {
  const TableRef table = replicas.table(command.table);
  if (!table || replicas.member().cleanups_running > 0) co_return std::nullopt;
  const Instant deadline = replicas.now() + kPatience;
  auto own = co_await replicas.read(ring.node(nodes.joining.front()), command, deadline);
  if (!own) co_return std::nullopt;
  auto& page = std::get<ReplicaPage>(*own);
  const uint64_t hash = digest_of(page, *table, replicas.context().wall_seconds(), false);
  command.digest = true;
  std::vector<NodeIndex> owners = replicas.in_order(ring, nodes.owners);
  owners.resize(owners.size() / 2 + 1);
  for (const NodeIndex owner : owners) {
    const auto theirs = co_await replicas.read(ring.node(owner), command, deadline);
    if (!theirs || std::get<PageDigest>(*theirs).hash != hash) co_return std::nullopt;
  }
  co_return std::move(page);
}

}  // namespace

void RangeTransfer::restart_marks(RingVersion ring) {
  for (const auto& [key, mark] : marks_.of_tables) {
    TransferMark& furthest = earlier_[key];
    furthest = {std::max(furthest.next, mark.next), furthest.done || mark.done};
  }
  marks_ = {ring};
  has_lost_ = false;
}

Task<Status> RangeTransfer::bring_all(Replicas& replicas, LocalStore& local, RingRef ring, SchemaRef schema) {
  if (local_ == nullptr) {
    CO_TRY(const auto stored, co_await local.setting(kMarksSetting));
    marks_ = decode_transfer_marks(stored.value_or(Bytes()));
    local_ = &local;
  }
  if (marks_.ring != ring->version()) restart_marks(ring->version());
  store_at_ = replicas.now() + kStoreEvery;
  forget_progress();
  for (const auto& [name, keyspace] : schema->keyspaces) wanted_ += keyspace->tables.size();
  for (const auto& [name, keyspace] : schema->keyspaces) {
    const auto placement = std::make_shared<const Placement>(ring, keyspace->replication);
    for (const auto& [table_name, table] : keyspace->tables) {
      // Rows that pass no log may have gone with a restart: their mark counts for this run alone.
      const auto run = static_cast<uint64_t>(table->durable_writes ? 0 : replicas.member().info.started.raw);
      const uint64_t key = transfer_key(keyspace->replication, table->id) ^ run;
      TransferMark& mark = marks_.of_tables[key];
      if (!mark.done && !is_waiting(*table) && !is_change_log(table->id)) {
        const bool had_lost = has_lost_;
        const Status brought = co_await bring_table(replicas, placement, table->id, mark, earlier_[key]);
        if (is_telemetry_table(*table)) has_lost_ = had_lost;
        if (!brought) co_return brought;
        mark.done = true;
      }
      ++brought_;
      of_next_ = 0;
    }
    if (std::ranges::all_of(keyspace->tables, [](const auto& table) { return is_telemetry_table(*table.second); }))
      continue;
    TransferMark& agreements = marks_.of_tables[transfer_key(keyspace->replication, paxos_table()->id)];
    if (PLANTED(agreements_not_brought) || agreements.done) continue;
    CO_TRY_STATUS(co_await bring_agreements(replicas, placement, schema));
    agreements.done = true;
  }
  co_return Status{};
}

// What this node has fetched is on its medium first. Where storing fails, a restart repeats more.
Task<void> RangeTransfer::store_marks(Replicas& replicas) {
  store_at_ = replicas.now() + kStoreEvery;
  CommitLog* const unsynced = replicas.member().paxos.unsynced;
  if (unsynced != nullptr && !co_await unsynced->sync()) co_return;
  (void)co_await local_->set_setting(kMarksSetting, encode_transfer_marks(marks_));
}

Task<Status> RangeTransfer::bring_table(Replicas& replicas, PlacementRef placement, TableId table, TransferMark& mark,
                                        TransferMark earlier) {
  const Ring& ring = placement->ring();
  const TableRef definition = replicas.table(table);
  const bool is_telemetry = definition && is_telemetry_table(*definition);
  Token first = mark.next;
  for (const Placement::Range& tokens : placement->ranges()) {
    if (tokens.last < first) continue;
    PageCommand command = pages_of(table, first, tokens.last);
    const bool was_fetched = earlier.done || first < earlier.next;
    of_next_ = (static_cast<double>(first.raw) + 0x1p63) / 0x1p64;
    if (tokens.last.raw != INT64_MAX) first = Token{tokens.last.raw + 1};
    ReplicaNodes nodes = placement->replicas_of(tokens);
    if (const auto leaving = placement->leaves_without_heir(); leaving && definition && !is_data_set(table)) {
      // The others lack only what they have missed. A read at ALL writes just that to them, unless the table forbids it.
      std::vector<NodeIndex> others;
      std::ranges::remove_copy(nodes.owners, std::back_inserter(others), *leaving);
      const Range range = definition->options.read_repair == "NONE"
                              ? Range{placement, {{&*leaving, 1}, others}, Consistency::one}
                              : Range{placement, nodes, Consistency::all};
      CO_TRY_STATUS(co_await bring_range(replicas, range, std::move(command), &mark));
      mark.next = first;
      continue;
    }
    if (nodes.joining.empty()) continue;
    const std::vector<NodeIndex> remaining = remaining_owners(replicas, ring, nodes.owners);
    nodes.owners = remaining;
    if (is_telemetry && (is_any_down(replicas, ring, nodes.owners) || is_any_down(replicas, ring, nodes.joining)))
      continue;
    const auto lives = [&](NodeIndex node) { return !is_dead(*placement, node); };
    const auto owners = static_cast<size_t>(std::ranges::count_if(nodes.owners, lives));
    if (owners == 0) {
      has_lost_ |=
          !nodes.owners.empty() || placement->ring().node(nodes.joining.front()).state == RingNode::State::replacing;
      continue;
    }
    const bool arrives = ring.node(nodes.joining.front()).state != RingNode::State::normal;
    const bool is_for_self = nodes.joining.size() == 1 && replicas.is_self(ring.node(nodes.joining.front()));
    const Range range{placement, nodes, majority_of(owners), was_fetched && is_for_self && arrives};
    CO_TRY_STATUS(co_await bring_range(replicas, range, std::move(command), &mark));
    mark.next = first;
  }
  co_return Status{};
}

Task<Status> RangeTransfer::give_away(Replicas& replicas, TableId table,
                                      const std::map<std::string, std::string>* former) {
  const PlacementRef placement = replicas.placement_of(table);
  if (!placement) co_return Status{};
  const PlacementRef before = former ? std::make_shared<const Placement>(replicas.ring(), *former) : nullptr;
  const auto is_self = [&](NodeIndex node) { return replicas.is_self(placement->ring().node(node)); };
  std::vector<NodeIndex> self;
  for (uint16_t node = 0; node < placement->ring().nodes().size(); ++node)
    if (is_self(NodeIndex{node})) self.push_back(NodeIndex{node});
  Token first{INT64_MIN};
  for (const Placement::Range& tokens : placement->ranges()) {
    PageCommand command = pages_of(table, first, tokens.last);
    if (tokens.last.raw != INT64_MAX) first = Token{tokens.last.raw + 1};
    const ReplicaNodes nodes = placement->replicas_of(tokens);
    if (std::ranges::any_of(nodes.owners, is_self)) continue;
    if (before && std::ranges::none_of(before->replicas_of(tokens.last).owners, is_self)) continue;
    std::vector<NodeIndex> receivers(nodes.owners.begin(), nodes.owners.end());
    // A node that is taking the range over may have streamed it already.
    if (before) std::ranges::remove_copy_if(nodes.joining, std::back_inserter(receivers), is_self);
    const Range range{placement, {.owners = self, .joining = receivers}, Consistency::one};
    CO_TRY_STATUS(co_await bring_range(replicas, range, std::move(command)));
  }
  co_return Status{};
}

Task<Status> RangeTransfer::give_to_all_owners(Replicas& replicas, TableId table) {
  const PlacementRef placement = replicas.placement_of(table);
  if (!placement) co_return Status{};
  const auto self = placement->ring().find(replicas.member().info.host_id);
  if (!self) co_return fail(Errc::stale_ring, "this node is not in the ring");
  Token first{INT64_MIN};
  for (const Placement::Range& tokens : placement->ranges()) {
    PageCommand command = pages_of(table, first, tokens.last);
    if (tokens.last.raw != INT64_MAX) first = Token{tokens.last.raw + 1};
    std::vector<NodeIndex> others;
    for (const NodeIndex owner : placement->replicas_of(tokens).owners)
      if (owner != *self) others.push_back(owner);
    const Range range{placement, {.owners = {&*self, 1}, .joining = others}, Consistency::one};
    if (!others.empty()) CO_TRY_STATUS(co_await bring_range(replicas, range, std::move(command)));
  }
  co_return Status{};
}

// Each of them says something else: one of a majority has accepted whatever was decided.
Task<Status> RangeTransfer::bring_agreements(Replicas& replicas, PlacementRef placement, SchemaRef schema) {
  Token first{INT64_MIN};
  for (const Placement::Range& tokens : placement->ranges()) {
    const PageCommand command = pages_of(paxos_table()->id, first, tokens.last);
    if (tokens.last.raw != INT64_MAX) first = Token{tokens.last.raw + 1};
    const ReplicaNodes nodes = placement->replicas_of(tokens);
    if (nodes.joining.empty()) continue;
    std::vector<NodeIndex> owners =
        replicas.in_order(placement->ring(), remaining_owners(replicas, placement->ring(), nodes.owners));
    std::erase_if(owners, [&](NodeIndex node) { return is_dead(*placement, node); });
    size_t missing = owners.empty() ? 0 : owners.size() / 2 + 1;
    Status problem;
    for (const NodeIndex from : owners) {
      if (missing == 0) break;
      const Status taught = co_await teach_from(replicas, *placement, from, nodes.joining, *schema, command);
      if (taught) --missing;
      if (!taught && problem) problem = taught;
    }
    if (missing > 0) co_return problem;
  }
  co_return Status{};
}

Task<Status> RangeTransfer::send_paxos_state(Replicas& replicas, RingRef ring, NodeIndex to, Token first, Token last) {
  const SchemaRef schema = replicas.context().shard().schema;
  const NodeIndex self = *ring->find(replicas.member().info.host_id);
  std::set<std::map<std::string, std::string>> sent;
  for (const auto& [name, keyspace] : schema->keyspaces) {
    const Placement placement(ring, keyspace->replication);
    if (placement.ranges().front().owners < 2 || !sent.insert(keyspace->replication).second) continue;
    PageCommand all = pages_of(paxos_table()->id, first, last);
    CO_TRY_STATUS(co_await teach_from(replicas, placement, self, {&to, 1}, *schema, std::move(all)));
  }
  co_return Status{};
}

Task<Status> RangeTransfer::fetch_paxos_state(Replicas& replicas, const Placement& placement, NodeIndex from,
                                              PageCommand command) {
  const SchemaRef schema = replicas.context().shard().schema;
  const NodeIndex self = *placement.ring().find(replicas.member().info.host_id);
  co_return co_await teach_from(replicas, placement, from, {&self, 1}, *schema, std::move(command));
}

Task<Status> RangeTransfer::teach_from(Replicas& replicas, const Placement& placement, NodeIndex from,
                                       std::span<const NodeIndex> pupils, const Schema& schema, PageCommand command) {
  const auto concerns = [&](const paxos::Request& lesson) {
    const TableRef table = schema.table(lesson.proposal.update.table);
    return table && schema.keyspace(table->keyspace)->replication == placement.replication();
  };
  PagePermit permit(replicas.load(), kOrdinaryPageBytesMax);
  while (true) {
    if (stopping_) co_return fail(Errc::cancelled, "the node is shutting down");
    CO_TRY_STATUS(co_await permit.acquire(command, replicas.now() + kPatience));
    const Instant deadline = replicas.now() + kPatience;
    auto answer = co_await replicas.read(placement.ring().node(from), command, deadline);
    if (!answer && permit.is_too_small(answer.error())) continue;
    if (!answer) co_return fail(std::move(answer).error());
    const auto& page = std::get<ReplicaPage>(*answer);
    permit.record(command, page.fragments.bytes());
    CO_TRY(std::vector<paxos::Request> lessons,
           lessons_of(page.fragments, replicas.member().paxos.now(replicas.context().env.clock)));
    std::vector<ReplicatedRequest> prepared;
    for (paxos::Request& lesson : lessons)
      if (concerns(lesson)) prepared.push_back(replicas.prepare(std::move(lesson), placement.ring()));
    Status problem;
    TaskGroup under_way;
    for (const ReplicatedRequest& lesson : prepared)
      for (const NodeIndex pupil : pupils)
        under_way.spawn(teach(replicas, placement.ring().node(pupil), lesson, deadline, problem));
    co_await under_way.join();
    CO_TRY_STATUS(std::move(problem));
    if (!page.end || !resume_after(command.range, *page.end)) co_return Status{};
  }
}

// A stop, or a newer ring, ends the pause.
Task<void> RangeTransfer::keep_rate(Replicas& replicas, const Placement& placement, Instant began, uint64_t bytes) {
  constexpr Duration kBetweenLooks = millis(100);
  const uint64_t bytes_per_second = replicas.member().info.transfer_bytes_per_second;
  if (bytes_per_second == 0) co_return;
  const Instant end = began + micros(static_cast<int64_t>(bytes * 1'000'000 / bytes_per_second));
  while (!stopping_ && replicas.view().is_current(placement) && replicas.now() < end)
    co_await Executor::current()->sleep_until(std::min(end, replicas.now() + kBetweenLooks));
}

Task<Status> RangeTransfer::bring_range(Replicas& replicas, const Range& range, PageCommand command,
                                        TransferMark* mark) {
  PagePermit permit(replicas.load(), kOrdinaryPageBytesMax);
  if (range.compares_first) command.rows_max = kRowsCompared;
  while (true) {
    if (mark != nullptr && (stopping_ || replicas.now() >= store_at_)) co_await store_marks(replicas);
    if (stopping_) co_return fail(Errc::cancelled, "the node is shutting down");
    CO_TRY_STATUS(co_await permit.acquire(command, replicas.now() + kPatience));
    if (range.compares_first)
      if (const auto kept = co_await page_if_current(replicas, range.placement->ring(), range.nodes, command)) {
        if (!kept->end || !resume_after(command.range, *kept->end)) co_return Status{};
        continue;
      }
    const Instant began = replicas.now();
    const RequestContext context = replicas.context().request_until(began + kPatience);
    auto read = co_await read_quorum_page(replicas, range.placement, range.nodes, range.level, command, context);
    if (!read && permit.is_too_small(read.error())) continue;
    CO_TRY(ReplicaPage page, std::move(read));
    if (!replicas.view().is_current(*range.placement)) co_return fail(Errc::stale_ring, "the ring has changed");
    CopyWrites writes(replicas, replicas.now() + kPatience, Traffic::bulk);
    for (const NodeIndex node : range.nodes.joining)
      co_await writes.send(range.placement->ring().node(node), writes_of(page.fragments, command.table));
    CO_TRY_STATUS(co_await writes.finish());
    if (mark != nullptr && page.end) mark->next = token_of_prefix(page.end->prefix);
    const size_t bytes = std::exchange(page.fragments, {}).bytes();
    permit.record(command, bytes);
    permit.release();
    co_await keep_rate(replicas, *range.placement, began, bytes * range.nodes.joining.size());
    if (!page.end || !resume_after(command.range, *page.end)) co_return Status{};
  }
}

}  // namespace ringlet
