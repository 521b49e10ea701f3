// The upload comes before the last check of the ring, because it may take minutes.
#include "cli/rolling/update_operation.h"

#include "cli/gateway/device.h"
#include "core/base/json.h"

namespace ringlet::cli {

using Json = nlohmann::json;

Result<std::unique_ptr<NodeOperation>> UpdateOperation::open(const RingClient& ring, const std::string& path,
                                                             uint32_t timeout_s) {
  TRY(const Device file, Device::open(path, O_RDONLY));
  TRY(const Bytes head, file.read(0, kUpdateHeadBytes));
  auto manifest = read_unverified_update_head(head);
  if (!manifest) return fail(Errc::invalid, path + ": " + manifest.error().detail);
  return std::make_unique<UpdateOperation>(ring, path, *std::move(manifest), timeout_s);
}

FirmwareClient UpdateOperation::gateway(NodeIndex node) const {
  return FirmwareClient([this, node](const char* method, const std::string& path, const std::string& body) {
    return ring_.ask_any_release(node, method, path, body);
  });
}

Status UpdateOperation::plan(RollingStep& step, const RingSurvey&) {
  step.method = "firmware";
  step.to = manifest_.version;
  const auto text = gateway(step.node).status();
  if (!text && text.error().code == Errc::not_found)
    return fail(Errc::invalid,
                "it is not a gateway. Name the gateways with --nodes, and use `ringlet ring restart` for the others");
  if (!text) return fail(text.error());
  const Json status = Json::parse(*text);
  step.from = status.at("version");
  const uint64_t built_s = status.at("built_s");
  if (const std::string doing = status.at("doing"); !doing.empty())
    return fail(Errc::invalid,
                "the gateway is busy (" + doing + "). Try again when `ringlet firmware` shows that it is done");
  TRY_STATUS(fits(manifest_, status.at("board"), built_s, kFirstFormat));  // the gateway checks its own data format
  if (step.from == manifest_.version && built_s == manifest_.built_s) step.state = RollingStep::State::skipped;
  return {};
}

Status UpdateOperation::prepare(const RollingStep& step) {
  report_progress("  uploading the update");
  return gateway(step.node).upload(path_);
}

Status UpdateOperation::begin(RollingStep& step, const RingSurvey&) {
  report_progress("  installing version " + step.to + " and rebooting");
  TRY_STATUS(gateway(step.node).change_slot("install", timeout_s_));
  return {};
}

}  // namespace ringlet::cli
