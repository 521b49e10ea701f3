// FirmwareClient: a gateway's firmware as `ringlet firmware` and `ringlet ring update` reach it, through the node's admin API.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "core/base/result.h"

namespace ringlet::cli {

class FirmwareClient {
 public:
  // Sends a request to the gateway. `path` is what follows /api/v1.
  using Ask = std::function<Result<std::string>(const char* method, const std::string& path, const std::string& body)>;
  explicit FirmwareClient(Ask ask) : ask_(std::move(ask)) {}

  Result<std::string> status() const;  // JSON (net/admin/firmware_requests.h). Errc::not_found: the node is no gateway
  Status upload(const std::string& path, const std::string& route = "/firmware/update",
                bool may_be_setup = false) const;

  // `action` is install or rollback. Returns the status once the other slot runs and has passed its self-test.
  Result<std::string> change_slot(const std::string& action, uint32_t timeout_s) const;

 private:
  Status send_piece(const std::string& target, const std::string& piece) const;
  Result<std::string> wait_until_idle(uint32_t timeout_s) const;

  Ask ask_;
};

}  // namespace ringlet::cli
