// The code that makes, moves and destroys errors, once for the whole program.
#include "core/base/result.h"

namespace ringlet {

Error::Error(Errc code, std::string detail) : code(code), detail(std::move(detail)) {}
Error::Error(Errc code, std::string detail, ErrorPayload payload)
    : code(code), detail(std::move(detail)), payload(std::move(payload)) {}
Error::Error() = default;
Error::Error(const Error&) = default;
Error::Error(Error&&) noexcept = default;
Error& Error::operator=(const Error&) = default;
Error& Error::operator=(Error&&) noexcept = default;
Error::~Error() = default;

std::unexpected<Error> fail(Errc code, const char* detail) { return fail(code, std::string(detail)); }
std::unexpected<Error> fail(Errc code, std::string detail) { return fail(Error(code, std::move(detail))); }
std::unexpected<Error> fail(Errc code, std::string detail, ErrorPayload payload) {
  return fail(Error(code, std::move(detail), std::move(payload)));
}
std::unexpected<Error> fail(Error error) { return std::unexpected<Error>(std::move(error)); }
std::unexpected<Error> invalid(const char* detail) { return fail(Errc::invalid, detail); }
std::unexpected<Error> invalid(std::string detail) { return fail(Errc::invalid, std::move(detail)); }

}  // namespace ringlet
