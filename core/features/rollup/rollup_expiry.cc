// The choice of the watched writes, then their comparison with the source's rows.
#include "core/features/rollup/rollup_expiry.h"

#include <algorithm>

#include "core/base/must.h"

namespace ringlet {
namespace {

constexpr int64_t kTtlTickUs = 1'000'000;   // a TTL counts whole seconds, so it may end this much earlier
constexpr int64_t kInFlightUs = 2'000'000;  // from a timestamp until its write is visible, or its read is done

}  // namespace

int64_t expiry_of(int64_t written_us, int64_t ttl_seconds, int64_t now_us) {
  return std::min(written_us, now_us) + ((ttl_seconds - 1) * kTtlTickUs);
}

void ExpiringValues::note(const Write& write, int64_t now_us) {
  for (auto earlier = watched_.begin(); earlier != watched_.end();) {
    const bool is_overwritten = earlier->row == write.row && earlier->written_us <= write.written_us;
    if (is_overwritten) earlier->columns &= ~write.columns;
    earlier = is_overwritten && earlier->columns == 0 ? watched_.erase(earlier) : earlier + 1;
  }
  if (write.ttl_seconds == 0) return;
  const Expiring added{write, expiry_of(write.written_us, write.ttl_seconds, now_us)};
  watched_.reserve(kWatchedMax + 1);
  watched_.insert(std::ranges::upper_bound(watched_, added.expires_us, {}, &Expiring::expires_us), added);
  if (watched_.size() <= kWatchedMax) return;
  const Expiring last = watched_.back(), others = others_.value_or(last);
  watched_.pop_back();
  others_ = last.expires_us < others.expires_us ? last : others;
  others_->columns = last.columns | others.columns;
  others_->written_us = std::max(last.written_us, others.written_us);
}

ExpiryCheck::ExpiryCheck(const Rollup& rollup, const ExpiringValues& values, const Cells& stored)
    : rollup_(rollup), values_(values) {
  MUST(values.watched_.size() <= is_present_.size());
  if (stored.empty()) return;
  stored_at_ = number_in(stored.back());
  const auto is_set = [&stored](const Rollup::Output& output) { return stored[output.cell].has_value(); };
  std::vector<bool> has_aggregates(rollup.reads.size());  // by the first column that a field reads
  for (const Rollup::Input& input : rollup.inputs)
    if (std::ranges::any_of(input.outputs, is_set)) has_aggregates[input.reads.front()] = true;
  for (const Rollup::Input& input : rollup.inputs)
    if (!has_aggregates[input.reads.front()]) unstored_columns_ |= column_bit(input);
}

void ExpiryCheck::add(const Cells& row) {
  if (values_.watched_.empty()) return;
  const uint64_t hash = row_hash(std::span(row).subspan(1, rollup_.key_cells));
  for (size_t i = 0; i < values_.watched_.size(); ++i) {
    const ExpiringValues::Expiring& write = values_.watched_[i];
    if (write.row != hash) continue;
    is_present_[i] = true;
    for (const Rollup::Input& input : rollup_.inputs) {
      if ((write.columns & column_bit(input)) == 0) continue;
      const Rollup::Read* read = rollup_.value_of(input, row);
      is_present_[i] = is_present_[i] && read != nullptr;
      if (read == nullptr) continue;
      const std::optional<Bytes>& ttl = row[read->cell + 2];
      // A value in its last second says nothing about the pages that are read next.
      if (ttl && ByteReader(*ttl).big<int32_t>() > 1 && number_in(row[read->cell + 1]) == write.written_us)
        alive_from_us_ = std::min(alive_from_us_, write.expires_us);
    }
  }
}

// Changes are noted again after a restart, and another node may have written the window already.
bool ExpiryCheck::is_stored(const ExpiringValues::Expiring& write) const {
  return stored_at_ > INT64_MIN + kInFlightUs && (write.columns & unstored_columns_) == 0 &&
         write.written_us <= stored_at_ - kInFlightUs && stored_at_ < write.expires_us;
}

int64_t ExpiryCheck::lost_ttl(int64_t now_us, int64_t short_ttl_seconds) const {
  for (size_t i = 0; i < values_.watched_.size(); ++i) {
    const ExpiringValues::Expiring& write = values_.watched_[i];
    const bool may_have_expired =
        write.expires_us <= now_us || (write.ttl_seconds <= short_ttl_seconds && write.expires_us < alive_from_us_);
    if (!is_present_[i] && may_have_expired && !is_stored(write)) return write.ttl_seconds;
  }
  const auto& others = values_.others_;
  const bool has_lost_others =
      others && others->expires_us <= now_us && others->expires_us < alive_from_us_ && !is_stored(*others);
  return has_lost_others ? others->ttl_seconds : 0;
}

}  // namespace ringlet
