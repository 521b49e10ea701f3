// The command line with which a node imports an upload, and what that command's output means. Pure.
//
// Always holds
//   - a user's flags describe the file or the table. None names a path, a host or a login
//   - what is kept of the output is bounded
#pragma once

#include "cli/client/child_process.h"

namespace ringlet::cli {

// In the child's working directory. Its messages begin with the file's name.
inline constexpr const char *kUploadedFile = "the file", *kRejectedFile = "rejected";

struct OwnPorts {
  std::string cql_host, http_host;  // as they are bound
  uint16_t cql = 0, http = 0;
};

struct ImportWish {
  std::string into;
  std::vector<std::string> flags;
  bool is_dry_run = false;
};

Result<ChildCommand> import_command(const ImportWish& wish, const OwnPorts& ports);

struct ImportOutput {
  void feed(std::string_view text);

  std::vector<std::string> messages;
  std::string progress, result, error;
  std::string unfinished_line;
};

}  // namespace ringlet::cli
