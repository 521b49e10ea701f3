// Clients do not say when they abandon a statement, so a task drops what has waited too long. It runs only while something is kept.
#include "core/query/groups/kept_scans.h"

#include <algorithm>

#include "core/base/checksum.h"

namespace ringlet {
namespace {

uint64_t key_of_execution(const SelectRequest& request, uint64_t execution) {
  uint64_t key = hash64(request.text, execution + static_cast<uint64_t>(request.series.options.level));
  for (const BoundValue& value : request.evaluation.values)
    key = hash64(value.bytes, key + static_cast<uint64_t>(value.kind));
  return key;
}

}  // namespace

bool KeptScans::has_room() const {
  constexpr size_t kKeptMax = 2;
  return kept_.size() < kKeptMax && !is_stopping_;
}

void KeptScans::keep(const SelectRequest& request, uint64_t execution, std::unique_ptr<SortedPieces> pieces) {
  constexpr Duration kKeptFor = seconds(10);
  if (!has_room()) return;
  const TableRef& table = request.series.table;
  kept_.push_back({key_of_execution(request, execution), table, std::make_unique<TableWatch>(services_.shards, table),
                   std::move(pieces), env().clock.now() + kKeptFor});
  if (!std::exchange(is_expiring_, true)) services_.spawn(expire());
}

std::unique_ptr<SortedPieces> KeptScans::take(const SelectRequest& request, uint64_t execution) {
  const auto found = std::ranges::find(kept_, key_of_execution(request, execution), &Kept::key);
  if (found == kept_.end()) return nullptr;
  auto pieces = found->table == request.series.table && found->watch->check() ? std::move(found->pieces) : nullptr;
  kept_.erase(found);
  return pieces;
}

Task<void> KeptScans::expire() {
  while (!kept_.empty()) {
    co_await Executor::current()->sleep_until(env().clock.now() + millis(100));
    std::erase_if(kept_, [this](const Kept& kept) { return is_stopping_ || kept.until <= env().clock.now(); });
  }
  is_expiring_ = false;
}

}  // namespace ringlet
