// The position in the log is one figure, and the term and the index are two more.
#include "core/replication/progress.h"

#include <algorithm>
#include <tuple>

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

void encode_sighting(const Sighting& sighting, ByteWriter& out) {
  const Progress& progress = sighting.progress;
  out.signed_vint(sighting.generation.raw);
  for (const uint64_t field : {progress.log_segment, progress.log_offset, progress.term, progress.applied})
    out.unsigned_vint(field);
}

Sighting decode_sighting(ByteReader& in) {
  constexpr int64_t kGenerationMax = INT64_MAX / 2;  // so that a later one fits
  Sighting sighting{.generation = Timestamp{std::clamp<int64_t>(in.signed_vint(), 0, kGenerationMax)}};
  Progress& progress = sighting.progress;
  for (uint64_t* field : {&progress.log_segment, &progress.log_offset, &progress.term, &progress.applied})
    *field = in.unsigned_vint();
  return sighting;
}

Bytes encode_stored_progress(const StoredProgress& stored) {
  Bytes bytes;
  ByteWriter out(bytes);
  out.u8(kStoredProgressVersion);
  out.signed_vint(stored.lacking.raw);
  out.unsigned_vint(stored.ends.size());
  for (const auto& [generation, end] : stored.ends) encode_sighting({generation, end}, out);
  for (const auto& [peer, sighting] : stored.of_peers) {
    out.bytes(peer.bytes());
    encode_sighting(sighting, out);
  }
  return bytes;
}

Result<StoredProgress> decode_stored_progress(BytesView bytes) {
  ByteReader in(bytes);
  const bool is_known = in.u8() == kStoredProgressVersion;
  StoredProgress stored;
  stored.lacking = Timestamp{in.signed_vint()};
  for (uint64_t left = in.unsigned_vint(); left > 0 && !in.bad(); --left) {
    const Sighting end = decode_sighting(in);
    stored.ends[end.generation] = end.progress;
  }
  while (!in.bad() && !in.done())
    if (const BytesView peer = in.bytes(sizeof(NodeId)); !in.bad())
      stored.of_peers[uuid_from_bytes(peer)] = decode_sighting(in);
  if (!is_known || in.bad()) return fail(Errc::corrupt, "metadata.db: the record of the nodes' progress is corrupt");
  return stored;
}

}  // namespace ringlet
