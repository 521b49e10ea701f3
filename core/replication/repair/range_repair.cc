// Digests first: where replicas agree, which is nearly everywhere, no row travels. Then page by page, from all of them. After a page that
// was equal, the next ones are compared by their digests, so that little of a wide partition travels.
#include "core/replication/repair/range_repair.h"

#include <algorithm>

#include "core/base/ring_limits.h"
#include "core/replication/page_digest.h"
#include "core/replication/page_merge.h"
#include "core/replication/repair/copy_writes.h"

namespace ringlet {
namespace {

constexpr uint32_t kRowsAtOnce = 4096;
constexpr int kOutdatedPagesMax = 16;  // in a row

Instant deadline_of_step(const Replicas& replicas) { return replicas.now() + seconds(kPeerSecondsMax); }

Task<void> ask_one(Replicas& replicas, const RingNode& node, const PageCommand& command, Instant deadline,
                   ReplicaAnswer& answer, Status& problem) {
  auto heard = co_await replicas.read(node, command, deadline);
  if (heard)
    answer = *std::move(heard);
  else if (problem)
    problem = fail(std::move(heard).error());
}

Task<Result<std::vector<ReplicaAnswer>>> ask_all(Replicas& replicas, const Placement& placement, ReplicaNodes nodes,
                                                 const PageCommand& command) {
  std::vector<ReplicaAnswer> answers(nodes.owners.size());
  Status problem;
  TaskGroup asked;
  for (size_t i = 0; i < answers.size(); ++i)
    asked.spawn(ask_one(replicas, placement.ring().node(nodes.owners[i]), command, deadline_of_step(replicas),
                        answers[i], problem));
  co_await asked.join();
  if (!problem) co_return fail(std::move(problem).error());
  co_return answers;
}

// One owner's page, this node's if possible, if all others have the same. After an error the caller reads all pages, and reports it then.
Task<std::optional<ReplicaPage>> page_if_equal(Replicas& replicas, const Placement& placement, ReplicaNodes nodes,
                                               PageCommand command) {
  const TableRef table = replicas.table(command.table);
  if (!table) co_return std::nullopt;
  const std::vector<NodeIndex> owners = replicas.in_order(placement.ring(), nodes.owners);
  auto first = co_await replicas.read(placement.ring().node(owners.front()), command, deadline_of_step(replicas));
  if (!first) co_return std::nullopt;
  auto& page = std::get<ReplicaPage>(*first);
  const uint64_t hash = digest_of(page, *table, replicas.context().wall_seconds(), false);
  command.digest = true;
  const auto others = co_await ask_all(replicas, placement, {.owners = std::span(owners).subspan(1)}, command);
  const auto is_equal = [hash](const ReplicaAnswer& other) { return std::get<PageDigest>(other).hash == hash; };
  if (!others || !std::ranges::all_of(*others, is_equal)) co_return std::nullopt;
  co_return std::move(page);
}

}  // namespace

Task<Result<RangeRepaired>> repair_range(Replicas& replicas, PlacementRef placement, ReplicaNodes nodes, TableId table,
                                         ReadRange range, const std::function<Status()>& may_go_on,
                                         const void* permit_owner) {
  RangeRepaired done;
  PageCommand command{table, std::move(range), 0, true, Traffic::bulk};
  const auto digests = co_await ask_all(replicas, *placement, nodes, command);
  // A timeout may mean that a replica holds more here than it can hash in one step: a wide partition, or far more than this node has.
  if (!digests && digests.error().code != Errc::timeout) co_return fail(digests.error());
  const auto hash = [](const ReplicaAnswer& answer) { return std::get<PageDigest>(answer).hash; };
  if (digests &&
      std::ranges::all_of(*digests, [&](const ReplicaAnswer& one) { return hash(one) == hash(digests->front()); }))
    co_return done;
  done.differed = digests.has_value();
  bool expects_equal = false;
  command.digest = false;
  command.rows_max = kRowsAtOnce;
  PagePermit permit(replicas.load(), kOrdinaryPageBytesMax);
  for (int outdated_pages = 0;;) {
    CO_TRY_STATUS(may_go_on());
    CO_TRY_STATUS(co_await permit.acquire(command, deadline_of_step(replicas), permit_owner));
    if (expects_equal) {
      if (const auto page = co_await page_if_equal(replicas, *placement, nodes, command)) {
        permit.record(command, page->fragments.bytes());
        if (!page->end || !resume_after(command.range, *page->end)) co_return done;
        continue;
      }
      expects_equal = false;
    }
    const Timestamp horizon = replicas.horizon_of(table);
    auto answers = co_await ask_all(replicas, *placement, nodes, command);
    if (!answers && permit.is_too_small(answers.error())) continue;
    if (!answers) co_return fail(std::move(answers).error());
    if (replicas.horizon_of(table) != horizon) {
      if (++outdated_pages > kOutdatedPagesMax)
        co_return fail(Errc::overloaded, "retention removes the table's rows faster than repair can compare them");
      continue;
    }
    outdated_pages = 0;
    std::vector<ReplicaPage> pages;
    for (ReplicaAnswer& answer : *answers) {
      pages.push_back(std::get<ReplicaPage>(std::move(answer)));
      done.bytes_read += pages.back().fragments.bytes();
    }
    MergedPage merged = merge_pages(std::move(pages), table, false);
    permit.record(command, std::exchange(merged.page.fragments, {}).bytes());
    expects_equal = std::ranges::all_of(merged.lacking, [](const auto& lacking) { return lacking.empty(); });
    done.differed |= !expects_equal;
    CopyWrites writes(replicas, deadline_of_step(replicas), Traffic::bulk);
    for (size_t i = 0; i < merged.lacking.size(); ++i) {
      done.writes += merged.lacking[i].size();
      co_await writes.send(placement->ring().node(nodes.owners[i]), std::move(merged.lacking[i]));
    }
    CO_TRY_STATUS(co_await writes.finish());
    if (!merged.page.end || !resume_after(command.range, *merged.page.end)) co_return done;
  }
}

}  // namespace ringlet
