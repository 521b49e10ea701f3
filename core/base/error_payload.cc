// Copies and destroys error payloads, so that result.h does not need their types.
#include "core/base/error_payload.h"

namespace ringlet {

ErrorPayload::ErrorPayload(const ErrorPayload& other)
    : value_(other.value_ == nullptr ? nullptr : new Value(*other.value_)) {}

ErrorPayload& ErrorPayload::operator=(ErrorPayload other) noexcept {
  std::swap(value_, other.value_);
  return *this;
}

ErrorPayload::~ErrorPayload() { delete value_; }

Timeout& timeout_of(Error& error) {
  if (error.payload.get<Timeout>() == nullptr) error.payload = Timeout{};
  return *std::get_if<Timeout>(&error.payload.value_->held);
}

Error with_advice(Errc code, const std::string& problem, std::string advice) {
  std::string detail = problem + advice;
  return {code, std::move(detail), Advice{std::move(advice)}};
}

std::string without_advice(const Error& error) {
  const auto* advice = error.payload.get<Advice>();
  return advice == nullptr ? error.detail : error.detail.substr(0, error.detail.rfind(advice->text));
}

}  // namespace ringlet
