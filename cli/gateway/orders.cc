// An order is taken away before its work begins: what was cut short is told at the next start, and never begins by itself.
#include "cli/gateway/orders.h"

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>

#include "cli/gateway/device.h"
#include "cli/gateway/network_trial.h"
#include "core/base/json.h"
#include "net/admin/firmware_requests.h"
#include "net/admin/gateway_slots.h"
#include "net/client/whole_file.h"

namespace ringlet::cli {
namespace {

constexpr const char* kKeyStickMissing = "/run/key-stick-missing";  // written by image/root/etc/devices
constexpr unsigned kLookEverySeconds = 1;
constexpr unsigned kNetworkTakesSeconds = 5;  // until nobody is answered by the old settings any more

std::string path_of(const char* name) { return std::string("/data/ringlet/") + name; }

struct Order {
  std::string action, text;  // the text is what stood behind the action's line
};

bool is_ordered() { return access(path_of(kFirmwareOrder).c_str(), F_OK) == 0; }

// Takes an order away. Where there is none that can be read it has no action.
Order take_order() {
  const std::string path = path_of(kFirmwareOrder);
  const auto read = read_whole_file(path, http::kFirmwareOrderBytesMax);
  unlink(path.c_str());
  const std::string text = read.value_or("");
  const size_t end = std::min(text.find('\n'), text.size());
  return {text.substr(0, end), text.substr(std::min(end + 1, text.size()))};
}

// Whoever can ask for it has reached the gateway by its new settings. Any other order ends the trial, and is not done.
Status change_network(const Firmware& firmware, const std::string& settings) {
  TRY_STATUS(try_network(settings));
  sleep(kNetworkTakesSeconds);
  TRY_STATUS(tell(firmware, "testing new network settings"));
  for (uint32_t waited_s = 0; waited_s < kNetworkTrialSeconds; waited_s += kLookEverySeconds) {
    sleep(kLookEverySeconds);
    const Order order = take_order();
    if (order.action == "keep") return keep_tried_network();
    if (!order.action.empty()) break;
  }
  return fail(Errc::timeout, "the new network settings were not confirmed in time; the previous settings are restored");
}

Status install_update(const Firmware& firmware) {
  uint64_t told = 0;
  const Status done = install(firmware, path_of(kFirmwareUpdate), [&](uint64_t written, uint64_t total) {
    const uint64_t percent = written * 100 / total;
    if (percent == told) return;
    told = percent;
    (void)tell(firmware, "installing the update: " + std::to_string(percent) + "%");
  });
  unlink(path_of(kFirmwareUpdate).c_str());
  return done;
}

Status carry_out(const Order& order, const Firmware& firmware) {
  if ((order.action == "install" || order.action == "rollback") && access(kKeyStickMissing, F_OK) == 0) {
    unlink(path_of(kFirmwareUpdate).c_str());
    return fail(Errc::invalid, "the gateway needs its key stick to reboot: plug the stick in, and try again");
  }
  if (order.action == "install") return install_update(firmware);
  if (order.action == "rollback") return roll_back(firmware);
  if (order.action == http::kDisableSpareOrder) return disable_spare(firmware);
  if (order.action == "reset") return reset();
  if (order.action == "network") return change_network(firmware, order.text);
  if (order.action == "keep") return fail(Errc::invalid, "no network settings are awaiting confirmation");
  return fail(Errc::invalid,
              "unknown firmware action");  // whose words may come from any file that it was a link to
}

void restart_machine() {
  kill(1, SIGTERM);      // so busybox's init is asked for it
  while (true) pause();  // until it ends this
}

}  // namespace

Status tell(const Firmware& firmware, const std::string& doing, const std::string& trouble) {
  constexpr const char* kSpareWords[] = {"none", "whole", "failed"};
  const nlohmann::ordered_json json = {{"version", firmware.version},
                                       {"board", firmware.board},
                                       {"built_s", firmware.built_s},
                                       {"slot", std::string(1, firmware.running_slot)},
                                       {"next", std::string(1, firmware.state.slot)},
                                       {"spare", kSpareWords[static_cast<size_t>(firmware.state.spare)]},
                                       {"kept", is_kept(firmware)},
                                       {"doing", doing},
                                       {"trouble", trouble},
                                       {"network", http::network_json(network_in_use())},
                                       {"network_on_trial", is_network_on_trial()}};
  return replace_file(path_of(kFirmwareStatus),
                      json.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace));
}

Status obey_orders() {
  end_network_trial();  // of one that was cut short
  while (true) {
    while (!is_ordered()) sleep(kLookEverySeconds);
    TRY(const Firmware firmware, read_firmware());
    TRY_STATUS(tell(firmware, "beginning"));
    const Order order = take_order();
    const Status done = carry_out(order, firmware);
    if (!done) std::fprintf(stderr, "Ringlet: %s\n", done.error().detail.c_str());  // the console
    end_network_trial();  // kept or not: none outlasts its order
    const bool starts_anew = done && order.action != "network" && order.action != http::kDisableSpareOrder;
    TRY(const Firmware after, read_firmware());
    (void)tell(after, starts_anew ? "restarting" : "", done ? "" : done.error().detail);
    if (starts_anew) restart_machine();
  }
}

}  // namespace ringlet::cli
