// The syntax is that of RFC 7578.
#include "net/http/multipart.h"

#include <string>

#include "core/base/ascii.h"

namespace ringlet::http {
namespace {

constexpr size_t kBoundaryBytesMax = 70;

// The value in `; key=value` or `; key="value"`. `prefix` is the key with its equals sign.
std::string_view attribute(std::string_view header, std::string_view prefix) {
  for (size_t at = header.find(';'); at != header.npos; at = header.find(';')) {
    header.remove_prefix(at + 1);
    while (header.starts_with(' ')) header.remove_prefix(1);
    if (!equal_ignoring_case(header.substr(0, prefix.size()), prefix)) continue;
    header.remove_prefix(prefix.size());
    if (header.starts_with('"')) return header.substr(1, header.find('"', 1) - 1);
    return header.substr(0, header.find_first_of("; \r"));
  }
  return {};
}

}  // namespace

std::optional<std::string_view> multipart_value(std::string_view content_type, std::string_view body,
                                                std::string_view name) {
  const std::string_view boundary = attribute(content_type, "boundary=");
  if (boundary.empty() || boundary.size() > kBoundaryBytesMax) return std::nullopt;
  const std::string delimiter = "\r\n--" + std::string(boundary);
  for (size_t begin = body.find(delimiter.substr(2)); begin != body.npos;) {
    const size_t end = body.find(delimiter, begin + 1);
    const std::string_view part = body.substr(begin, end - begin);
    const size_t head_end = part.find("\r\n\r\n");
    if (end == body.npos || head_end == part.npos) break;
    if (attribute(part.substr(0, head_end), "name=") == name) return part.substr(head_end + 4);
    begin = end;
  }
  return std::nullopt;
}

}  // namespace ringlet::http
