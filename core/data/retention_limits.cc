// Sizes and durations are a whole number and a unit. They are shown in the largest unit that divides them.
#include "core/data/retention_limits.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <span>

namespace ringlet {
namespace {

const std::string kRetentionExtension = "ringlet.retention";

struct LimitUnit {
  std::string_view name;
  uint64_t factor;
};
// Largest first.
constexpr LimitUnit kSizeUnits[] = {
    {"T", uint64_t{1} << 40}, {"G", 1u << 30}, {"M", 1u << 20}, {"K", 1u << 10}, {"", 1}};
constexpr LimitUnit kAgeUnits[] = {{"d", 86400}, {"h", 3600}, {"m", 60}, {"s", 1}};
constexpr uint64_t kDaySeconds = 86400, kYearDays = 365;

struct Quantity {
  uint64_t number = 0;
  std::string unit;
};

std::optional<Quantity> split_quantity(const std::string& text) {
  Quantity quantity;
  const char* const end = text.data() + text.size();
  const auto [unit, error] = std::from_chars(text.data(), end, quantity.number);
  if (error != std::errc()) return std::nullopt;
  quantity.unit.assign(unit != end && *unit == ' ' ? unit + 1 : unit, end);
  return quantity;
}

// 0 if the unit is unknown. Saturates.
uint64_t in_base_unit(const Quantity& quantity, std::span<const LimitUnit> units) {
  for (const LimitUnit& unit : units)
    if (unit.name == quantity.unit)
      return quantity.number > UINT64_MAX / unit.factor ? UINT64_MAX : quantity.number * unit.factor;
  return 0;
}

std::string quantity_text(uint64_t amount, std::span<const LimitUnit> units) {
  for (const LimitUnit& unit : units)
    if (amount % unit.factor == 0) return std::to_string(amount / unit.factor) + std::string(unit.name);
  return {};
}

Result<uint64_t> parse_max_bytes(const std::string& text) {
  uint64_t bytes = 0;
  if (auto quantity = split_quantity(text)) {
    std::string& unit = quantity->unit;
    for (char& c : unit) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - ('a' - 'A')) : c;
    if (unit.size() == 3 && unit.ends_with("IB")) unit.resize(1);
    if (unit.ends_with('B') && unit != "BB") unit.pop_back();
    bytes = in_base_unit(*quantity, kSizeUnits);
  }
  if (bytes >= kRetentionBytesMin && bytes <= kRetentionBytesMax) return bytes;
  return fail(Errc::config, "retention: max_bytes must be a size from 1M to 1024T, such as '500M' or '2G' (got '" +
                                text + "'); leave it out for no size limit");
}

// Months are rounded up to whole days, so that twelve of them are a year.
uint64_t seconds_of(const Quantity& quantity) {
  constexpr LimitUnit kLongUnits[] = {{"w", 7 * kDaySeconds}, {"y", kYearDays * kDaySeconds}};
  if (quantity.unit == "mo")
    return (std::min(quantity.number, kRetentionSecondsMax) * kYearDays + 11) / 12 * kDaySeconds;
  return std::max(in_base_unit(quantity, kAgeUnits), in_base_unit(quantity, kLongUnits));
}

// The unit is required and in lower case: '30' could be meant as days, and '6M' as months.
Result<uint64_t> parse_max_age(const std::string& text) {
  const auto quantity = split_quantity(text);
  const uint64_t age = quantity ? seconds_of(*quantity) : 0;
  if (age > 0 && age <= kRetentionSecondsMax) return age;
  return fail(Errc::config,
              "retention: max_age must be a duration from 1s to 36500d with the unit s, m (minutes), h, d, w, mo "
              "(months) or y, such as '30d' or '6mo' (got '" +
                  text + "'); leave it out for no age limit");
}

}  // namespace

RetentionLimits retention_limits(const TableOptions& options) {
  if (options.extensions.empty()) return {};
  const auto found = options.extensions.find(kRetentionExtension);
  if (found == options.extensions.end()) return {};
  ByteReader in(found->second);
  const RetentionLimits limits{in.unsigned_vint(), in.unsigned_vint(), !in.done() && in.u8() == 1};
  const bool is_valid =
      !in.bad() && limits.max_bytes <= kRetentionBytesMax && limits.max_age_seconds <= kRetentionSecondsMax;
  return is_valid ? limits : RetentionLimits{};
}

void set_retention_limits(TableOptions& options, const RetentionLimits& limits) {
  if (!limits.any() && !limits.is_shared && !may_have_horizon(options)) return;
  Bytes& stored = options.extensions[kRetentionExtension];
  stored.clear();
  ByteWriter out(stored);
  out.unsigned_vint(limits.max_bytes);
  out.unsigned_vint(limits.max_age_seconds);
  if (limits.is_shared) out.u8(1);
}

void set_own_retention(TableOptions& options) {
  const RetentionLimits limits = retention_limits(options);
  options.extensions.try_emplace(kRetentionExtension);
  set_retention_limits(options, {limits.max_bytes, limits.max_age_seconds});
}

bool may_have_horizon(const TableOptions& options) { return options.extensions.contains(kRetentionExtension); }

Result<RetentionLimits> parse_retention(const std::map<std::string, std::string>& option) {
  RetentionLimits limits;
  for (const auto& [key, value] : option) {
    if (key == "max_bytes") {
      TRY(limits.max_bytes, parse_max_bytes(value));
    } else if (key == "max_age") {
      TRY(limits.max_age_seconds, parse_max_age(value));
    } else if (key == "keyspace") {
      if (value != "true" || option.size() > 1)
        return fail(Errc::config,
                    "retention: a table has either its keyspace's limits or its own: write {'keyspace': true} alone, "
                    "or leave that key out");
      limits.is_shared = true;
    } else {
      return fail(Errc::config, "retention: unknown option '" + key + "'; it takes max_bytes and max_age");
    }
  }
  return limits;
}

std::map<std::string, std::string> retention_option(const RetentionLimits& limits) {
  std::map<std::string, std::string> option;
  if (limits.max_bytes != 0) option["max_bytes"] = quantity_text(limits.max_bytes, kSizeUnits);
  if (limits.max_age_seconds != 0) option["max_age"] = quantity_text(limits.max_age_seconds, kAgeUnits);
  return option;
}

}  // namespace ringlet
