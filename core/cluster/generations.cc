// A generation is the wall's time, above the one before, with dice in its microseconds: two copies that start in the same second differ.
#include "core/cluster/generations.h"

#include <algorithm>

#include "core/base/checksum.h"
#include "core/base/ring_limits.h"

namespace ringlet {
namespace {

constexpr const char* kSetting = "generations";
constexpr uint8_t kVersion = 1;
constexpr size_t kGenerationsMax = 16;  // a peer that knows none so recent says nothing
constexpr int64_t kGenerationSeconds = 3600, kSecondMicros = 1'000'000;
constexpr Duration kStoreAgainAfter = seconds(60);  // an error

}  // namespace

void encode_generation_list(const GenerationList& list, ByteWriter& out) {
  out.unsigned_vint(list.size());
  for (const Timestamp generation : list) out.signed_vint(generation.raw);
}

Result<GenerationList> decode_generation_list(ByteReader& in) {
  GenerationList list;
  const uint64_t count = in.unsigned_vint();
  while (list.size() < std::min<uint64_t>(count, kGenerationsMax)) list.push_back(Timestamp{in.signed_vint()});
  if (in.bad() || list.empty() || list.size() != count || list.front().raw <= 0 || !std::ranges::is_sorted(list))
    return fail(Errc::corrupt, "a node's generation list is malformed");
  return list;
}

Bytes encode_generations(const StoredGenerations& stored) {
  Bytes bytes;
  ByteWriter out(bytes);
  out.u8(kVersion);
  encode_generation_list(stored.own, out);
  for (const auto& [peer, generation] : stored.of_peers) {
    out.bytes(peer.bytes());
    out.signed_vint(generation.raw);
  }
  return bytes;
}

StoredGenerations decode_generations(BytesView bytes) {
  ByteReader in(bytes);
  if (in.u8() != kVersion) return {};
  auto own = decode_generation_list(in);
  if (!own) return {};
  StoredGenerations stored{*std::move(own), {}};
  while (!in.done()) {
    const BytesView peer = in.bytes(16);
    const Timestamp generation{in.signed_vint()};
    if (in.bad()) return {};
    stored.of_peers[uuid_from_bytes(peer)] = generation;
  }
  return stored;
}

bool lacks(const GenerationList& list, Timestamp known) {
  return !list.empty() && known > list.front() && !std::ranges::binary_search(list, known);
}

// A deletion is forgotten only after a repair that began kHintSecondsMax later, and that the node took part in before it ended.
bool may_hold_deleted_rows(const GenerationList& list, Timestamp known, Timestamp now, int64_t gc_grace_seconds) {
  const int64_t copied = to_seconds(*std::prev(std::ranges::lower_bound(list, known))).raw;
  const int64_t ended = to_seconds(known).raw + kGenerationSeconds;
  return ended - copied > kHintSecondsMax && std::max(to_seconds(now).raw, ended) - copied > gc_grace_seconds;
}

std::string too_old_copy(const std::string& address) {
  return "this data directory is an outdated copy and could resurrect deleted rows. Stop this node, run `ringlet "
         "invite --replace " +
         address + "` on another node, then start this one with an empty --data, --join and that token";
}

Task<Status> Generations::open(LocalStore& local) {
  dice_ = env_.rng.stream("generations");
  CO_TRY(const auto stored, co_await local.setting(kSetting));
  if (stored) now_ = decode_generations(*stored);
  co_await keep_up(local);
  co_return Status{};
}

// A node that fetches what it lacks keeps its new generation alone, which lies above all that peers know.
Task<void> Generations::keep_up(LocalStore& local) {
  const bool begins_anew = is_fetching_, begins = begins_anew || env_.clock.now() >= next_begins_;
  if (!begins && (is_stored_ || now_.own.empty())) co_return;
  if (begins_anew && !co_await local.set_setting("counter-epoch", {})) co_return;  // the next start draws another
  StoredGenerations next = now_;
  if (begins) {
    const int64_t last = std::max(next.own.empty() ? 0 : next.own.back().raw, begins_anew ? lacking_.raw : 0);
    if (begins_anew) next.own.clear();
    if (next.own.size() == kGenerationsMax) next.own.erase(next.own.begin());
    const auto chance = static_cast<int64_t>(dice_->below(kSecondMicros));
    next.own.push_back(Timestamp{std::max(last, env_.clock.wall().raw) + 1 + chance});
  }
  is_stored_ = true;
  const Status stored = co_await local.set_setting(kSetting, encode_generations(next));
  if (begins || !stored) next_begins_ = env_.clock.now() + (stored ? seconds(kGenerationSeconds) : kStoreAgainAfter);
  if (!stored) co_return;
  now_.own = std::move(next.own);
  if (!begins_anew) co_return;
  lacking_ = Timestamp{0};
  is_fetching_ = false;
}

Timestamp Generations::hear(const NodeId& peer, const GenerationList& list) {
  Timestamp& known = now_.of_peers[peer];
  if (lacks(list, known)) return known;
  if (!list.empty() && list.back() > known) {
    known = list.back();
    is_stored_ = false;
  }
  return Timestamp{0};
}

void Generations::hear_of_lack(Timestamp known) {
  lacking_ = std::max(lacking_, known);
  if (epoch_salt_ == 0) epoch_salt_ = dice_->next() | 1;
}

Uuid Generations::counter_epoch() const {
  const uint64_t salt = epoch_salt_.load(std::memory_order_relaxed);
  return salt == 0 ? counter_epoch_ : random_uuid(salt, hash64(counter_epoch_.bytes(), salt));
}

}  // namespace ringlet
