// The one refusal that more memory would have avoided: an answer that does not fit the memory its request was given.
// Clients see Errc::invalid; the CQL port first asks again with the node's memory for large requests (net/cql/session.h).
#pragma once

#include "core/base/error_payload.h"

namespace ringlet {

inline std::unexpected<Error> answer_too_large(std::string detail) {
  return fail(Errc::invalid, std::move(detail), AnswerTooLarge{});
}

inline bool is_answer_too_large(const Error& error) {
  return error.code == Errc::invalid && error.payload.get<AnswerTooLarge>() != nullptr;
}

}  // namespace ringlet
