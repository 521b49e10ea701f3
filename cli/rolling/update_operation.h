// UpdateOperation: installs a firmware update on a gateway. A gateway that already runs it is skipped, so the command can be repeated.
//
// The manifest is read here only to plan. Each gateway verifies the signature itself before it writes anything.
#pragma once

#include <memory>

#include "cli/gateway/firmware_client.h"
#include "cli/rolling/rolling.h"
#include "core/features/fleet/updates/update_file.h"

namespace ringlet::cli {

class UpdateOperation final : public NodeOperation {
 public:
  static Result<std::unique_ptr<NodeOperation>> open(const RingClient& ring, const std::string& path,
                                                     uint32_t timeout_s);
  UpdateOperation(const RingClient& ring, std::string path, UpdateManifest manifest, uint32_t timeout_s)
      : ring_(ring), path_(std::move(path)), manifest_(std::move(manifest)), timeout_s_(timeout_s) {}

  Status plan(RollingStep& step, const RingSurvey& survey) override;
  Status prepare(const RollingStep& step) override;
  Status begin(RollingStep& step, const RingSurvey& survey) override;

 private:
  FirmwareClient gateway(NodeIndex node) const;

  const RingClient& ring_;
  const std::string path_;
  const UpdateManifest manifest_;
  const uint32_t timeout_s_;
};

}  // namespace ringlet::cli
