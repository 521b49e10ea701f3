// What a gateway says when its card or its backup directory fails.
#include "net/client/gateway_store.h"

#include <doctest/doctest.h>

#include <cerrno>

#include "core/os/os_error.h"

namespace ringlet::client {

TEST_CASE("a gateway's advice for a failed backup directory needs no shell") {
  const auto said = [](int number, const std::string& directory) {
    return with_gateway_advice(system_failure(number, "create", directory, HostKind::gateway), directory)
        .error()
        .detail;
  };
  CHECK_EQ(said(EROFS, "/media/usb0"),
           "cannot create /media/usb0: Read-only file system. On a gateway, use /media/usb for a USB stick");
  CHECK(said(EROFS, "/media/usb/a").contains("system. Check that the stick is plugged in and not write-protected"));
  CHECK(said(ENOSPC, "/media/usb").contains("device. Delete old backups"));
}

namespace {

// Reads its source, and then fails.
struct FullStore final : ObjectStore {
  Result<std::unique_ptr<ObjectReader>> get(const std::string&, uint64_t) override { return fail(Errc::io, "no"); }
  Status put(const std::string&, uint64_t, const Pieces& pieces) override {
    TRY_STATUS(pieces(0));
    return fail(Errc::no_space, "full");
  }
  Status list(const std::string&, const Visitor& visit) override { return visit("a", 1); }
  Status remove(const std::string&) override { return {}; }
};

}  // namespace

TEST_CASE("a gateway blames the stick for the store's errors and not for the caller's, whatever their words") {
  const auto store = with_gateway_advice(std::make_unique<FullStore>(), "/media/usb").value();
  CHECK(store->put("a", 1, [](uint64_t) { return Bytes("x"); }).error().detail.contains("Delete old backups"));
  const auto own_failure = [](auto...) { return fail(Errc::io, "the card fails, not /media/usb"); };
  CHECK_EQ(store->put("a", 1, own_failure).error().detail, own_failure().error().detail);
  CHECK_EQ(store->list("", own_failure).error().detail, own_failure().error().detail);
}

TEST_CASE("a system error advises a gateway's owner to do what needs no shell") {
  const auto said = [](int number, HostKind host) { return system_failure(number, "write", "a", host).error().detail; };
  CHECK(said(EROFS, HostKind::server).contains("mount it writable"));
  CHECK(said(ENOSPC, HostKind::gateway).ends_with("device (`ringlet status` says how to free space)"));
  for (const int number : {EROFS, EACCES, EMFILE})
    CHECK(said(number, HostKind::gateway).contains("(switch the gateway off"));
  CHECK(said(ENOENT, HostKind::gateway).ends_with("No such file or directory"));
}

}  // namespace ringlet::client
