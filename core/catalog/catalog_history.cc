// Every applied entry has a position, so a lookup needs the exact index.
#include "core/catalog/catalog_history.h"

#include <algorithm>

#include "core/base/checksum.h"
#include "core/base/fields.h"
#include "core/catalog/applied_commands.h"

namespace ringlet {
namespace {

constexpr uint8_t kCatalogHistoryVersion = 1;

raft::LogIndex index_of(const CatalogPosition& position) { return position.applied.index; }

}  // namespace

void fields_of(Fields& f, CatalogPosition& position) {
  f(position.applied.index, position.applied.term, position.version);
  f.big_endian(position.command);
}

void CatalogHistory::append(const CatalogPosition& position) {
  MUST(positions_.empty() || index_of(positions_.back()) < index_of(position));
  positions_.push_back(position);
  if (positions_.size() > kPositionsMax) positions_.erase(positions_.end() - kRecentPositions - 1);
}

void CatalogHistory::forget_before(raft::LogIndex index) {
  while (positions_.size() > kRecentPositions && index_of(positions_.front()) < index) positions_.pop_front();
}

void CatalogHistory::move_to(raft::Position applied, SchemaVersion version) {
  while (!positions_.empty() && index_of(positions_.back()) >= applied.index) {
    if (positions_.back().applied == applied && positions_.back().version == version) return;
    positions_.pop_back();
  }
  append({.applied = applied, .version = version});
}

void CatalogHistory::follow(const raft::Output& output, const AppliedCommands& applied) {
  auto outcome = applied.outcomes.begin();
  for (const raft::Entry& entry : output.apply) {
    CatalogPosition position = newest();
    position.applied = {entry.index, entry.term};
    if (std::holds_alternative<Bytes>(entry.content)) {
      MUST(outcome != applied.outcomes.end());
      if (const auto& [proposal, schema] = *outcome++; schema) {
        position.version = (*schema)->version;
        position.command = checksum32(proposal.bytes(), 0);
      }
    }
    append(position);
  }
  if (output.install && output.applied) move_to(output.applied->at, applied.state.schema->version);
}

const CatalogPosition& CatalogHistory::newest() const {
  MUST(!positions_.empty());
  return positions_.back();
}

// A node that has applied nothing has whatever version it was rebuilt with.
bool CatalogHistory::contradicts(const CatalogPosition& other) const {
  const auto own = std::ranges::lower_bound(positions_, index_of(other), {}, index_of);
  if (own == positions_.end() || index_of(*own) != index_of(other) || index_of(other).raw == 0) return false;
  return own->applied.term != other.applied.term || own->version != other.version ||
         (own->command != 0 && other.command != 0 && own->command != other.command);
}

void CatalogHistory::fields(Fields& f, CatalogHistory& history) {
  auto& positions = history.positions_;
  f.version(kCatalogHistoryVersion);
  f.until_end(positions);
  f.require(std::ranges::adjacent_find(positions, std::ranges::greater_equal{}, index_of) == positions.end());
  f.require(positions.size() <= kPositionsMax);
}

Bytes CatalogHistory::encode() const { return encode_record(*this, fields); }

Result<CatalogHistory> CatalogHistory::decode(BytesView bytes) {
  return decode_record<CatalogHistory>(bytes, fields, "metadata.db: the catalog's history");
}

}  // namespace ringlet
