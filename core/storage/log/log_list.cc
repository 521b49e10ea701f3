// The list's row in metadata.db: u8 version 2, vint n, n x (vint segment, vint bytes, vint synced_through). SQLite's pages carry
// checksums, so the row has none.
#include "core/storage/log/log_list.h"

#include "core/base/fields.h"

namespace ringlet {
namespace {

// u8 version 2, vint n, n x (vint segment, vint bytes, vint synced_through). In a row of metadata.db, whose pages carry checksums.
constexpr uint8_t kVersion = 2;
constexpr const char* kSetting = "log segments";

}  // namespace

static void log_list_fields(Fields& f, LogList& list) {
  f.version(kVersion);
  f.list(list, [&f](auto& item) { f(item.first, item.second.bytes, item.second.synced_through); });
}

Task<Status> store_log_list(LocalStore& local, LogList list) {
  co_return co_await local.set_setting(kSetting, encode_record(list, log_list_fields));
}

Task<Result<std::optional<LogList>>> stored_log_list(LocalStore& local) {
  CO_TRY(const auto bytes, co_await local.setting(kSetting));
  if (!bytes) co_return std::nullopt;
  auto list = decode_record<LogList>(*bytes, log_list_fields, "metadata.db: the list of commit log segments");
  if (!list && list.error().code == Errc::corrupt)
    list.error().detail +=
        ": move metadata.db and metadata.db-wal away, and the next start rebuilds them from the other files";
  if (!list) co_return fail(std::move(list).error());
  co_return *std::move(list);
}

}  // namespace ringlet
