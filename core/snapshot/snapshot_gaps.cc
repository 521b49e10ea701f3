// If the ring changed while the parts were taken, its oldest version counts: the replicas of that version still had their rows.
#include "core/snapshot/snapshot_gaps.h"

#include <algorithm>

#include "core/base/fields.h"
#include "core/base/numbers.h"
#include "core/replication/rules/coverage.h"

namespace ringlet {
namespace {

void origin_fields(Fields& f, SnapshotOrigin& origin) {
  Bytes ring;
  if (ByteWriter out(ring); origin.ring) origin.ring->encode(out);
  const uint8_t version = f.version(origin.with_gaps.empty() ? 1 : 2, 1, 2);
  f(origin.node, ring, origin.replications);
  if (version == 2) f(origin.with_gaps);
  if (!f.is_reading() || ring.empty()) return;
  origin.ring = Ring::decode(ring).value_or(nullptr);
  f.require(origin.ring != nullptr);
}

// The parts that were taken while these tables had a gap.
struct HealingParts {
  std::set<std::string> tables;
  std::set<NodeId> nodes;
};

// Undoes move_gaps_to_version_1().
void recover_moved_gaps(SnapshotOrigin& origin, const SnapshotSummary& part) {
  const auto moved = origin.replications.extract("");
  if (!moved || moved.mapped().empty() || !origin.ring) return;
  const auto& ids = moved.mapped().front();
  for (const RingNode& node : origin.ring->nodes())
    if (ids.contains(to_string(node.id))) origin.node = node.id;
  for (const SnapshotTable& table : part.tables)
    if (ids.contains(to_string(table.id))) origin.with_gaps.insert(table.id);
}

uint64_t ring_version_of(const SnapshotOrigin& origin) { return origin.ring ? origin.ring->version().raw : 0; }

// A node's own telemetry describes that node, so nobody misses the part of one that is gone.
bool needs_coverage(const SnapshotTable& table, const TableScope& scope) {
  if (scope.keyspace.empty())
    return table.keyspace != "telemetry" || (table.table != "latest" && table.table != "readings");
  return table.keyspace == scope.keyspace && (scope.table.empty() || table.table == scope.table);
}

std::string some_tables(const std::string& keyspace, const std::set<std::string>& tables) {
  return keyspace + "." + *tables.begin() +
         (tables.size() == 1 ? "" : " and " + counted(tables.size() - 1, "more table"));
}

}  // namespace

void move_gaps_to_version_1(SnapshotOrigin& origin) {
  if (origin.with_gaps.empty()) return;
  auto& ids = origin.replications[""].emplace_back();
  ids[to_string(std::exchange(origin.node, {}))] = "node";
  for (const TableId& table : std::exchange(origin.with_gaps, {})) ids[to_string(table)] = "gap";
}

Bytes encode_origin(const SnapshotOrigin& origin) { return encode_record(origin, origin_fields); }

Result<SnapshotOrigin> decode_origin(BytesView bytes) {
  return decode_record<SnapshotOrigin>(bytes, origin_fields, "the origin of a snapshot");
}

SnapshotGaps gaps_of(std::span<const SnapshotSummary> parts, const TableScope& scope, const RingRef& later) {
  std::vector<SnapshotOrigin> origins;
  std::set<NodeId> nodes;
  std::map<std::string, std::set<std::string>>
      wanted;                                   // by keyspace. A node whose part lacks a table had no rows of it
  std::map<std::string, HealingParts> healing;  // by keyspace
  for (const SnapshotSummary& part : parts) {
    if (!part.damage.empty()) continue;
    auto origin = decode_origin(part.origin);
    if (!origin)
      return {
          .doubts = {
              "this copy has the format of an earlier release, which records no token ranges: if it comes from a ring, "
              "check that no node's part is missing"}};
    recover_moved_gaps(*origin, part);
    for (const SnapshotTable& table : part.tables) {
      if (!needs_coverage(table, scope)) continue;
      wanted[table.keyspace].insert(table.table);
      if (!origin->with_gaps.contains(table.id)) continue;
      healing[table.keyspace].tables.insert(table.table);
      healing[table.keyspace].nodes.insert(origin->node);
    }
    nodes.insert(origin->node);
    origins.push_back(*std::move(origin));
  }
  if (origins.empty()) return {};
  const RingRef oldest = std::ranges::min_element(origins, {}, ring_version_of)->ring;
  const auto is_member = [&later](const SnapshotOrigin& origin) { return later && later->find(origin.node); };
  const RingRef continued = std::ranges::any_of(origins, is_member) ? later : nullptr;

  SnapshotGaps gaps;
  for (const auto& [keyspace, tables] : wanted) {
    Replications::mapped_type replications;
    for (SnapshotOrigin& origin : origins)
      for (const auto& replication : origin.replications[keyspace])
        if (std::ranges::count(replications, replication) == 0) replications.push_back(replication);
    const auto check = [&](const RingRef& ring, const std::string& which) {
      const Coverage coverage = ring ? coverage_of(ring, replications, nodes) : Coverage{};
      if (coverage.has_gap())
        gaps.missing.push_back(coverage.describe(which));
      else if (!coverage.is_complete())
        gaps.doubts.push_back("this copy may lack " + coverage.describe(which));
      return coverage.has_gap();
    };
    const std::string names = some_tables(keyspace, tables);
    if (!check(oldest, names)) check(continued, names + " since the snapshot");
    const HealingParts& corrupt = healing[keyspace];
    std::set<NodeId> sound;
    std::ranges::set_difference(nodes, corrupt.nodes, std::inserter(sound, sound.end()));
    if (!corrupt.nodes.empty() && (!oldest || !coverage_of(oldest, replications, sound).is_complete()))
      gaps.missing.push_back("the rows of " + some_tables(keyspace, corrupt.tables) +
                             " that a node had lost to corruption and not yet fetched from its peers");
  }
  return gaps;
}

// A corrupt part still tells which tables, ring and replications there were, but with a node ID of zeros it covers nothing.
bool is_covered_without(std::vector<SnapshotSummary> parts, const std::set<size_t>& corrupt, const TableScope& scope,
                        const RingRef& later) {
  std::set<TableId> wanted, intact;
  for (size_t i = 0; i < parts.size(); ++i) {
    if (!parts[i].damage.empty()) continue;
    auto origin = decode_origin(parts[i].origin);
    if (!origin || !origin->ring) return false;
    for (const SnapshotTable& table : parts[i].tables)
      if (needs_coverage(table, scope)) (corrupt.contains(i) ? wanted : intact).insert(table.id);
    if (!corrupt.contains(i)) continue;
    origin->replications.erase("");  // see move_gaps_to_version_1()
    parts[i].origin = encode_origin({{}, origin->ring, origin->replications});
  }
  if (intact.empty() || !std::ranges::includes(intact, wanted)) return false;
  const SnapshotGaps gaps = gaps_of(parts, scope, later);
  return gaps.missing.empty() && gaps.doubts.empty();
}

Status check_may_replace(const std::string& source, const RestoreRequest& request, const SnapshotGaps& gaps) {
  if (gaps.missing.empty() || !request.replace || request.accepts_loss) return {};
  return fail(Errc::invalid,
              source + " lacks " + gaps.summary() +
                  ". Nothing was restored: restore it without --replace to keep the current rows, or add "
                  "--accept-data-loss");
}

std::string SnapshotGaps::summary() const {
  MUST(!missing.empty());
  return missing.front() + (missing.size() == 1 ? "" : ", and rows of other tables");
}

}  // namespace ringlet
