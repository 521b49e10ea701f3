// Pieces come in order, and one may come twice: whoever got no answer sends it again. An order is there whole or not at all.
#include "net/admin/firmware_requests.h"

#include <algorithm>

#include "core/base/json.h"
#include "core/env/run_on.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"
#include "net/admin/network_settings.h"

namespace ringlet::http {
namespace {

using Json = nlohmann::ordered_json;

constexpr const char* kRecoveryKeyFile = "firmware/recovery-key";

constexpr BodyCondition kSetsNetwork{"for `network`",
                                     [](const Json& body) { return member_of(body, "action") == "network"; }};

Result<std::string> firmware_text(Disk& disk) {
  TRY(const bool is_gateway, disk.exists(kFirmwareStatus));
  if (!is_gateway) return dump(nullptr);
  TRY(const bool is_ordered, disk.exists(kFirmwareOrder));  // first: root sets `doing` before it removes the order
  TRY(const std::string text, read_firmware_file(disk, kFirmwareStatus));
  auto status = Json::parse(text, nullptr, false);
  if (!status.is_object()) return fail(Errc::busy, "the gateway is still starting; retry shortly");
  if (is_ordered) status["doing"] = "about to start";
  status["encryption"] = read_firmware_file(disk, "firmware/encryption").value_or("");
  status["usb"] = read_firmware_file(disk, "firmware/usb").value_or("");
  status["port_state"] = read_firmware_file(disk, "firmware/port").value_or("");
  status["uplink_state"] = read_firmware_file(disk, "firmware/uplink").value_or("");
  return dump(status);
}

Result<std::string> keep_piece(Disk& disk, uint64_t at, BytesView piece) {
  TRY_STATUS(write_update_piece(disk, at, piece));
  return dump(Json{{"bytes", at + piece.size()}});
}

Result<std::string> read_recovery_key(Disk& disk) {
  TRY_STATUS(expect_gateway(disk));
  TRY(const bool has_key, disk.exists(kRecoveryKeyFile));
  if (!has_key) return fail(Errc::not_found, "this gateway has no recovery key, because its data is not encrypted");
  TRY(const std::string key, read_firmware_file(disk, kRecoveryKeyFile));
  return dump(Json{{"recovery_key", key}});
}

Status empty_directory(Disk& disk, const std::string& path) {
  TRY(const auto names, disk.list(path));
  for (const std::string& name : names) {
    const std::string entry = path + "/" + name.substr(0, name.find('/'));
    if (name.ends_with('/')) TRY_STATUS(empty_directory(disk, entry));
    TRY_STATUS(disk.remove(entry));
  }
  return disk.sync_directory(path);
}

Result<std::string> clear_quarantine(Disk& disk) {
  TRY(const bool exists, disk.exists("quarantine"));
  if (exists) TRY_STATUS(empty_directory(disk, "quarantine"));
  return firmware_text(disk);
}

Result<std::string> leave_order(Disk& disk, const Json& json) {
  TRY_STATUS(expect_gateway(disk));
  const std::string action = string_of(json, "action");
  if (action == "clear-quarantine") return clear_quarantine(disk);
  std::string order = action;
  if (action == "network") {
    TRY(const NetworkSettings settings, read_network_json(json.value("network", Json())));
    order += "\n" + network_text(settings);
  }
  TRY_STATUS(write_firmware_order(disk, order));
  return firmware_text(disk);
}

// The disk may make these wait.
Task<Response> on_disk(Env& env, std::function<Result<std::string>(Disk&)> work) {
  const auto with_disk = [&] { return work(env.disk); };
  Result<std::string> done = co_await run_on(env.asked, with_disk);
  co_return answer(std::move(done));
}

Task<Response> take_piece(const Call& call, Env& env) {
  const auto keep = [&call](Disk& disk) {
    return keep_piece(disk, count_of(call.query, "at").value_or(0), call.request.body);
  };
  co_return co_await on_disk(env, keep);
}

}  // namespace

void add_firmware_requests(Routes& routes, Env& env) {
  routes.add(RouteSpec("GET", "/api/v1/firmware", Need::login, "Reports the state of a gateway's firmware.")
                 .responds(field::any.map().or_null())
                 .returns("null if the node is not a gateway. Otherwise `version`, `board`, `built_s`, `slot`, `next`, "
                          "`kept` (the running slot passed its self-test), "
                          "`spare` (the other slot: `none`, `whole` or `failed`), `doing` (the running task, or "
                          "empty), `trouble` (why the last task failed, or empty), `network` (with an empty "
                          "`wifi_password`; its `port` and `uplink` are `ethernetN`, `wifi` or `modem`), "
                          "`port_state` and `uplink_state` (link and address in words, or empty), "
                          "`network_on_trial`, `encryption` (the cipher, or empty) and `usb` (the "
                          "directory of a backup stick, or empty)."),
             [&env](const Request&) { return on_disk(env, firmware_text); });
  routes.add(RouteSpec("POST", "/api/v1/firmware/update", Need::administrator,
                       "Uploads part of an update file. The body is the raw bytes, at most 1 MiB. Send the parts in "
                       "order; repeating one is safe.")
                 .parameter("at", field::integer, "Offset of this part in the file. Default: 0.")
                 .raw_body("application/octet-stream")
                 .returns("`bytes` received so far."),
             [&env](const Call& call) { return take_piece(call, env); });
  routes.add(RouteSpec("POST", "/api/v1/firmware/recovery-key", Need::administrator,
                       "Returns the recovery key of an encrypted gateway, and records that in the audit log.")
                 .returns("`recovery_key`."),
             [&env](const Request&) { return on_disk(env, read_recovery_key); });
  routes.add(
      RouteSpec("POST", "/api/v1/firmware", Need::administrator,
                "Starts a firmware task in the background. Poll GET for the outcome.")
          .field("action", field::string.required().one_of("install|rollback|reset|network|keep|clear-quarantine"),
                 "`install` the uploaded update, `rollback` to the other slot, `reset` (erases all data), test new "
                 "`network` settings, `keep` the settings being tested, or `clear-quarantine` (deletes quarantined "
                 "files).")
          .field("network", field::string.map().unlogged().used(kSetsNetwork),
                 "For `network`: the strings `name`, `address`, `router`, `dns`, `time`, `port`, `uplink`, "
                 "`uplink_address`, `uplink_router`, `wifi_name`, `wifi_password` and `wifi_country`.")
          .example(R"({"action": "install"})")
          .returns("The same as GET."),
      [&env](const Call& call) { return on_disk(env, [&call](Disk& disk) { return leave_order(disk, call.body); }); });
}

}  // namespace ringlet::http
