// The position in the log is one figure, and the term and the index are two more.
#include "core/replication/progress.h"

#include <algorithm>
#include <tuple>

#include "core/base/fields.h"

namespace ringlet {
namespace {

constexpr uint8_t kStoredProgressVersion = 1;

bool has_longer_log(const Progress& one, const Progress& other) {
  return std::tie(one.log_segment, one.log_offset) > std::tie(other.log_segment, other.log_offset);
}

}  // namespace

bool Progress::is_beyond(const Progress& other) const {
  return has_longer_log(*this, other) || term > other.term || applied > other.applied;
}

void Progress::raise_to(const Progress& other) {
  if (has_longer_log(other, *this)) std::tie(log_segment, log_offset) = std::tie(other.log_segment, other.log_offset);
  term = std::max(term, other.term);
  applied = std::max(applied, other.applied);
  MUST(!other.is_beyond(*this));
}

static void sighting_fields(Fields& f, Timestamp& generation, Progress& progress) {
  constexpr int64_t kGenerationMax = INT64_MAX / 2;  // so that a later one fits
  f(generation, progress.log_segment, progress.log_offset, progress.term, progress.applied);
  if (f.is_reading()) generation.raw = std::clamp<int64_t>(generation.raw, 0, kGenerationMax);
}

void fields_of(Fields& f, Sighting& sighting) { sighting_fields(f, sighting.generation, sighting.progress); }

static void stored_progress_fields(Fields& f, StoredProgress& stored) {
  f.version(kStoredProgressVersion);
  f(stored.lacking);
  f.list(stored.ends, [&f](auto& end) { sighting_fields(f, end.first, end.second); });
  f.until_end(stored.of_peers);
}

Bytes encode_stored_progress(const StoredProgress& stored) { return encode_record(stored, stored_progress_fields); }

Result<StoredProgress> decode_stored_progress(BytesView bytes) {
  return decode_record<StoredProgress>(bytes, stored_progress_fields, "metadata.db: the record of the nodes' progress");
}

}  // namespace ringlet
