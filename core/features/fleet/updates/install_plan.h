// A site's decisions about an offered update, and the records and peer messages that they are made from. Pure.
//
// Always holds, whatever the hub sends
//   - a gateway installs only a signed update for its board that is newer than every system that it has kept or tried
//   - it never installs an update again after falling back from it, and begins at most kInstallAttemptsMax times after power cuts
//   - a node requests at most three times the size of each signed update, plus 4 MiB
//   - a gateway of a ring is stopped only while all nodes are up, healthy and idle, and hold no hints
//
// Encodings, version 1: as the field functions list them (core/base/fields.h).
#pragma once

#include "core/features/fleet/updates/firmware_files.h"
#include "core/features/fleet/updates/update_file.h"
#include "core/replication/rules/restart_plan.h"

namespace ringlet {

inline constexpr FormatVersion kHubUpdatesFormat{3};
inline constexpr uint8_t kInstallAttemptsMax = 3;

const char* name_of(UpdateState state);
inline bool has_ended(UpdateState state) { return state >= UpdateState::done; }

// Each gateway stores this in metadata.db.
struct InstallRecord {
  uint64_t kept_s = 0, tried_s = 0;  // build times of the newest system that it has kept, and begun to install
  uint8_t attempts = 0;              // at tried_s
};
void install_record_fields(Fields& f, InstallRecord& record);

// From the node that reports to the hub, to each node of its site.
struct InstallRequest {
  enum class Action : uint8_t { survey, lock, write, install };  // `lock` and `install` include a survey
  Action action = Action::survey;
  UpdateOffer offer{};
  uint64_t at = 0;
  Bytes piece{};
};
void install_request_fields(Fields& f, InstallRequest& request);

struct InstallResponse {
  std::string board{};
  uint64_t built_s = 0;
  UpdateState state = UpdateState::offered;  // `offered`: nothing on this node speaks against the request
  std::string detail{};
  NodeCondition condition{};
};
void install_response_fields(Fields& f, InstallResponse& response);

// `update` is the result of the signature check. The response has no condition yet.
InstallResponse judge_update(const Result<UpdateManifest>& update, const RunningFirmware& firmware,
                             const InstallRecord& record, FormatVersion data);

struct InstallStep {
  UpdateState state = UpdateState::offered;  // of the site; `offered`: install on `node`
  std::string detail{};
  NodeIndex node{};
};
// `nodes` is by NodeIndex. The node `self` has the file, and so comes last.
InstallStep next_install_step(const std::string& board, const Ring& ring, NodeIndex self,
                              std::span<const InstallResponse> nodes);

// The node that downloads stores this in metadata.db.
struct DownloadRecord {
  UpdateOffer offer;
  uint64_t bytes = 0;                                              // of its file, which are synced
  std::map<std::pair<uint64_t, std::string>, uint64_t> requested;  // bytes, by build time and board

  bool may_request(const UpdateManifest& update) const;
  void count_request(const UpdateManifest& update, uint64_t request_bytes);
};
void download_record_fields(Fields& f, DownloadRecord& record);

// A download is deleted below this free space, which is more than the amount at which uplinks give up their backlog.
uint64_t free_bytes_to_keep_download(const DiskSpace& space);
Status check_room_for_download(const DiskSpace& space, uint64_t missing_bytes);  // Errc::no_space
// A download may take half of what is left of the node's monthly bytes, so that it does not hold back readings.
Status check_budget_for_download(uint64_t budget_bytes, uint64_t used_bytes, uint64_t missing_bytes);

}  // namespace ringlet
