// 1K is 1,024 bytes; what is more than 64 bits hold is no size.
#include "cli/sizes.h"
#include "core/data/retention_limits.h"

#include <charconv>
#include <cstdio>

namespace ringlet::cli {

static Result<uint64_t> parse_bytes(const std::string& text) {
  uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  std::string suffix(end, text.data() + text.size());
  if (suffix.size() == 3 && suffix.ends_with("iB")) suffix.resize(1);
  int shift = -1;
  if (suffix.empty() || suffix == "B")
    shift = 0;
  else if (suffix == "K" || suffix == "k")
    shift = 10;
  else if (suffix == "M" || suffix == "m")
    shift = 20;
  else if (suffix == "G" || suffix == "g")
    shift = 30;
  if (error != std::errc{} || shift < 0 || number == 0 || number > (UINT64_MAX >> shift))
    return fail(Errc::config, "'" + text + "': expected a size such as 64M, 256M or 1G");
  return number << shift;
}

Result<size_t> parse_size(const std::string& text) {
  TRY(const uint64_t bytes, parse_bytes(text));
  if (bytes > SIZE_MAX) return fail(Errc::config, "'" + text + "' is more than this machine can address");
  return static_cast<size_t>(bytes);
}

Result<uint64_t> parse_rate(const std::string& text) { return text == "0" ? Result<uint64_t>(0) : parse_bytes(text); }

Result<uint64_t> parse_seconds(const std::string& text) {
  uint32_t number = 0;
  const auto [unit, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  constexpr std::pair<std::string_view, uint64_t> kUnits[] = {{"s", 1}, {"m", 60}, {"h", 3600}, {"d", 86400}};
  for (const auto& [name, seconds] : kUnits)
    if (error == std::errc() && name == unit) return number * seconds;
  if (const auto limits = parse_retention({{"max_age", text}}))
    return limits->max_age_seconds;  // weeks, months and years
  return fail(Errc::config, "'" + text + "' is not a valid duration: use a value such as 90s, 5m, 2h or 1d");
}

Result<PartOf> parse_part(const std::string& text) {
  PartOf of;
  char rest = 0;
  if (std::sscanf(text.c_str(), "%u/%u%c", &of.part, &of.parts, &rest) == 2 && of.part >= 1 && of.part <= of.parts)
    return of;
  return fail(Errc::config,
              "--part is '" + text + "': expected PART/PARTS, for example 2/3 for the second of three parts");
}

}  // namespace ringlet::cli
