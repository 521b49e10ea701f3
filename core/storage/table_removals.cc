// Reads the table's state under a shared lock, so that no TRUNCATE is half done.
#include "core/storage/table_removals.h"

#include <charconv>

#include "core/storage/table_store.h"

namespace ringlet {

Task<Result<TableRemovals>> table_removals(Engine& engine, TableId table) {
  CO_TRY(const TableLock lock, co_await engine.lock_table(table));
  const TableStore& store = *lock.store();
  co_return TableRemovals{.horizon = store.retention.horizon,
                          .truncated_through = store.truncated_through,
                          .has_damaged_files = !store.damaged_files().empty()};
}

// A mark is the text of two settings: the last event, and kLoweredMark with a timestamp that each lowering raises.
static constexpr std::string_view kLoweredMark = " lowered ";
static std::string lowering_mark_setting(const Table& table) {
  return "lowering-mark-" + table.keyspace + "." + table.name;
}
static std::string removal_mark_setting(const Table& table) {
  return "removal-mark-" + table.keyspace + "." + table.name;
}

static std::pair<BytesView, Timestamp> split_mark(BytesView mark) {
  const size_t at = mark.rfind(kLoweredMark);
  Timestamp through = kNoTimestamp;
  if (at != BytesView::npos)
    std::from_chars(mark.data() + at + kLoweredMark.size(), mark.data() + mark.size(), through.raw);
  return {mark.substr(0, at), through};
}

Task<Result<Bytes>> load_removal_mark(LocalStore& local, const Table& table) {
  CO_TRY(const auto event, co_await local.setting(removal_mark_setting(table)));
  CO_TRY(const auto lowering, co_await local.setting(lowering_mark_setting(table)));
  co_return event.value_or(Bytes()) + lowering.value_or(Bytes());
}

Timestamp removed_through(BytesView before, BytesView after) {
  const auto [event, through] = split_mark(after);
  return event == split_mark(before).first && through != kNoTimestamp ? through : Timestamp{INT64_MAX};
}

Task<Status> mark_lowering(LocalStore& local, const Table& table, Timestamp from) {
  MUST(from != kNoTimestamp);
  CO_TRY(const Bytes before, co_await load_removal_mark(local, table));
  const int64_t through = std::max(from.raw - 1, split_mark(before).second.raw + 1);
  co_return co_await local.set_setting(lowering_mark_setting(table),
                                       std::string(kLoweredMark) + std::to_string(through));
}

void mark_removal(const TableStore& store, std::string event, ManifestEdit& edit) {
  if (store.feed != nullptr) edit.settings.emplace_back(removal_mark_setting(*store.table), std::move(event));
}

}  // namespace ringlet
