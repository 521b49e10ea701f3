// Result: how errors of the world travel. Errors are what the world does to us; MUST is for what we do to ourselves.
// No exception crosses a function of core/.
//
//   Result<Row> read(...);
//   TRY(auto row, read(...));              // returns the error to the caller, or names the value
//   CO_TRY(auto row, co_await read(...));  // the same inside a coroutine
//   TRY_STATUS(check(...));  CO_TRY_STATUS(co_await sync());
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <utility>
#include <vector>

namespace ringlet {

// For the program; Error::detail is for people. Where a client sees the error, net/cql maps the code to the protocol's.
enum class Errc : uint8_t {
  // the disk and the process
  corrupt,    // bytes that fail their checksum or make no sense: unknown, never "absent"
  io,         // the disk answered with an error
  no_space,   // the disk is full
  not_found,  // no such file
  exists,     // such a file is already there
  // conflicts, which pass: see is_conflict()
  busy,             // another operation is in progress
  locked,           // another process holds the lock or the port
  stale_ring,       // the request was routed by another version of the ring than the replica has: route it again
  schema_conflict,  // the change was planned against an older schema: plan it again
  would_block,      // the operation cannot complete without waiting: use its waiting form
  // requests
  cancelled,   // the caller went away or the node stops
  timeout,     // the deadline passed: for a write, nobody knows whether it happened
  overloaded,  // a bound was reached
  // what a client is told
  invalid,          // 0x2200
  syntax,           // 0x2000
  unauthorized,     // 0x2100
  bad_credentials,  // 0x0100
  config,           // 0x2300
  already_exists,   // 0x2400
  unprepared,       // 0x2500
  protocol,         // 0x000A
  unavailable,      // 0x1000
  truncate_failed,  // 0x1003
  function_failed,  // 0x1400
  tombstones,       // 0x1300 with reason 1: a read met more tombstones than it may
};

// Peer messages, the CQL protocol and HTTP each have one code for all of these.
constexpr bool is_conflict(Errc code) { return code >= Errc::busy && code <= Errc::would_block; }

struct Error;
struct Timeout;

// Nothing, or one of the types in core/base/error_payload.h. Include that header to set or read a payload.
class ErrorPayload {
 public:
  ErrorPayload() = default;
  template <class T>
  ErrorPayload(T value);
  ErrorPayload(const ErrorPayload& other);
  ErrorPayload(ErrorPayload&& other) noexcept : value_(std::exchange(other.value_, nullptr)) {}
  ErrorPayload& operator=(ErrorPayload other) noexcept;
  ~ErrorPayload();

  template <class T>
  const T* get() const;  // null unless the payload is a T

 private:
  friend Timeout& timeout_of(Error& error);
  struct Value;
  Value* value_ = nullptr;
};

struct Error {
  // Not inline: thousands of places pass errors on, and copies of this code in each would be a twentieth of the binary.
  Error();
  Error(Errc code, std::string detail);
  Error(Errc code, std::string detail, ErrorPayload payload);
  Error(const Error&);
  Error(Error&&) noexcept;
  Error& operator=(const Error&);
  Error& operator=(Error&&) noexcept;
  ~Error();

  Errc code{};
  std::string detail;  // for people: what failed, why, and what to do. No code depends on its wording
  ErrorPayload payload;
};

template <class T>
using Result = std::expected<T, Error>;
using Status = Result<void>;

[[gnu::cold]] std::unexpected<Error> fail(Errc code, const char* detail);
[[gnu::cold]] std::unexpected<Error> fail(Errc code, std::string detail);
[[gnu::cold]] std::unexpected<Error> fail(Errc code, std::string detail, ErrorPayload payload);
[[gnu::cold]] std::unexpected<Error> fail(Error error);
[[gnu::cold]] std::unexpected<Error> invalid(const char* detail);  // short for fail(Errc::invalid, detail)
[[gnu::cold]] std::unexpected<Error> invalid(std::string detail);

// What CO_TRY returns. The coroutine's promise moves the error out of line (core/env/task.h).
struct PropagatedError {
  Error&& error;
};

}  // namespace ringlet

#define RINGLET_JOIN2(a, b) a##b
#define RINGLET_JOIN(a, b) RINGLET_JOIN2(a, b)
#define RINGLET_LEAVE(result) return ::std::unexpected<::ringlet::Error>(::std::move(result).error())
#define RINGLET_CO_LEAVE(result) co_return (::ringlet::PropagatedError{::std::move(result).error()})
#define RINGLET_TRY(temporary, leave, declaration, ...) \
  auto temporary = (__VA_ARGS__);                       \
  if (!temporary) [[unlikely]]                          \
    leave(temporary);                                   \
  declaration = *::std::move(temporary)
#define TRY(declaration, ...) \
  RINGLET_TRY(RINGLET_JOIN(try_result_, __COUNTER__), RINGLET_LEAVE, declaration, __VA_ARGS__)
#define CO_TRY(declaration, ...) \
  RINGLET_TRY(RINGLET_JOIN(try_result_, __COUNTER__), RINGLET_CO_LEAVE, declaration, __VA_ARGS__)
#define RINGLET_TRY_STATUS(leave, ...)                               \
  do {                                                               \
    if (auto try_status_ = (__VA_ARGS__); !try_status_) [[unlikely]] \
      leave(try_status_);                                            \
  } while (0)
#define TRY_STATUS(...) RINGLET_TRY_STATUS(RINGLET_LEAVE, __VA_ARGS__)
#define CO_TRY_STATUS(...) RINGLET_TRY_STATUS(RINGLET_CO_LEAVE, __VA_ARGS__)
