// ringlet firmware: the system of a gateway that was started from our image. Which version runs, updates, the way back, its network.
#include <unistd.h>

#include <cstdio>

#include "cli/client/progress.h"
#include "cli/client/text_table.h"
#include "cli/client/whole_file.h"
#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/commands/answer.h"
#include "cli/gateway/device.h"
#include "core/base/json.h"
#include "net/admin/network_settings.h"

namespace ringlet::cli {
namespace {

constexpr size_t kPieceBytes = 512 << 10;  // 10 seconds are enough for it on a line of 50 KB a second
constexpr int kAttemptsMax = 5;
constexpr uint32_t kDoneWithinSeconds =
    900;  // a system that does not work has three starts, each with its time to show that it does
constexpr uint32_t kNetworkWithinSeconds = 240;  // longer than the gateway waits for somebody to keep its settings

struct FirmwareWork {
  AdminOptions admin;
  std::string action = "status", file;
  bool erases = false;
};

std::string text(const Json& json, const char* name) { return printable(json.at(name).get<std::string>()); }

void print_firmware(const Json& json) {
  std::printf("version %s, for %s, in slot %s\n", text(json, "version").c_str(), text(json, "board").c_str(),
              text(json, "slot").c_str());
  const std::string spare = text(json, "spare"), doing = text(json, "doing"), trouble = text(json, "trouble");
  std::printf("%s\n", spare == "whole"    ? "the other slot can take over"
                      : spare == "failed" ? "THE OTHER SLOT DID NOT WORK, and this one took over"
                                          : "the other slot is empty");
  std::string network;
  for (const auto& [name, value] : json.value("network", Json::object()).items())
    if (value != "") network += (network.empty() ? "" : ", ") + name + " " + printable(value.get<std::string>());
  std::printf("its network: %s\n", network.empty() ? "all from DHCP" : network.c_str());
  if (!doing.empty()) std::printf("%s\n", doing.c_str());
  if (!trouble.empty()) std::printf("TROUBLE: %s\n", trouble.c_str());
}

Result<std::string> ask_firmware(const AdminAddress& address) {
  TRY(std::string status, ask_admin(address, "GET", "/api/v1/firmware"));
  if (status != "null\n") return status;
  return fail(Errc::not_found, "the node there runs on no gateway that was started from Ringlet's own image");
}

// Lines to gateways break now and then.
Status send_piece(const AdminAddress& address, uint64_t at, const Bytes& piece) {
  for (int attempt = 1;; ++attempt) {
    const auto answer = ask_admin(address, "POST", "/api/v1/firmware/update?at=" + std::to_string(at), piece);
    if (answer) return {};
    if (attempt == kAttemptsMax) return fail(answer.error());
    sleep(1);
  }
}

Status send_update(const AdminAddress& address, const std::string& path) {
  TRY(const Device file, Device::open(path, O_RDONLY));
  const off_t end = lseek(file.descriptor(), 0, SEEK_END);
  if (end <= 0) return fail(Errc::invalid, path + " is empty");
  Progress progress("sending", false);
  for (uint64_t at = 0; at < static_cast<uint64_t>(end);) {
    TRY(const Bytes piece, file.read(at, kPieceBytes));
    TRY_STATUS(send_piece(address, at, piece));
    at += piece.size();
    progress.update(at, static_cast<uint64_t>(end), 0);
  }
  progress.clear();
  return {};
}

// Until the gateway has nothing more to do and answers. Meanwhile it starts again, and answers nobody.
Result<std::string> wait_until_done(const AdminAddress& address) {
  for (uint32_t waited_s = 0; waited_s < kDoneWithinSeconds; ++waited_s) {
    sleep(1);
    auto status = ask_firmware(address);
    const Json json = status ? Json::parse(*status, nullptr, false) : Json();
    if (json.is_object() && json.value("doing", "?").empty()) return status;
  }
  return fail(Errc::timeout, "the gateway does not answer since it was told to start again");
}

// Takes the system of the other slot, by an update or as it is.
Result<std::string> change_slot(const FirmwareWork& work) {
  const AdminAddress& address = work.admin.address;
  TRY(const std::string before, ask_firmware(address));
  if (work.action == "install") TRY_STATUS(send_update(address, work.file));
  TRY_STATUS(ask_admin(address, "POST", "/api/v1/firmware", Json{{"action", work.action}}.dump()));
  std::fputs("waiting for the gateway to check this, to start the other slot, and to look whether all works\n", stderr);
  TRY(std::string after, wait_until_done(address));
  const Json was = Json::parse(before), is = Json::parse(after);
  if (const std::string trouble = text(is, "trouble"); !trouble.empty()) return fail(Errc::io, trouble);
  if (text(was, "slot") == text(is, "slot"))
    return fail(Errc::io, "the other system did not work: the gateway went back to the one that it had");
  return after;
}

struct Reached {
  AdminAddress address;
  Json status;
};

// By the first of the addresses that leads there.
Result<Reached> reach(const std::vector<AdminAddress>& addresses) {
  Result<std::string> status = fail(Errc::invalid, "");
  for (const AdminAddress& address : addresses)
    if ((status = ask_firmware(address))) return Reached{address, Json::parse(*status)};
  return fail(status.error());
}

// The gateway takes other settings for good only from who still reaches it.
Result<std::string> change_network(const FirmwareWork& work) {
  TRY(const std::string file, read_whole_file(work.file, kPieceBytes));
  const http::NetworkSettings settings = http::read_network_text(file);
  std::vector<AdminAddress> addresses = {work.admin.address};
  if (!settings.address.empty()) {
    addresses.insert(addresses.begin(), work.admin.address);
    addresses.front().host = settings.address.substr(0, settings.address.find('/'));
  }
  const nlohmann::ordered_json order = {{"action", "network"}, {"network", http::network_json(settings)}};
  TRY_STATUS(ask_admin(work.admin.address, "POST", "/api/v1/firmware", order.dump()));
  std::fputs("the gateway tries these settings, and goes back to the old ones where it is not reached by them\n",
             stderr);
  bool kept = false;
  for (uint32_t waited_s = 0; waited_s < kNetworkWithinSeconds; ++waited_s) {
    sleep(1);
    const auto reached = reach(addresses);
    if (!reached) continue;
    const Json& status = reached->status;
    if (status.value("network_on_trial", false))
      kept = kept || ask_admin(reached->address, "POST", "/api/v1/firmware", R"({"action": "keep"})");
    else if (const std::string trouble = text(status, "trouble"); !trouble.empty())
      return fail(Errc::io, trouble);
    else if (text(status, "doing").empty())
      return status.dump();
  }
  return fail(Errc::timeout, "the gateway does not answer, neither at its old address nor at a new one");
}

int run(const FirmwareWork& work) {
  if ((work.action == "install" || work.action == "network") && work.file.empty())
    return wrong_usage(work.action + " what? Name the file: ringlet firmware " + work.action + " FILE");
  if (work.action == "reset" && !work.erases)
    return wrong_usage("a reset erases all data, roles and keys of the gateway: add --erase-all-data");
  if (work.action == "status") return print_answer(ask_firmware(work.admin.address), work.admin.json, print_firmware);
  if (work.action == "network") return print_answer(change_network(work), work.admin.json, print_firmware);
  if (work.action != "reset") return print_answer(change_slot(work), work.admin.json, print_firmware);
  return print_answer(ask_admin(work.admin.address, "POST", "/api/v1/firmware", R"({"action": "reset"})"),
                      work.admin.json, print_firmware);
}

}  // namespace

void add_firmware(CommandLine& line) {
  Verb* command = line.add_verb("firmware", "the system of a gateway: version, updates, the way back");
  auto work = std::make_shared<FirmwareWork>();
  command
      ->add_option("action", &work->action,
                   "status; install: write an update to the other slot and start it; rollback: start the other slot "
                   "again; network: take other settings, and keep them if the gateway is still reached by them; reset: "
                   "erase everything and begin anew")
      ->one_of({"status", "install", "rollback", "network", "reset"});
  command->add_option("file", &work->file,
                      "install: the update; network: the settings, as network.txt of the boot partition has them");
  command->add_flag("--erase-all-data", work->erases, "reset: yes, all of it");
  add_admin_options(*command, work->admin);
  command->add_examples(
      {{"ringlet firmware install ringlet-qemu-arm64.update --host gateway.local --tls-ca ca.pem --user admin",
        "a new version; the gateway goes back by itself where it does not work"},
       {"ringlet firmware network network.txt --host gateway.local --tls-ca ca.pem --user admin",
        "another address, name, router, name server or time server"}});
  command->runs([work] { return run(*work); });
}

}  // namespace ringlet::cli
