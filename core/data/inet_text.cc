// IP addresses as text. Parsed here rather than by the C library: a resolver must never be asked what a literal means.
#include <charconv>
#include <cstdio>
#include <vector>

#include "core/base/must.h"
#include "core/data/text_value.h"

namespace ringlet {
namespace {

// Four numbers, or fewer: the last one then fills what is left, so that 10.1 is 10.0.0.1.
std::optional<Bytes> parse_v4(std::string_view text) {
  Bytes bytes;
  while (bytes.size() < 4) {
    uint64_t value = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
    if (error != std::errc{}) return std::nullopt;
    text.remove_prefix(static_cast<size_t>(end - text.data()));
    const size_t left = 4 - bytes.size(), filled = text.empty() ? left : 1;
    if (value >> (8 * filled) != 0) return std::nullopt;
    for (size_t i = filled; i-- > 0;) bytes.push_back(static_cast<char>(value >> (8 * i)));
    if (text.empty()) return bytes;
    if (!text.starts_with('.')) return std::nullopt;
    text.remove_prefix(1);
  }
  return std::nullopt;
}

// Groups between colons, without "::"; the last may be an IPv4 address.
bool parse_groups(std::string_view text, Bytes& out) {
  while (!text.empty()) {
    const size_t colon = text.find(':');
    const std::string_view group = text.substr(0, colon);
    if (colon == text.npos && group.find('.') != group.npos) {
      const auto v4 = parse_v4(group);
      if (!v4) return false;
      out += *v4;
      return true;
    }
    uint16_t value = 0;
    const auto [end, error] = std::from_chars(group.data(), group.data() + group.size(), value, 16);
    if (group.empty() || group.size() > 4 || error != std::errc{} || end != group.data() + group.size()) return false;
    ByteWriter(out).big<uint16_t>(value);
    if (colon == text.npos) return true;
    text.remove_prefix(colon + 1);
    if (text.empty()) return false;  // ends with one colon
  }
  return true;
}

}  // namespace

static std::optional<Bytes> parse_v6(std::string_view text) {
  Bytes head, tail;
  const size_t gap = text.find("::");
  if (gap == text.npos) return parse_groups(text, head) && head.size() == 16 ? std::optional(head) : std::nullopt;
  if (!parse_groups(text.substr(0, gap), head) || !parse_groups(text.substr(gap + 2), tail)) return std::nullopt;
  if (head.size() + tail.size() > 14) return std::nullopt;
  head.append(16 - head.size() - tail.size(), '\0');
  return head + tail;
}

static constexpr BytesView kMapped("\0\0\0\0\0\0\0\0\0\0\xFF\xFF", 12);  // ::ffff:10.0.0.1 is 10.0.0.1

std::optional<Bytes> parse_inet(std::string_view text) {
  if (text.find(':') == text.npos) return parse_v4(text);
  auto bytes = parse_v6(text);
  if (bytes && bytes->starts_with(kMapped)) bytes->erase(0, kMapped.size());
  return bytes;
}

std::string inet_text(BytesView bytes) {
  if (bytes.starts_with(kMapped)) bytes.remove_prefix(kMapped.size());
  std::string text;
  char piece[8];
  for (size_t i = 0; i < bytes.size(); i += bytes.size() == 4 ? 1 : 2) {
    if (bytes.size() == 4)
      std::snprintf(piece, sizeof piece, "%u", static_cast<unsigned>(static_cast<uint8_t>(bytes[i])));
    else
      std::snprintf(piece, sizeof piece, "%x", static_cast<unsigned>(load_big<uint16_t>(bytes.data() + i)));
    if (i > 0) text += bytes.size() == 4 ? '.' : ':';
    text += piece;
  }
  return text;
}

}  // namespace ringlet
