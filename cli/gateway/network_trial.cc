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

constexpr const char *kSettings = "/data/network.txt", *kTried = "/run/network.txt", *kProcess = "/run/network.pid";

void apply() {
  const std::string text = read_whole_file(kProcess).value_or("");
  pid_t process = 0;
  std::from_chars(text.data(), text.data() + text.size(), process);
  if (process > 1) kill(process, SIGTERM);
}

}  // namespace

bool is_network_on_trial() { return access(kTried, F_OK) == 0; }

http::NetworkSettings network_in_use() {
  return http::read_network_text(read_whole_file(is_network_on_trial() ? kTried : kSettings).value_or(""));
}

Status try_network(const std::string& text) {
  const http::NetworkSettings settings = http::read_network_text(text);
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
