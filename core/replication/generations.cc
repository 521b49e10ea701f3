// A generation is the wall's time, above the one before, with dice in its microseconds: two copies that start in the same second differ.
#include "core/replication/generations.h"

#include <algorithm>

#include "core/base/checksum.h"
#include "core/base/fields.h"
#include "core/base/planted.h"
#include "core/base/ring_limits.h"

namespace ringlet {
namespace {

constexpr const char* kSetting = "generations";
constexpr const char* kProgressSetting = "progress";
constexpr uint8_t kVersion = 1;
constexpr size_t kGenerationsMax = 16;  // a peer that knows none so recent says nothing
constexpr int64_t kGenerationSeconds = 3600, kSecondMicros = 1'000'000;
constexpr Duration kStoreAgainAfter = seconds(60);      // an error
constexpr Duration kStoreSightingsEvery = seconds(30);  // of a peer's log, which grows with every write

Task<Result<StoredProgress>> load_progress(LocalStore& local) {
  CO_TRY(const auto stored, co_await local.setting(kProgressSetting));
  co_return stored ? decode_stored_progress(*stored).value_or(StoredProgress{}) : StoredProgress{};
}

void generation_list_fields(Fields& f, GenerationList& list) {
  f(list);
  f.require(!list.empty() && list.size() <= kGenerationsMax && list.front().raw > 0 && std::ranges::is_sorted(list));
}

void generations_fields(Fields& f, StoredGenerations& stored) {
  f.version(kVersion);
  generation_list_fields(f, stored.own);
  f.until_end(stored.of_peers);
}

}  // namespace

void encode_generation_list(const GenerationList& list, ByteWriter& out) {
  encode_fields(list, generation_list_fields, out);
}

Result<GenerationList> decode_generation_list(ByteReader& in) {
  GenerationList list;
  if (!decode_fields(in, generation_list_fields, list))
    return fail(Errc::corrupt, "a node's generation list is malformed");
  return list;
}

Bytes encode_generations(const StoredGenerations& stored) { return encode_record(stored, generations_fields); }

StoredGenerations decode_generations(BytesView bytes) {
  return decode_record<StoredGenerations>(bytes, generations_fields, "").value_or(StoredGenerations{});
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

Task<Result<bool>> is_known_copy(LocalStore& local) {
  CO_TRY(const StoredProgress stored, co_await load_progress(local));
  co_return stored.lacking.raw != 0;
}

// No peer knows the generation that the next start begins, and none is asked about older ones.
Task<Status> accept_copy(LocalStore& local) {
  CO_TRY(StoredProgress progress, co_await load_progress(local));
  if (progress.lacking.raw == 0) co_return Status{};
  CO_TRY(const auto stored, co_await local.setting(kSetting));
  StoredGenerations generations = decode_generations(stored.value_or(Bytes()));
  const Timestamp last = std::max(progress.lacking, generations.own.empty() ? Timestamp{0} : generations.own.back());
  generations.own = {Timestamp{last.raw + 1}};
  CO_TRY_STATUS(co_await local.set_setting("counter-epoch", {}));
  CO_TRY_STATUS(co_await local.set_setting(kSetting, encode_generations(generations)));
  progress.lacking = Timestamp{0};
  co_return co_await local.set_setting(kProgressSetting, encode_stored_progress(progress));
}

Task<Status> Generations::open(LocalStore& local, Progress found) {
  dice_ = env_.rng.stream("generations");
  CO_TRY(const auto stored, co_await local.setting(kSetting));
  if (stored) now_ = decode_generations(*stored);
  CO_TRY(progress_, co_await load_progress(local));
  has_earlier_run_ = !now_.own.empty();
  for (const Timestamp generation : now_.own)
    if (progress_.ends.try_emplace(generation, found).second) store_progress_at_ = env_.clock.now();
  stored_lacking_ = progress_.lacking;
  if (stored_lacking_.raw != 0) hear_of_lack(stored_lacking_);
  co_await keep_up(local);
  co_return Status{};
}

Task<void> Generations::store_progress(LocalStore& local) {
  std::erase_if(progress_.ends, [this](const auto& end) { return !std::ranges::binary_search(now_.own, end.first); });
  store_progress_at_ = kNever;
  const Timestamp lacking = progress_.lacking;
  if (co_await local.set_setting(kProgressSetting, encode_stored_progress(progress_)))
    stored_lacking_ = lacking;
  else
    store_progress_at_ = env_.clock.now() + kStoreAgainAfter;
}

// A node that fetches what it lacks keeps its new generation alone, which lies above all that peers know.
Task<void> Generations::keep_up(LocalStore& local) {
  if (env_.clock.now() >= store_progress_at_) co_await store_progress(local);
  if (must_forget_epoch_ && co_await local.set_setting("counter-epoch", {})) must_forget_epoch_ = false;
  const bool begins_anew = is_fetching_, begins = begins_anew || env_.clock.now() >= next_begins_;
  if (!begins && (is_stored_ || now_.own.empty())) co_return;
  if (begins_anew && !co_await local.set_setting("counter-epoch", {})) co_return;  // the next start draws another
  StoredGenerations next = now_;
  if (begins) {
    const int64_t last = std::max(next.own.empty() ? 0 : next.own.back().raw, begins_anew ? progress_.lacking.raw : 0);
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
  progress_.lacking = Timestamp{0};
  is_fetching_ = false;
  co_await store_progress(local);
}

Timestamp Generations::current() const {
  return now_.own.empty() || progress_.ends.contains(now_.own.back()) ? Timestamp{0} : now_.own.back();
}

Sighting Generations::sighting_of(const NodeId& peer) const {
  const auto known = now_.of_peers.find(peer);
  const auto seen = progress_.of_peers.find(peer);
  if (known == now_.of_peers.end()) return {};
  if (seen == progress_.of_peers.end() || seen->second.generation != known->second) return {known->second};
  return seen->second;
}

// Check-ins may overtake each other. One of an earlier generation does no harm, because the peer has that generation too.
void Generations::record(const NodeId& peer, const Sighting& sighting) {
  if (sighting.generation.raw == 0) return;
  if (std::exchange(now_.of_peers[peer], sighting.generation) != sighting.generation) is_stored_ = false;
  Sighting& known = progress_.of_peers[peer];
  if (known.generation != sighting.generation) known = {sighting.generation};
  if (!sighting.progress.is_beyond(known.progress)) return;
  const bool is_raft_ahead =
      sighting.progress.term > known.progress.term || sighting.progress.applied > known.progress.applied;
  known.progress.raise_to(sighting.progress);
  store_progress_at_ =
      std::min(store_progress_at_, env_.clock.now() + (is_raft_ahead ? Duration{} : kStoreSightingsEvery));
}

void Generations::store_sightings_soon() {
  if (store_progress_at_ != kNever) store_progress_at_ = env_.clock.now();
}

// Within this run's generations, only a virtual machine that resumes from a snapshot of its memory is behind.
bool Generations::is_behind(const Sighting& seen, const Progress& now) const {
  if (!std::ranges::binary_search(now_.own, seen.generation)) return lacks(now_.own, seen.generation);
  const auto end = progress_.ends.find(seen.generation);
  return !PLANTED(progress_not_compared) && seen.progress.is_beyond(end == progress_.ends.end() ? now : end->second);
}

void Generations::is_fetching() {
  is_fetching_ = true;
  has_to_fetch_ = false;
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
  MUST(known.raw != 0);
  progress_.lacking = std::max(progress_.lacking, known);
  if (!is_outcome_stored()) store_progress_at_ = env_.clock.now();
  has_to_fetch_ = !is_fetching_;
  if (epoch_salt_ == 0) epoch_salt_ = dice_->next() | 1;
}

void Generations::change_counter_epoch() {
  epoch_salt_ = dice_->next() | 1;
  must_forget_epoch_ = true;
}

Uuid Generations::counter_epoch() const {
  const uint64_t salt = epoch_salt_.load(std::memory_order_relaxed);
  return salt == 0 ? counter_epoch_ : random_uuid(salt, hash64(counter_epoch_.bytes(), salt));
}

}  // namespace ringlet
