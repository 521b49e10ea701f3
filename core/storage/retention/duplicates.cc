// Decides by the files' statistics alone.
#include "core/storage/retention/duplicates.h"

#include <algorithm>

namespace ringlet {
namespace {

constexpr double kSuspectOverlap = 1.0 / 8;

// `overlap`: the part of the shorter file's time that must lie within the other's.
bool may_share_rows(const SstableStatistics& one, const SstableStatistics& other, double overlap) {
  if (one.rows == 0 || other.rows == 0) return false;
  const auto span = [](Timestamp from, Timestamp to) {
    return static_cast<double>(to.raw) - static_cast<double>(from.raw);
  };
  const double common =
      span(std::max(one.min_timestamp, other.min_timestamp), std::min(one.max_timestamp, other.max_timestamp));
  const double shorter =
      std::min(span(one.min_timestamp, one.max_timestamp), span(other.min_timestamp, other.max_timestamp));
  return common >= shorter * overlap && one.first_prefix <= other.last_prefix &&
         other.first_prefix <= one.last_prefix && one.first_position <= other.last_position &&
         other.first_position <= one.last_position;
}

}  // namespace

std::vector<FileId> originals_of(const TableStore& store, const SstableReader& file) {
  const auto is_compared = [&store](FileId id) { return store.retention.files.at(id).is_compared; };
  std::vector<FileId> originals;
  if (is_compared(file.id()) || store.damaged.contains(file.id())) return originals;
  bool is_suspect = false;
  for (const auto& other : *store.files) {
    if (!may_share_rows(file.statistics(), other->statistics(), 0) || store.damaged.contains(other->id())) continue;
    if (other->id() >= file.id() && !is_compared(other->id())) continue;
    originals.push_back(other->id());
    is_suspect |= may_share_rows(file.statistics(), other->statistics(), kSuspectOverlap);
  }
  if (!is_suspect) originals.clear();
  return originals;
}

}  // namespace ringlet
