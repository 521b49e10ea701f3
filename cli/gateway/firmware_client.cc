// Links to gateways are slow and break now and then, so an update travels in pieces, and each is retried.
#include "cli/gateway/firmware_client.h"

#include <unistd.h>

#include <chrono>

#include "cli/client/progress.h"
#include "cli/gateway/device.h"
#include "core/base/json.h"
#include "core/base/numbers.h"
#include "core/features/fleet/updates/update_file.h"

namespace ringlet::cli {
namespace {

using Json = nlohmann::json;

constexpr size_t kPieceBytes = 512 << 10;  // takes 10 seconds at 50 KB a second
constexpr int kAttemptsMax = 5;

}  // namespace

Result<std::string> FirmwareClient::status() const {
  TRY(std::string status, ask_("GET", "/firmware", {}));
  if (status != "null\n") return status;
  return fail(Errc::not_found,
              "this node is not a gateway running the Ringlet firmware image, so it has no firmware to manage");
}

Status FirmwareClient::send_piece(const std::string& target, const std::string& piece) const {
  for (int attempt = 1;; ++attempt) {
    const auto answer = ask_("POST", target, piece);
    if (answer) return {};
    if (attempt == kAttemptsMax) return fail(answer.error());
    sleep(1);
  }
}

Status FirmwareClient::upload(const std::string& path, const std::string& route, bool may_be_setup) const {
  TRY(const Device file, Device::open(path, O_RDONLY));
  const off_t end = lseek(file.descriptor(), 0, SEEK_END);
  if (end <= 0) return fail(Errc::invalid, path + " is empty");
  TRY(const Bytes head, file.read(0, kUpdateHeadBytes));
  if (const auto manifest =
          read_unverified_update_head(head, may_be_setup ? kind_of_update(head) : UpdateKind::firmware);
      !manifest)
    return fail(Errc::io, path + ": " + manifest.error().detail + "; use the file ringlet-BOARD.update" +
                              (may_be_setup ? ", or sign a setup with `ringlet rollout sign` first" : ""));
  Progress progress("sending", false);
  for (uint64_t at = 0; at < static_cast<uint64_t>(end);) {
    TRY(const Bytes piece, file.read(at, kPieceBytes));
    if (piece.empty()) return fail(Errc::io, path + " became shorter while it was being sent");
    TRY_STATUS(send_piece(route + "?at=" + std::to_string(at), piece));
    at += piece.size();
    progress.update(at, static_cast<uint64_t>(end), 0);
  }
  progress.clear();
  return {};
}

// The gateway reboots meanwhile, so a request that fails is no error.
Result<std::string> FirmwareClient::wait_until_idle(uint32_t timeout_s) const {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(timeout_s);
  while (std::chrono::steady_clock::now() < deadline) {
    sleep(1);
    auto now = status();
    const Json json = now ? Json::parse(*now, nullptr, false) : Json();
    if (json.is_object() && json.value("doing", "?").empty()) return now;
  }
  return fail(Errc::timeout, "the gateway has not finished restarting after " + rough_span(timeout_s) +
                                 "; check its power, network and serial console");
}

Result<std::string> FirmwareClient::change_slot(const std::string& action, uint32_t timeout_s) const {
  TRY(const std::string before, status());
  TRY_STATUS(ask_("POST", "/firmware", Json{{"action", action}}.dump()));
  TRY(std::string after, wait_until_idle(timeout_s));
  const Json was = Json::parse(before), is = Json::parse(after);
  if (const std::string trouble = is.at("trouble"); !trouble.empty()) return fail(Errc::io, trouble);
  if (was.at("slot") == is.at("slot") && is.value("spare", "failed") != "failed")
    return fail(Errc::io,
                "the gateway was interrupted, perhaps by a power cut, and still runs the same slot; try again");
  if (was.at("slot") == is.at("slot"))
    return fail(Errc::io,
                "the firmware in the other slot failed to boot or failed its self-test; the gateway rolled back to the "
                "previous slot");
  return after;
}

}  // namespace ringlet::cli
