// A login that the database asks for is an answer, too: this test has no password, and needs none. Nor is it asked whether the node is ready: one
// that nobody has claimed is not, and one whose disk is full would not be by another version either.
#include "cli/gateway/self_test.h"

#include "cli/client/admin_client.h"
#include "cli/client/cql_client.h"
#include "cli/gateway/device.h"

namespace ringlet::cli {
namespace {

Status check_data(const std::string& directory) {
  const std::string path = directory + "/self-test", text(4096, 'r');
  TRY(const Device file, Device::open(path, O_RDWR | O_CREAT | O_TRUNC));
  Status kept = file.write(0, text);
  if (kept) kept = file.sync();
  const auto read = file.read(0, text.size());
  unlink(path.c_str());
  TRY_STATUS(kept);
  if (!read) return fail(read.error());
  if (*read != text) return fail(Errc::io, directory + " returned different data than was written");
  return {};
}

Status check_cql(uint16_t port) {
  auto client = CqlClient::connect({.host = "127.0.0.1", .port = port});
  if (!client && client.error().code == Errc::bad_credentials) return {};
  if (!client) return fail(client.error());
  TRY(const CqlRows rows, rows_of(client->query("SELECT key FROM system.local")));
  if (rows.rows.size() != 1) return fail(Errc::corrupt, "the database returned no row from system.local");
  return {};
}

}  // namespace

Status run_self_test(const SelfTest& test) {
  TRY_STATUS(check_data(test.data));
  if (test.cql_port != 0) TRY_STATUS(check_cql(test.cql_port));
  const auto page = ask_admin({.port = test.http_port}, "GET", "/");
  return page ? Status() : fail(page.error());
}

}  // namespace ringlet::cli
