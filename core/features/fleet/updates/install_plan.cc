// Nobody watches an update from a hub, so the ring is compared with a healthy one instead of with its condition at the start.
#include "core/features/fleet/updates/install_plan.h"

#include <algorithm>

#include "core/base/numbers.h"

namespace ringlet {
namespace {

constexpr size_t kDownloadsCounted = 16;  // the newest ones; once there are so many, older updates are rejected
constexpr uint64_t kRetryBytes = 4 << 20;

InstallStep judge_gateway(const Result<UpdateManifest>& update, const RunningFirmware& firmware,
                          const InstallRecord& record, FormatVersion data) {
  using enum UpdateState;
  const bool was_tried = update && update->built_s == record.tried_s;
  if (!firmware.doing.empty() || !firmware.is_kept)
    return {was_tried ? installing : waiting, firmware.doing.empty() ? "the self-test has not passed" : firmware.doing};
  if (!update) return {rejected, update.error().detail};
  if (const Status fit = fits(*update, firmware.board, firmware.built_s, data); !fit)
    return {rejected, fit.error().detail};
  if (update->built_s == firmware.built_s) return {done};
  if (was_tried && (firmware.has_fallen_back || record.kept_s >= update->built_s))
    return {failed, "the gateway fell back to its previous system"};
  if (was_tried && !firmware.trouble.empty()) return {failed, firmware.trouble};
  if (was_tried && record.attempts >= kInstallAttemptsMax)
    return {failed, "the installation was interrupted too often"};
  if (update->built_s <= record.kept_s || update->built_s < record.tried_s)
    return {rejected, "the gateway has gone back from this or a newer system; offer a newer update"};
  return {};
}

std::optional<std::string> find_obstacle(const Ring& ring, NodeIndex next, std::span<const InstallResponse> nodes) {
  std::vector<NodeCondition> now(nodes.size()), healthy(nodes.size());
  for (size_t i = 0; i < nodes.size(); ++i) {
    now[i] = nodes[i].condition;
    healthy[i].up = nodes.size() > 1;  // a lone gateway may need the update because it is unhealthy
  }
  if (const Status stops = check_can_stop(next, ring, now); !stops) return stops.error().detail;
  if (auto regression = find_regression(ring, healthy, now)) return regression;
  for (size_t i = 0; i < nodes.size(); ++i)
    if (const auto holder = find_hint_holder(NodeIndex{static_cast<uint16_t>(i)}, ring, now))
      return "node " + ring.node(*holder).address + " still has hints to deliver";
  return std::nullopt;
}

}  // namespace

const char* name_of(UpdateState state) {
  constexpr const char* kNames[] = {"offered", "downloading", "waiting", "installing", "done", "rejected", "failed"};
  return kNames[static_cast<size_t>(state)];
}

void install_record_fields(Fields& f, InstallRecord& record) {
  f.version(1);
  f(record.kept_s, record.tried_s, record.attempts);
}

void install_request_fields(Fields& f, InstallRequest& request) {
  f.version(1);
  f.choice(request.action, InstallRequest::Action::install);
  f(request.offer, request.at, request.piece);
}

void install_response_fields(Fields& f, InstallResponse& response) {
  NodeCondition& node = response.condition;
  f.version(1);
  f(response.board, response.built_s);
  f.choice(response.state, UpdateState::failed);
  f.flags({&node.up, &node.serving, &node.takes_writes});
  f(response.detail, node.problems, node.unreachable, node.hints_for);
}

void download_record_fields(Fields& f, DownloadRecord& record) {
  f.version(1);
  f(record.offer, record.bytes, record.requested);
}

InstallResponse judge_update(const Result<UpdateManifest>& update, const RunningFirmware& firmware,
                             const InstallRecord& record, FormatVersion data) {
  InstallStep step = judge_gateway(update, firmware, record, data);
  return {firmware.board, firmware.built_s, step.state, std::move(step.detail)};
}

InstallStep next_install_step(const std::string& board, const Ring& ring, NodeIndex self,
                              std::span<const InstallResponse> nodes) {
  using enum UpdateState;
  MUST(nodes.size() == ring.nodes().size());
  const std::vector<NodeIndex> order = restart_order(ring, self, true);
  for (const UpdateState state : {failed, rejected, installing, waiting, offered, done})
    for (const NodeIndex index : order) {
      const InstallResponse& node = nodes[index.raw];
      if (node.state != state || (has_ended(state) && node.board != board)) continue;
      if (state == done) return {done};
      if (state != offered)
        return {state, (nodes.size() > 1 ? "node " + ring.node(index).address + ": " : "") + node.detail};
      if (auto obstacle = find_obstacle(ring, index, nodes)) return {waiting, *std::move(obstacle)};
      return {.node = index};
    }
  return {rejected, "the update is for " + board + ", and this site has no such gateway"};
}

bool DownloadRecord::may_request(const UpdateManifest& update) const {
  const std::pair key(update.built_s, update.board);
  if (const auto found = requested.find(key); found != requested.end())
    return found->second + kUpdateChunkBytes <= 3 * update.file_bytes() + kRetryBytes;
  return requested.size() < kDownloadsCounted || requested.begin()->first < key;
}

void DownloadRecord::count_request(const UpdateManifest& update, uint64_t request_bytes) {
  requested[{update.built_s, update.board}] += request_bytes;
  if (requested.size() > kDownloadsCounted) requested.erase(requested.begin());
}

uint64_t free_bytes_to_keep_download(const DiskSpace& space) {
  return std::min<uint64_t>(space.total_bytes / 4, 320 << 20);
}

Status check_room_for_download(const DiskSpace& space, uint64_t missing_bytes) {
  const uint64_t needed = missing_bytes + free_bytes_to_keep_download(space) / 5 * 6;
  if (space.free_bytes >= needed) return {};
  return fail(Errc::no_space, "the download needs " + byte_size(needed) + " of free space, but the disk has " +
                                  byte_size(space.free_bytes) + "; lower a retention limit or delete a snapshot");
}

Status check_budget_for_download(uint64_t budget_bytes, uint64_t used_bytes, uint64_t missing_bytes) {
  if (missing_bytes == 0 || used_bytes + 2 * missing_bytes <= budget_bytes) return {};
  return fail(Errc::overloaded, "the download of " + byte_size(missing_bytes) +
                                    " would take over half of what is left of this node's monthly bytes; raise it with "
                                    "`ringlet uplink set hub --monthly-bytes`");
}

}  // namespace ringlet
