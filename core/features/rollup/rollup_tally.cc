// The tally's bytes, and the test for lost items.
#include "core/features/rollup/rollup_tally.h"

#include <algorithm>
#include <utility>

namespace ringlet {
namespace {

constexpr uint8_t kFirstTallyVersion = 1, kTallyVersion = 2;
constexpr size_t kConclusiveChangesMax = 40;  // of 64 bits, so that a lost item goes unnoticed once in 2^24 times
constexpr int64_t kExpiryJitterSeconds = 2;   // a TTL is read a moment after the time
constexpr uint64_t Counted::* kFields[] = {&Counted::count,  &Counted::weight, &Counted::digest, &Counted::witness,
                                           &Counted::newest, &Counted::span,   &Counted::expires};

bool has_limits(const Counted& entry) { return entry.span != 0 || entry.expires != 0; }

void encode_entry(const Counted& entry, const Counted& base, ByteWriter& out) {
  unsigned mask = 0;
  for (size_t i = 0; i < std::size(kFields); ++i) mask |= entry.*kFields[i] != base.*kFields[i] ? 1u << i : 0;
  out.u8(static_cast<uint8_t>(mask));
  for (const auto field : kFields)
    if (entry.*field != base.*field) out.unsigned_vint(entry.*field);
}

Counted decode_entry(Counted entry, ByteReader& in) {
  const unsigned mask = in.u8();
  for (size_t i = 0; i < std::size(kFields); ++i)
    if ((mask >> i & 1) != 0) entry.*kFields[i] = in.unsigned_vint();
  return entry;
}

// Gaussian elimination: 0 if the hash is the XOR of some of the basis.
uint64_t reduced(uint64_t hash, const std::vector<uint64_t>& basis) {
  for (const uint64_t base : basis) hash = std::min(hash, hash ^ base);
  return hash;
}

void extend_basis(std::vector<uint64_t>& basis, uint64_t hash) {
  if (const uint64_t rest = reduced(hash, basis); rest != 0) basis.push_back(rest);
}

}  // namespace

const Counted& Tally::of(const std::string& column) const {
  const auto found = columns.find(column);
  return found == columns.end() ? rows : found->second;
}

Bytes encode_tally(const Tally& tally) {
  Bytes bytes;
  ByteWriter out(bytes);
  const auto column_has_limits = [](const auto& column) { return has_limits(column.second); };
  const bool needs_version_2 = has_limits(tally.rows) || std::ranges::any_of(tally.columns, column_has_limits);
  out.u8(needs_version_2 ? kTallyVersion : kFirstTallyVersion);
  encode_entry(tally.rows, {}, out);
  const auto differs = [&tally](const auto& column) { return column.second != tally.rows; };
  out.unsigned_vint(static_cast<uint64_t>(std::ranges::count_if(tally.columns, differs)));
  for (const auto& column : tally.columns) {
    if (!differs(column)) continue;
    out.sized_bytes(column.first);
    encode_entry(column.second, tally.rows, out);
  }
  return bytes;
}

Result<Tally> decode_tally(BytesView bytes) {
  ByteReader in(bytes);
  if (const uint8_t version = in.u8(); version < kFirstTallyVersion || version > kTallyVersion)
    return fail(Errc::corrupt, "a roll-up's tally has version " + std::to_string(version) + ", not 1 or 2");
  Tally tally{.rows = decode_entry({}, in), .columns = {}};
  for (uint64_t left = in.unsigned_vint(); left > 0 && !in.bad(); --left) {
    const std::string name(in.sized_bytes());
    tally.columns[name] = decode_entry(tally.rows, in);
  }
  if (in.bad() || !in.done()) return fail(Errc::corrupt, "a roll-up's tally is corrupt");
  return tally;
}

void Recount::add(const Item& item) {
  const uint64_t short_hash = item.key_hash & UINT32_MAX;
  if (const std::pair rank(item.ttl, item.written.value_or(INT64_MAX)); now_.count == 0 || rank < witness_rank_) {
    witness_rank_ = rank;
    now_.witness = short_hash;
  }
  if (item.written && (now_.newest == 0 || *item.written > static_cast<int64_t>(now_.newest)))
    now_.newest = static_cast<uint64_t>(*item.written);
  ++now_.count;
  now_.weight += item.weight;
  now_.digest ^= item.key_hash;
  if (time_) note_limits(item);

  has_witness_ |= short_hash == before_.witness;
  if (item.written && *item.written <= static_cast<int64_t>(before_.newest)) {
    ++unchanged_;
    unchanged_digest_ ^= item.key_hash;
    return;
  }
  has_newer_ |= item.written.has_value();
  extend_basis(changed_, item.key_hash);
}

void Recount::note_limits(const Item& item) {
  if (item.written) {
    oldest_ = std::min(oldest_, *item.written);
    now_.span = now_.newest - static_cast<uint64_t>(oldest_) + 1;
  }
  if (item.ttl == INT32_MAX) return;
  auto expires = static_cast<uint64_t>(std::max<int64_t>(1, time_->raw + item.ttl));
  // The earlier figure stays, so that an unchanged window is not written again.
  if (before_.expires != 0 &&
      std::max(expires, before_.expires) - std::min(expires, before_.expires) <= kExpiryJitterSeconds)
    expires = before_.expires;
  now_.expires = now_.expires == 0 ? expires : std::min(now_.expires, expires);
}

bool Recount::may_have_been_removed(Timestamp horizon) const {
  const bool has_expired =
      before_.expires != 0 && time_ && std::cmp_less_equal(before_.expires, time_->raw + kExpiryJitterSeconds);
  return has_expired || (before_.span != 0 && before_.oldest() < horizon.raw);
}

bool Recount::has_lost(Timestamp horizon) const {
  if (before_.count == 0) return false;
  if (now_.count < before_.count || !has_witness_) return true;
  if (now_.count == before_.count) return now_.digest != before_.digest;
  if (unchanged_ >= before_.count) return false;
  // The earlier items that are not unchanged must be among the changed ones. If all were written again, as in a copy of a
  // series, those that look unchanged were never counted.
  if (reduced(before_.digest ^ unchanged_digest_, changed_) != 0 && reduced(before_.digest, changed_) != 0) return true;
  return changed_.size() > kConclusiveChangesMax && may_have_been_removed(horizon);
}

bool Recount::has_lost_more_than(const DeletedItems& deleted, Timestamp horizon) const {
  if (!has_lost(horizon)) return false;
  if (deleted.count == 0 || now_.count + deleted.count < before_.count) return true;
  std::vector<uint64_t> basis = changed_;
  uint64_t digest = now_.digest;
  bool knows_witness = has_witness_;
  for (const uint64_t hash : deleted.key_hashes) {
    extend_basis(basis, hash);
    digest ^= hash;
    knows_witness |= (hash & UINT32_MAX) == before_.witness;
  }
  if (digest == before_.digest) return false;
  // The earlier items that are not unchanged must be among the changed and the deleted ones.
  const bool is_explained = knows_witness && reduced(before_.digest ^ unchanged_digest_, basis) == 0;
  if (is_explained && basis.size() <= kConclusiveChangesMax) return false;
  if (may_have_been_removed(horizon)) return true;
  // The hashes prove nothing if keys are unknown or late items have old timestamps, so the counts decide.
  if (deleted.has_unknown_keys) return !knows_witness && unchanged_ + deleted.count < before_.count;
  return !is_explained && (!knows_witness || unchanged_ < before_.count);
}

}  // namespace ringlet
