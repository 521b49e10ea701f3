// A request to this node itself is encoded too, so that a lone gateway and a ring take the same path.
#include "core/features/fleet/updates/installer.h"

#include "core/catalog/catalog_retry.h"
#include "core/env/run_on.h"
#include "core/features/fleet/updates/firmware_files.h"
#include "core/features/health/own_condition.h"
#include "core/features/jobs/ring_jobs.h"
#include "core/replication/rules/node_info.h"

namespace ringlet {
namespace {

constexpr const char *kUpdatesAllowedEntry = "updates/allowed", *kInstallSetting = "update-install";
constexpr Duration kInstallerTimeout = seconds(10);

Bytes in_update_envelope(BytesView body) {
  Bytes bytes = begin_envelope(PeerTag::updates).append(body);
  seal_envelope(bytes);
  return bytes;
}

BytesView out_of_update_envelope(BytesView bytes) {
  return open_envelope(bytes, PeerTag::updates) ? bytes.substr(kPeerMessageTagOffset + 1) : BytesView();
}

InstallResponse waiting_because(std::string why) { return {.state = UpdateState::waiting, .detail = std::move(why)}; }

}  // namespace

bool allows_hub_updates(const Catalog& catalog) { return catalog.entries()->contains(kUpdatesAllowedEntry); }

Task<Status> allow_hub_updates(Catalog& catalog, bool is_allowed) {
  EntryPlan plan = [&catalog, is_allowed](const Schema&, const CatalogEntries&) -> Result<SetEntry> {
    TRY_STATUS(require_format(catalog.format(), kHubUpdatesFormat, "updating from a hub"));
    return SetEntry{kUpdatesAllowedEntry, is_allowed ? std::optional<Bytes>("\1") : std::nullopt};
  };
  return change_entry(catalog, "updating from a hub", std::move(plan));
}

Task<InstallResponse> UpdateInstaller::ask(NodeId node, const InstallRequest& request) {
  PeerRequest message{node, Traffic::bulk, in_update_envelope(encode_record(request, install_request_fields)),
                      node_.env().clock.now() + kInstallerTimeout};
  Result<Bytes> bytes;
  if (node == node_.info().host_id)
    bytes = co_await answer(std::move(message));
  else
    bytes = co_await node_.env().net.call(node, message.traffic, std::move(message.bytes), message.deadline);
  auto response =
      decode_record<InstallResponse>(out_of_update_envelope(bytes.value_or("")), install_response_fields, "");
  co_return response ? *std::move(response) : waiting_because("it does not respond");
}

Task<Bytes> UpdateInstaller::answer(PeerRequest request) {
  auto decoded = decode_record<InstallRequest>(out_of_update_envelope(request.bytes), install_request_fields, "");
  Result<InstallResponse> response = fail(Errc::busy, "it cannot take the request now");
  if (decoded && allows_hub_updates(node_.catalog()) && !std::exchange(is_busy_, true)) {
    response = co_await carry_out(request.from, *std::move(decoded));
    is_busy_ = false;
  }
  if (!response) response = waiting_because(response.error().detail);
  co_return in_update_envelope(encode_record(*response, install_response_fields));
}

Task<Result<InstallResponse>> UpdateInstaller::carry_out(NodeId from, InstallRequest request) {
  using enum InstallRequest::Action;
  Env& env = node_.env();
  if (request.action != survey)
    CO_TRY_STATUS(node_.service<RingJobs>().hold_lock(JobKind::rolling_restart, to_string(from)));
  RunningFirmware firmware;
  Result<UpdateManifest> update;
  const auto use_files = [&]() -> Status {
    TRY(firmware, read_running_firmware(env.disk));
    if (request.action != write) {
      update = read_update_head(head_of(request.offer), trusted_key_);
      return {};
    }
    if (!firmware.doing.empty()) return fail(Errc::busy, firmware.doing);
    return write_update_piece(env.disk, request.at, request.piece);
  };
  CO_TRY_STATUS(co_await run_on(env.asked, use_files));
  if (request.action == write) co_return InstallResponse{};

  CO_TRY(const auto stored, co_await node_.local().setting(kInstallSetting));
  const Bytes before = stored.value_or(encode_record(InstallRecord{}, install_record_fields));
  CO_TRY(auto record,
         decode_record<InstallRecord>(before, install_record_fields, "metadata.db: the installed updates"));
  InstallResponse response = judge_update(update, firmware, record, node_.catalog().format());
  CO_TRY(response.condition, co_await own_condition(node_, node_.service<HealthMonitor>()));
  const bool installs = request.action == install && response.state == UpdateState::offered;
  if (firmware.is_kept) record.kept_s = std::max(record.kept_s, firmware.built_s);
  if (installs) {
    if (std::exchange(record.tried_s, update->built_s) != update->built_s) record.attempts = 0;
    ++record.attempts;
  }
  if (Bytes after = encode_record(record, install_record_fields); after != before)
    CO_TRY_STATUS(co_await node_.local().set_setting(kInstallSetting, std::move(after)));
  if (!installs) co_return response;
  env.log.info("update", "installing version " + update->version + ", which the hub has offered");
  const auto order = [&env] { return write_firmware_order(env.disk, "install"); };
  CO_TRY_STATUS(co_await run_on(env.asked, order));
  co_return response;
}

}  // namespace ringlet
