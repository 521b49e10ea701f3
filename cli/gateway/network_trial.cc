// image/root/etc/network applies the settings when it starts, and init starts it again when it ends.
#include "cli/gateway/network_trial.h"

#include <unistd.h>

#include <charconv>
#include <csignal>

#include "cli/gateway/device.h"
#include "cli/gateway/stored_settings.h"
#include "net/client/whole_file.h"

namespace ringlet::cli {
namespace {

constexpr const char *kSettings = "/data/network.txt", *kTried = "/run/network.txt";

void apply() {
  for (const char* file : {"/run/network/port.pid", "/run/network/uplink.pid"}) {
    const std::string text = read_whole_file(file).value_or("");
    pid_t process = 0;
    std::from_chars(text.data(), text.data() + text.size(), process);
    if (process > 1) kill(process, SIGTERM);
  }
}

}  // namespace

bool is_network_on_trial() { return access(kTried, F_OK) == 0; }

http::NetworkSettings network_in_use() {
  return http::read_network_text(read_whole_file(is_network_on_trial() ? kTried : kSettings).value_or(""));
}

Status try_network(const std::string& text) {
  TRY(const auto settings, http::with_wifi_password(http::read_network_text(text), network_in_use()));
  TRY_STATUS(http::check_network(settings));
  TRY_STATUS(replace_file(kTried, http::network_text(settings)));
  apply();
  return {};
}

Status keep_tried_network() {
  TRY_STATUS(store_setting("network.txt", http::network_text(network_in_use())));
  unlink(kTried);
  return {};
}

void end_network_trial() {
  if (unlink(kTried) == 0) apply();
}

}  // namespace ringlet::cli
