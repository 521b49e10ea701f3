// The one refusal that more memory would have avoided: an answer that does not fit the memory its request was given.
// Clients see Errc::invalid; the CQL port first asks again with the node's memory for large requests (net/cql/large_request_memory.h).
#pragma once

#include "core/base/result.h"

namespace ringlet {

inline constexpr const char* kAnswerTooLarge = "answer too large";  // the error's one argument

inline std::unexpected<Error> answer_too_large(std::string detail) {
  return fail(Errc::invalid, std::move(detail), {kAnswerTooLarge});
}

inline bool is_answer_too_large(const Error& error) {
  return error.code == Errc::invalid && error.arguments.size() == 1 && error.arguments.front() == kAnswerTooLarge;
}

}  // namespace ringlet
