// How a gateway's clients hand an update to whoever may install it.
#include "net/admin/firmware_requests.h"

#include <doctest/doctest.h>

#include "tests/sim/sim_world.h"

namespace ringlet::http {
namespace {

Task<std::expected<Identity, Response>> let_in(const Request&, Need) { co_return Identity{.name = "ada"}; }

struct Gateway {
  explicit Gateway(sim::SimWorld& world) : disk(world.disk) { add_firmware_requests(routes, world.env); }

  void keep(const std::string& path, BytesView bytes) {
    REQUIRE(disk.make_directory("firmware").has_value());
    const auto file = disk.open(path, OpenMode::create_or_open);
    REQUIRE((*file)->write_now(0, bytes).has_value());
  }
  std::string kept(const std::string& path) {
    const auto file = disk.open(path, OpenMode::read);
    std::string bytes(file ? (*file)->size_now().value() : 0, '\0');
    if (file) REQUIRE((*file)->read_now(0, bytes).has_value());
    return bytes;
  }
  Task<Response> ask(std::string method, std::string path, std::string query = "", std::string body = "") {
    const Request request{
        .method = std::move(method), .path = std::move(path), .query = std::move(query), .body = std::move(body)};
    co_return co_await routes.handle(request);
  }
  Task<int> send(std::string at, std::string piece) {
    const Response response = co_await ask("POST", "/api/v1/firmware/update", "at=" + at, std::move(piece));
    co_return response.status;
  }
  Task<int> order(std::string body) {
    const Response response = co_await ask("POST", "/api/v1/firmware", "", std::move(body));
    co_return response.status;
  }

  Disk& disk;
  Routes routes{let_in};
};

TEST_SUITE("http firmware") {
  TEST_CASE("a machine that is no gateway takes no update") {
    const sim::Scenario scenario = [](sim::SimWorld& world) -> Task<void> {
      Gateway gateway(world);
      const Response response = co_await gateway.ask("GET", "/api/v1/firmware");
      CHECK_EQ(response.body, "null\n");
      CHECK_EQ(co_await gateway.send("0", "abc"), 404);
      CHECK_EQ(co_await gateway.order(R"({"action": "install"})"), 404);
    };
    sim::run_sim(1, scenario);
  }
  TEST_CASE("an update arrives in pieces, of which the last may come twice and none may be missing") {
    const sim::Scenario scenario = [](sim::SimWorld& world) -> Task<void> {
      Gateway gateway(world);
      gateway.keep(kFirmwareStatus, "{}");
      CHECK_EQ(co_await gateway.send("0", "an older one, cut short"), 200);
      CHECK_EQ(co_await gateway.send("0", "abc"), 200);
      CHECK_EQ(co_await gateway.send("3", "def"), 200);
      CHECK_EQ(co_await gateway.send("3", "def"), 200);
      CHECK_EQ(co_await gateway.send("7", "hij"), 409);
      CHECK_EQ(co_await gateway.send("18446744073709551615", "x"), 400);
      CHECK_EQ(co_await gateway.send("18446744073709551616", "x"), 400);
      CHECK_EQ(gateway.kept(kFirmwareUpdate), "abcdef");
    };
    sim::run_sim(1, scenario);
  }
  TEST_CASE("other settings of the network are left in words, and refused where they make no sense") {
    const sim::Scenario scenario = [](sim::SimWorld& world) -> Task<void> {
      Gateway gateway(world);
      gateway.keep(kFirmwareStatus, "{}");
      CHECK_EQ(co_await gateway.order(R"({"action": "network"})"), 400);
      CHECK_EQ(co_await gateway.order(R"({"action": "network", "network": {"name": "a b"}})"), 400);
      CHECK_EQ(co_await gateway.order(R"({"action": "network", "network": {"name": "press-7", "dns": ""}})"), 200);
      CHECK_EQ(gateway.kept(kFirmwareOrder), "network\nname = press-7\n");
      CHECK_EQ(co_await gateway.order(R"({"action": "keep"})"), 200);
      CHECK_EQ(gateway.kept(kFirmwareOrder), "keep");
    };
    sim::run_sim(1, scenario);
  }
  TEST_CASE("quarantined files are deleted without a shell, and no others") {
    const sim::Scenario scenario = [](sim::SimWorld& world) -> Task<void> {
      Gateway gateway(world);
      gateway.keep(kFirmwareStatus, "{}");
      CHECK_EQ(co_await gateway.order(R"({"action": "clear-quarantine"})"), 200);
      REQUIRE(gateway.disk.make_directory("quarantine/table").has_value());
      for (const char* path : {"quarantine/1.sst", "quarantine/table/2.sst", "3.sst"}) gateway.keep(path, "rows");
      CHECK_EQ(co_await gateway.order(R"({"action": "clear-quarantine"})"), 200);
      CHECK(gateway.disk.list("quarantine").value().empty());
      CHECK_EQ(gateway.kept("3.sst"), "rows");
    };
    sim::run_sim(1, scenario);
  }
  TEST_CASE("an order is left for whoever may carry it out, and seen until that begins") {
    const sim::Scenario scenario = [](sim::SimWorld& world) -> Task<void> {
      Gateway gateway(world);
      gateway.keep(kFirmwareStatus, R"({"version": "0.1.0", "doing": ""})");
      CHECK_EQ(co_await gateway.order(R"({"action": "explode"})"), 400);
      CHECK_EQ(co_await gateway.order("install"), 400);
      CHECK_EQ(co_await gateway.order(R"({"action": "install"})"), 200);
      CHECK_EQ(gateway.kept(kFirmwareOrder), "install");
      const Response response = co_await gateway.ask("GET", "/api/v1/firmware");
      CHECK_NE(response.body.find("about to start"), std::string::npos);
      CHECK_NE(response.body.find("0.1.0"), std::string::npos);
    };
    sim::run_sim(1, scenario);
  }
}

}  // namespace
}  // namespace ringlet::http
