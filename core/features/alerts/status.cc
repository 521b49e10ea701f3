// Names of series. They come from devices, so they are made printable and short here, before anything stores or sends them.
#include "core/features/alerts/status.h"

#include <algorithm>

#include "core/base/checksum.h"
#include "core/base/utf8.h"
#include "core/data/text_value.h"

namespace ringlet::alerts {

const char* name_of(State state) {
  constexpr const char* kNames[] = {"resolved", "firing", "dismissed"};
  return kNames[static_cast<size_t>(state)];
}

std::string key_of(BytesView cause) {
  std::string key;
  for (uint64_t hash = hash64(cause); key.size() < 16; hash >>= 4) key += "0123456789abcdef"[hash & 15];
  return key;
}

std::string one_line(std::string_view text, size_t bytes_max) {
  std::string line = printable(text);
  if (line.size() <= bytes_max) return line;
  line.resize(bytes_max);
  return line.substr(0, valid_utf8_prefix(line)) + "...";
}

std::string span_text(int64_t ms) { return duration_text({.ns = ms * 1'000'000}); }

static constexpr size_t kNameBytesMax = 2048;

static std::string joined_tags(const Tags& tags) {
  std::string name;
  const auto append = [&name](std::string_view text, char end) {
    for (const char c : printable(text)) {
      if (c == ',' || c == '=' || c == '\\') name += '\\';
      name += c;
    }
    name += end;
  };
  for (const auto& [tag, value] : tags) {
    append(tag, '=');
    append(value, ',');
  }
  if (!name.empty()) name.pop_back();
  return name;
}

std::string short_series_name(const Tags& tags) {
  const std::string name = joined_tags(tags);
  return name.size() <= kShortNameBytesMax ? name : one_line(name, kShortNameBytesMax) + ",series_hash=" + key_of(name);
}

std::string series_name(const Tags& tags) {
  std::string name = joined_tags(tags);
  if (name.size() <= kShortNameBytesMax) return name;
  Tags cut = tags;
  for (auto& [tag, value] : cut)
    if (value.size() > kShortNameBytesMax) value = one_line(value, kShortNameBytesMax);
  if (cut == tags && name.size() <= kNameBytesMax) return name;
  return one_line(joined_tags(cut), kNameBytesMax) + ",series_hash=" + key_of(name);
}

bool has_tags(std::string_view series, const Tags& tags) {
  return tags.empty() || std::ranges::includes(tags_of(series), tags);
}

Tags tags_of(std::string_view series) {
  Tags tags;
  std::string tag;
  std::string* part = &tag;
  for (size_t i = 0; i < series.size(); ++i) {
    if (series[i] == ',') {
      tag.clear();
      part = &tag;
    } else if (series[i] == '=' && part == &tag) {
      part = &tags[tag];
    } else {
      if (series[i] == '\\' && i + 1 < series.size() && std::string_view(",= \\").contains(series[i + 1])) ++i;
      *part += series[i];
    }
  }
  return tags;
}

}  // namespace ringlet::alerts
