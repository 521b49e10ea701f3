// The part of Formation that notices two rings under one member list. A ring whose listed members all respond sends nothing.
#include <algorithm>

#include "core/catalog/member_names.h"
#include "core/membership/formation.h"
#include "core/membership/member_poll.h"
#include "core/membership/peers.h"
#include "core/membership/ring_keeper.h"
#include "core/membership/table_groups.h"

namespace ringlet {
namespace {

constexpr const char* kListedSinceSetting = "listed-since";  // i64, big-endian: microseconds of the wall clock
constexpr Duration kStrangerPollPause = seconds(3);

std::string listed_name(const CatalogEntries& entries, const RingNode& node) {
  return peer_address(member_name(entries, node.id), node.peer_port);
}

}  // namespace

// A clock from before the build has never been set, so a later start stores the time instead.
Task<void> Formation::load_listed_since() {
  listed_since_ = parts_.env.clock.wall();
  const auto stored = co_await parts_.local.setting(kListedSinceSetting);
  if (!stored) co_return;
  if (*stored && (*stored)->size() == sizeof listed_since_.raw) {
    listed_since_ = Timestamp{load_big<int64_t>((*stored)->data())};
  } else if (listed_since_ >= parts_.info.built) {
    Bytes bytes;
    ByteWriter(bytes).big(listed_since_.raw);
    std::ignore = co_await parts_.local.set_setting(kListedSinceSetting, bytes);  // or at the next start
  }
}

Task<RingSummary> Formation::own_summary() {
  RingSummary summary{.members = {parts_.info.host_id}};
  if (const Replicas* const replicas = parts_.coordinators.front()->replicas())
    for (const RingNode& node : replicas->ring()->nodes()) summary.members.insert(node.id);
  if (listed_since_ != Timestamp{} && listed_since_ >= parts_.info.built)
    summary.age_seconds = std::max<int64_t>(0, parts_.env.clock.wall().raw - listed_since_.raw) / 1'000'000;
  std::set<TableId> tables;
  for (const SchemaRef schema = parts_.catalog.schema(); const auto& [name, keyspace] : schema->keyspaces)
    for (const auto& [table_name, table] : keyspace->tables)
      if (is_user_table(*table)) tables.insert(table->id);
  summary.tables = tables.size();
  auto add_sizes = [&](Shard& shard) -> Task<Status> {
    for (const auto& [id, counts] : shard.engine.table_counts())
      if (tables.contains(id)) summary.bytes += counts.sstable_bytes + counts.memtable_bytes;
    co_return Status{};
  };
  std::ignore = co_await parts_.shards.run_on_all(add_sizes);  // the next poll counts again
  co_return summary;
}

// The listed names, except those of members that respond.
std::vector<std::string> Formation::names_in_doubt(const Ring& ring) const {
  const CatalogEntriesRef entries = parts_.catalog.entries();
  std::vector<std::string> names = missing_members(ring, *entries, parts_.members.names);
  const Replicas* const replicas = parts_.coordinators.front()->replicas();
  for (const RingNode& node : ring.nodes()) {
    const std::string name = listed_name(*entries, node);
    if (replicas != nullptr && replicas->health().is_silent(node.id) &&
        std::ranges::count(parts_.members.names, name) > std::ranges::count(names, name))
      names.push_back(name);
  }
  return names;
}

size_t Formation::responding_members() const {
  const Replicas* const replicas = parts_.coordinators.front()->replicas();
  if (replicas == nullptr) return 1;
  const auto responds = [replicas](const RingNode& node) { return !replicas->health().is_silent(node.id); };
  return static_cast<size_t>(std::ranges::count_if(replicas->ring()->nodes(), responds));
}

Task<void> Formation::find_rivals() {
  const RingRef ring = co_await parts_.catalog.ring();
  MemberPoll members = co_await poll(*net_, ring ? names_in_doubt(*ring) : parts_.members.names);
  const MemberReport own = co_await own_report();
  std::erase_if(members, [&](const PolledMember& member) {
    return !member.report || member.name == own.name || (ring && ring->find(member.report->node));
  });
  const MemberPoller poller{parts_.env, *net_, parts_.members.secret, is_stopped_};
  co_await poller.add_summaries(members);
  MemberSplit split;
  if (!members.empty()) {
    const RingSummary summary = co_await own_summary();
    split = find_split(own, summary, responding_members(), members);
    rival_watch_.run_by(parts_.env.clock.now() + kStrangerPollPause);
  }
  empty_members_.clear();
  for (const PolledMember& member : members)
    if (member.report && member.report->state < MemberReport::State::forming) empty_members_.push_back(member.name);
  Peers* const peers = membership_.peers();
  split.is_outnumbered &= peers != nullptr;
  if (peers != nullptr) peers->fence().set_outnumbered(split.is_outnumbered);
  split_ = std::move(split);
}

Task<void> Formation::find_rivals_unless_in_majority() {
  const Replicas* const replicas = parts_.coordinators.front()->replicas();
  if (net_ != nullptr && replicas != nullptr && 2 * responding_members() <= replicas->ring()->nodes().size())
    co_await find_rivals();
}

bool Formation::is_rival(const RingNode& member) const {
  return std::ranges::count(split_.rivals, listed_name(*parts_.catalog.entries(), member)) > 0;
}

bool Formation::is_empty(const RingNode& member) const {
  return std::ranges::count(empty_members_, listed_name(*parts_.catalog.entries(), member)) > 0;
}

}  // namespace ringlet
