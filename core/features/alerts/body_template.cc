// Values are inserted in one pass, so a placeholder within a value stays text.
#include "core/features/alerts/body_template.h"

#include <algorithm>

#include "core/base/utf8.h"
#include "core/data/json.h"

namespace ringlet::alerts {
namespace {

constexpr size_t kTemplateBytesMax = 8192, kPlaceholdersMax = 32;
constexpr std::string_view kMessagePlaceholders[] = {"text", "title", "sender", "key"};
constexpr std::string_view kChangePlaceholders[] = {"rule", "series", "state", "value", "time"};

bool is_change_placeholder(std::string_view name) {
  return name.starts_with(kTagPlaceholder) || std::ranges::count(kChangePlaceholders, name) > 0;
}

}  // namespace

std::string fill_template(std::string_view text, const TemplateValues& value_of) {
  std::string body;
  for (bool is_in_string = false; !text.empty();) {
    const size_t end = text.starts_with("{{") ? text.find("}}") : std::string_view::npos;
    if (end == std::string_view::npos) {
      const std::string_view piece = text.substr(0, text[0] == '\\' ? 2 : 1);
      is_in_string ^= piece == "\"";
      body += piece;
      text.remove_prefix(piece.size());
      continue;
    }
    std::string_view name = text.substr(2, end - 2);
    while (name.starts_with(' ')) name.remove_prefix(1);
    while (name.ends_with(' ')) name.remove_suffix(1);
    const std::string value = value_of(name);
    if (is_in_string && value.starts_with('"'))
      body.append(value, 1, value.size() - 2);
    else if (!is_in_string || value != "null")
      body += value;
    text.remove_prefix(end + 2);
  }
  return body;
}

Status check_template(std::string_view text) {
  if (text.size() > kTemplateBytesMax || !is_valid_utf8(text))
    return fail(Errc::invalid, "a template must be UTF-8 text of at most 8 KiB");
  size_t count = 0, unknown = 0;
  // `true` fits only where any value does: it can be neither a member's name, nor a part of a number or of an escape.
  const std::string sample = fill_template(text, [&](std::string_view name) {
    ++count;
    if (unknown == 0 && !is_change_placeholder(name) && std::ranges::count(kMessagePlaceholders, name) == 0)
      unknown = count;
    return "true";
  });
  if (unknown != 0)
    return fail(
        Errc::invalid,
        "placeholder " + std::to_string(unknown) +
            " of the template is unknown: use text, title, sender, key, rule, series, state, value, time or tag.NAME");
  if (count > kPlaceholdersMax) return fail(Errc::invalid, "a template can have at most 32 placeholders");
  if (!parse_json(sample))
    return fail(Errc::invalid, R"(the template is not valid JSON: write it like {"message": "{{text}}"})");
  return {};
}

bool describes_one_change(std::string_view text) {
  bool found = false;
  fill_template(text, [&found](std::string_view name) {
    found = found || is_change_placeholder(name);
    return "null";
  });
  return found;
}

}  // namespace ringlet::alerts
