// Reads a whole response into memory.
#include "cli/client/admin_client.h"

#include "cli/client/admin_response.h"

namespace ringlet::cli {

Result<std::string> ask_admin(const AdminAddress& address, const std::string& method, const std::string& path,
                              const std::string& body) {
  TRY(AdminResponse response, AdminResponse::open(address, method, path, body));
  return response.read_all();
}

}  // namespace ringlet::cli
