// Pages that an interrupted generation has left may be read later. That is harmless, because merging an older state changes nothing.
#include "core/features/alerts/journal.h"

namespace ringlet::alerts {
namespace {

constexpr const char* kGenerationSetting = "alerts";
constexpr uint64_t kSparePages = 200, kSpareBytes = 128u << 10, kItemBytesMax = 1024;

Bytes generation_bytes(uint64_t generation) {
  Bytes bytes;
  ByteWriter(bytes).unsigned_vint(generation);
  return bytes;
}

}  // namespace

std::string Journal::End::next_name() const {
  return (generation % 2 == 0 ? "alerts/0/" : "alerts/1/") + std::to_string(pages);
}

Task<Result<uint64_t>> Journal::stored_generation() {
  CO_TRY(const std::optional<Bytes> stored, co_await local_.setting(kGenerationSetting));
  co_return stored ? ByteReader(*stored).unsigned_vint() : 0;
}

Task<Status> Journal::load() {
  End end;
  CO_TRY(end.generation, co_await stored_generation());
  for (const Bytes head = generation_bytes(end.generation);; ++end.pages) {
    CO_TRY(const std::optional<Bytes> page, co_await local_.setting(end.next_name()));
    if (!page || !page->starts_with(head)) break;
    CO_TRY_STATUS(ledger_.merge(BytesView(*page).substr(head.size())));
    end.bytes += page->size();
  }
  end.revision = ledger_.revision();
  end_ = end;
  co_return Status{};
}

Task<Status> Journal::store() {
  if (end_.revision == ledger_.revision()) co_return Status{};
  const size_t items = ledger_.item_count();
  const bool starts_over = end_.generation == 0 || end_.pages > kSparePages + items / kPageItemsMax ||
                           end_.bytes > kSpareBytes + items * kItemBytesMax;
  End next;
  if (starts_over) {
    end_.generation = 0;  // after an error, either generation may be the stored one
    CO_TRY(next.generation, co_await stored_generation());
    ++next.generation;
  }
  End& end = starts_over ? next : end_;
  const Bytes head = generation_bytes(end.generation);
  while (end.revision < ledger_.revision()) {
    const Ledger::Page page = ledger_.page_after(end.revision);
    CO_TRY_STATUS(co_await local_.set_setting(end.next_name(), head + page.bytes));
    end = {end.generation, end.pages + 1, end.bytes + page.bytes.size(), page.through};
  }
  if (!starts_over) co_return Status{};
  CO_TRY_STATUS(co_await local_.set_setting(kGenerationSetting, head));
  end_ = next;
  co_return Status{};
}

}  // namespace ringlet::alerts
