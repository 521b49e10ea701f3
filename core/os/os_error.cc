// One table from errno to our codes, and one to what an operator can do about it.
#include "core/os/os_error.h"

#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace ringlet {

static Errc code_of(int error_number) {
  switch (error_number) {
    case ENOSPC:
    case EDQUOT:
      return Errc::no_space;
    case ENOENT:
      return Errc::not_found;
    case EEXIST:
      return Errc::exists;
    default:
      return Errc::io;
  }
}

static const char* server_advice(int error_number) {
  switch (error_number) {
    case ENOSPC:
    case EDQUOT:
      return " (free some space, or move the data directory to a larger disk)";
    case EACCES:
    case EPERM:
      return " (give the user that runs ringlet read and write access)";
    case EROFS:
      return " (mount it writable, or choose another directory)";
    case EMFILE:
    case ENFILE:
      return " (raise the limit of open files)";
    default:
      return "";
  }
}

static const char* gateway_advice(int error_number) {
  if (code_of(error_number) == Errc::no_space) return " (`ringlet status` says how to free space)";
  if (error_number == EROFS) return " (switch the gateway off and on; if the error returns, replace the card)";
  return *server_advice(error_number) != '\0' ? " (switch the gateway off and on)" : "";
}

HostKind host_kind() {
  const int error_number = errno;                                         // the caller may be about to read it
  static const bool is_gateway = access("/dev/ringlet-disk", F_OK) == 0;  // the image creates it at boot
  errno = error_number;
  return is_gateway ? HostKind::gateway : HostKind::server;
}

std::unexpected<Error> system_failure(int error_number, const std::string& what, const std::string& path,
                                      HostKind host) {
  const char* advice = host == HostKind::gateway ? gateway_advice(error_number) : server_advice(error_number);
  const char* words = strerrordesc_np(error_number);
  return fail(code_of(error_number),
              "cannot " + what + " " + path + ": " + (words != nullptr ? words : "unknown error") + advice);
}

}  // namespace ringlet
