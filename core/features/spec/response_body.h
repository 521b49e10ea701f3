// What the body of a 2xx response says about the request. A proxy's sign-in page has such a status, and so have the errors of several chat
// services. Pure.
//
// Always holds
//   - nothing of a body is passed on but numbers and the words that this file knows, because it may repeat a secret
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace ringlet {

inline constexpr size_t kResponseBodyBytesMax = size_t{64} << 10;  // the beginning is enough

enum class BodyKind : uint8_t { short_answer, json_document, web_page, other };  // no body is a short answer too
BodyKind kind_of_body(std::string_view content_type, std::string_view body);

struct BodyRefusal {
  uint32_t status = 0;  // the HTTP status that the service means; 0: it names none
  uint32_t retry_after_s = 0;
  std::string_view code = {};  // such as channel_not_found; empty: not a known one
};
std::optional<BodyRefusal> refusal_in_body(std::string_view body);

}  // namespace ringlet
