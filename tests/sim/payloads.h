// Reads the payload of an Error in an assertion.
#pragma once

#include "core/base/error_payload.h"

namespace ringlet {

template <class T>
bool has_payload(const Error& error, const T& expected) {
  const T* payload = error.payload.get<T>();
  return payload != nullptr && *payload == expected;
}

// Returns an empty T if the error has none.
template <class T>
T payload_of(const Error& error) {
  const T* payload = error.payload.get<T>();
  return payload == nullptr ? T{} : *payload;
}

}  // namespace ringlet
