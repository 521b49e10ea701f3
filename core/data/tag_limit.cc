// A pair is cut at its first equals sign, so a value may contain any character, and a tag any but that one.
#include "core/data/tag_limit.h"

#include <algorithm>
#include <utility>

#include "core/base/fields.h"
#include "core/base/utf8.h"

namespace ringlet {
namespace {

Status check_limit(const TagLimit& limit) {
  if (limit.tags.size() > kLimitTagsMax)
    return invalid("a limit can name at most " + std::to_string(kLimitTagsMax) + " tags: remove some");
  if (limit.bytes() > kLimitBytesMax)
    return invalid("the values of a limit can have at most " + std::to_string(kLimitBytesMax) +
                   " bytes: give these series a common tag, and name that");
  for (const auto& [tag, values] : limit.tags) {
    const auto is_name = [](const std::string& text) { return !text.empty() && printable(text) == text; };
    if (!is_name(tag) || tag.contains('=') || values.empty() || !std::ranges::all_of(values, is_name))
      return invalid("a limit has a tag or a value that is empty or not printable: write it as in customer=a");
  }
  return {};
}

}  // namespace

bool TagLimit::allows_nothing() const {
  return std::ranges::any_of(tags, [](const auto& tag) { return tag.second.empty(); });
}

bool TagLimit::allows(const std::map<std::string, std::string>& series) const {
  return std::ranges::all_of(tags, [&series](const auto& tag) {
    const auto found = series.find(tag.first);
    return found != series.end() && tag.second.contains(found->second);
  });
}

bool TagLimit::is_within(const TagLimit& other) const {
  return std::ranges::all_of(other.tags, [this](const auto& tag) {
    const auto own = tags.find(tag.first);
    return own != tags.end() && std::ranges::includes(tag.second, own->second);
  });
}

void TagLimit::narrow(const TagLimit& other) {
  for (const auto& tag : other.tags)
    if (const auto [own, is_new] = tags.insert(tag); !is_new)
      std::erase_if(own->second, [&tag](const std::string& value) { return !tag.second.contains(value); });
}

size_t TagLimit::bytes() const {
  constexpr size_t kLengthBytes = 2;
  size_t sum = 0;
  for (const auto& [tag, values] : tags) {
    sum += tag.size() + (3 * kLengthBytes);
    for (const std::string& value : values) sum += value.size() + kLengthBytes;
  }
  return sum;
}

std::vector<std::string> TagLimit::pairs() const {
  std::vector<std::string> all;
  for (const auto& [tag, values] : tags) {
    if (values.empty()) all.push_back(tag + '=');
    for (const std::string& value : values) all.push_back(std::string(tag).append("=").append(value));
  }
  return all;
}

std::string TagLimit::text() const {
  std::string all;
  for (const std::string& pair : pairs()) {
    if (!all.empty()) all += ',';
    const size_t separator = pair.find('=');
    for (size_t i = 0; i < pair.size(); ++i) {
      if (i != separator && std::string_view(",=\\").contains(pair[i])) all += '\\';
      all += pair[i];
    }
  }
  return all;
}

Result<TagLimit> limit_of_pairs(std::span<const std::string> pairs) {
  constexpr size_t kQuotedBytesMax = 100;
  TagLimit limit;
  for (const std::string& pair : pairs) {
    const size_t separator = pair.find('=');
    if (separator == std::string::npos)
      return invalid("the limit '" + printable(pair.substr(0, kQuotedBytesMax)) +
                     "' is not TAG=VALUE: write it as in customer=a");
    limit.tags[pair.substr(0, separator)].insert(pair.substr(separator + 1));
  }
  TRY_STATUS(check_limit(limit));
  return limit;
}

Result<TagLimit> limit_of_text(std::string_view text) {
  std::vector<std::string> pairs(text.empty() ? 0 : 1);
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == ',') {
      pairs.emplace_back();
      continue;
    }
    if (text[i] == '\\' && i + 1 < text.size()) ++i;
    pairs.back() += text[i];
  }
  return limit_of_pairs(pairs);
}

void fields_of(Fields& f, TagLimit& limit) {
  f(limit.tags);
  f.require(limit.is_set() && check_limit(limit).has_value());
}

}  // namespace ringlet
