// Sends a request to a node's HTTP port, for callers that read the response as it arrives.
#pragma once

#include "cli/client/admin_client.h"
#include "net/client/http_client.h"

namespace ringlet::cli {

inline constexpr size_t kAnswerBytesMax = 64U << 20;  // that a command holds at a time

class AdminResponse {
 public:
  // The errors are those of ask_admin().
  static Result<AdminResponse> open(const AdminAddress& address, const std::string& method, const std::string& path,
                                    const std::string& body);
  Result<Bytes> read() { return explained(response_->loop().run(response_->read())); }  // empty at the end
  Result<Bytes> read_all() { return explained(response_->loop().run(response_->read_all(kAnswerBytesMax))); }

 private:
  Result<Bytes> explained(Result<Bytes> read) const;

  std::string where_;
  std::unique_ptr<client::HttpResponse> response_;
};

}  // namespace ringlet::cli
