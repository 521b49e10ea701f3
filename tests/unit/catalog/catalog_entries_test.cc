// The catalog's named settings: how commands change them, their limits and their bytes.
#include <doctest/doctest.h>

#include "core/catalog/catalog_command.h"

namespace ringlet {
namespace {

Result<CatalogState> after_setting(const CatalogState& state, SetEntry change) {
  Bytes bytes;
  ByteWriter out(bytes);
  encode_command({state.schema->version, {std::move(change)}}, out);
  TRY(const CatalogCommand command, decode_command(bytes));
  return apply(state, command);
}

Bytes snapshot_bytes(const CatalogState& state) {
  Bytes bytes;
  ByteWriter out(bytes);
  encode_catalog_snapshot(state, out);
  return bytes;
}

TEST_SUITE("catalog entries") {
  const CatalogState finalized{.format = kCatalogEntriesFormat};

  TEST_CASE("a setting of the ring survives a snapshot, can be removed, and is no schema change for drivers") {
    const CatalogState one = after_setting(finalized, {"uplink/a", "1"}).value();
    const CatalogState two = after_setting(one, {"backup/a", ""}).value();
    CHECK(two.schema->version_uuid == finalized.schema->version_uuid);
    const CatalogState loaded = decode_catalog_snapshot(snapshot_bytes(two)).value();
    CHECK(*loaded.entries == CatalogEntries{{"backup/a", ""}, {"uplink/a", "1"}});
    CHECK(entries_under(*loaded.entries, "uplink/") == CatalogEntries{{"a", "1"}});
    CHECK(after_setting(one, {"uplink/a", std::nullopt}).value().entries->empty());
  }

  TEST_CASE("the bytes of a ring's settings are pinned, and a truncated snapshot is rejected") {
    Bytes command;
    ByteWriter out(command);
    encode_command({SchemaVersion{1}, {SetEntry{"u/a", "xy"}}}, out);
    CHECK(command == "\x03\x01\x01\x0e\x03u/a\x01\x02xy");
    const Bytes snapshot = snapshot_bytes(after_setting(finalized, {"u/a", "xy"}).value());
    CHECK(snapshot.front() == 4);
    CHECK(snapshot.ends_with("\x02\x01\x03u/a\x02xy"));
    for (size_t bytes = 0; bytes < snapshot.size(); ++bytes)
      CHECK_FALSE(decode_catalog_snapshot(BytesView(snapshot).substr(0, bytes)).has_value());
  }

  TEST_CASE("a setting is rejected before the ring is finalized and beyond the limits") {
    CHECK(after_setting({}, {"u/a", "1"}).error().detail.contains("ring finalize"));
    CHECK(after_setting(finalized, {std::string(257, 'n'), "1"}).error().code == Errc::invalid);
    const CatalogState half = after_setting(finalized, {"u/a", Bytes(kCatalogEntriesBytesMax / 2, 'x')}).value();
    CHECK(after_setting(half, {"u/b", Bytes(kCatalogEntriesBytesMax / 2, 'x')}).error().detail.contains("512 KiB"));
  }
}

}  // namespace
}  // namespace ringlet
