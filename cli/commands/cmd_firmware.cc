// ringlet firmware: the system of a gateway that was started from our image. Which version runs, updates, the way back, its network.
#include <unistd.h>

#include <cstdio>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/commands/answer.h"
#include "cli/gateway/boot_file.h"
#include "cli/gateway/firmware_client.h"
#include "core/base/json.h"
#include "net/admin/network_settings.h"

namespace ringlet::cli {
namespace {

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
  std::printf("%s\n", spare == "whole"    ? "the other slot is available for rollback"
                      : spare == "failed" ? "THE OTHER SLOT FAILED, so the gateway fell back to this one"
                                          : "the other slot is empty");
  std::string network;
  for (const auto& [name, value] : json.value("network", Json::object()).items())
    if (value != "") network += (network.empty() ? "" : ", ") + name + " " + printable(value.get<std::string>());
  std::printf("network: %s\n", network.empty() ? "configured by DHCP" : network.c_str());
  for (const char* name : {"port_state", "uplink_state"})
    if (!json.value(name, "").empty()) std::printf("%s\n", text(json, name).c_str());
  if (json.value("encryption", "").empty())
    std::puts("the data is not encrypted");
  else
    std::printf("the data is encrypted with %s\n", text(json, "encryption").c_str());
  if (!json.value("usb", "").empty()) std::printf("a USB stick for backups is at %s\n", text(json, "usb").c_str());
  if (!doing.empty()) std::printf("%s\n", doing.c_str());
  if (!trouble.empty()) std::printf("ERROR: %s\n", trouble.c_str());
}

void print_reset(const Json&) {
  std::puts(
      "The gateway reboots and erases its data, settings, roles and keys. It returns on DHCP under its default name, "
      "with a new CA.\n"
      "Claim it again then. If it is encrypted, it needs its TPM or key stick, and has a new recovery key to save.");
}

void print_recovery_key(const Json& json) { std::printf("%s\n", text(json, "recovery_key").c_str()); }

FirmwareClient gateway_at(const AdminAddress& address) {
  return FirmwareClient([address](const char* method, const std::string& path, const std::string& body) {
    return ask_admin(address, method, "/api/v1" + path, body);
  });
}

Result<std::string> ask_firmware(const AdminAddress& address) { return gateway_at(address).status(); }

// Takes the system of the other slot, by an update or as it is.
Result<std::string> change_slot(const FirmwareWork& work) {
  const FirmwareClient gateway = gateway_at(work.admin.address);
  TRY_STATUS(gateway.status());
  if (work.action == "install") TRY_STATUS(gateway.upload(work.file));
  std::fputs("waiting for the gateway to verify the firmware, boot the other slot and pass its self-test\n", stderr);
  return gateway.change_slot(work.action, kDoneWithinSeconds);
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
  TRY(const std::string file, read_settings_text(work.file));
  TRY_STATUS(check_network_text(file));
  const http::NetworkSettings settings = http::read_typed_network_text(file);
  std::vector<AdminAddress> addresses = {work.admin.address};
  if (!settings.address.empty()) {
    addresses.insert(addresses.begin(), work.admin.address);
    addresses.front().host = settings.address.substr(0, settings.address.find('/'));
  }
  if (!settings.uplink_address.empty()) {
    addresses.push_back(work.admin.address);
    addresses.back().host = settings.uplink_address.substr(0, settings.uplink_address.find('/'));
  }
  const nlohmann::ordered_json order = {{"action", "network"}, {"network", http::network_request_json(settings)}};
  TRY_STATUS(ask_admin(work.admin.address, "POST", "/api/v1/firmware", order.dump()));
  std::fputs("the gateway is testing the new settings and will revert them unless it is still reachable\n", stderr);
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
  return fail(
      Errc::timeout,
      "the gateway does not respond at its old or its new address; check its network connection and serial console");
}

int print_status(const FirmwareWork& work, const Result<std::string>& status) {
  return print_answer(status, work.admin.json, print_firmware);
}

Result<std::string> post(const FirmwareWork& work) {
  return ask_admin(work.admin.address, "POST", "/api/v1/firmware", Json{{"action", work.action}}.dump());
}

int show(const FirmwareWork& work) { return print_status(work, ask_firmware(work.admin.address)); }
int boot_other_slot(const FirmwareWork& work) { return print_status(work, change_slot(work)); }
int set_network(const FirmwareWork& work) { return print_status(work, change_network(work)); }
int clear_quarantine(const FirmwareWork& work) { return print_status(work, post(work)); }

int reset(const FirmwareWork& work) {
  if (work.erases) return print_answer(post(work), work.admin.json, print_reset);
  return wrong_usage("a reset erases all data, roles and keys on the gateway; add --erase-all-data to confirm");
}

int show_recovery_key(const FirmwareWork& work) {
  return print_answer(ask_admin(work.admin.address, "POST", "/api/v1/firmware/recovery-key", "{}"), work.admin.json,
                      print_recovery_key);
}

}  // namespace

void add_firmware(CommandLine& line) {
  Verb* command =
      line.add_verb("firmware", "show, update or roll back a gateway's firmware, or change its network settings");
  auto work = std::make_shared<FirmwareWork>();
  command->add_option(
      "file", &work->file,
      "for install, the update file; for network, a settings file in the format of network.txt on the boot partition");
  command->add_flag("--erase-all-data", work->erases, "confirm that reset may erase all data");
  add_admin_options(*command, work->admin);
  command->add_examples(
      {{"ringlet firmware install ringlet-qemu-arm64.update --host gateway.local --tls-ca ca.pem --user admin",
        "install a new version; the gateway rolls back automatically if it fails"},
       {"ringlet firmware network network.txt --host gateway.local --tls-ca ca.pem --user admin",
        "change the addresses, name, Wi-Fi, DNS server or time server"}});
  command->add_actions(
      work, {{"status", "", "show the version and slots", show},
             {"install", "FILE", "write an update to the other slot and boot it", boot_other_slot},
             {"rollback", "", "boot the other slot", boot_other_slot},
             {"network", "FILE", "apply new settings and keep them if the gateway stays reachable", set_network},
             {"reset", "[--erase-all-data]", "erase all data and return to factory state", reset},
             {"recovery-key", "", "print the recovery key of an encrypted gateway", show_recovery_key},
             {"clear-quarantine", "", "delete quarantined files", clear_quarantine}});
  command->tolerate(kEveryArgument);
}

}  // namespace ringlet::cli
