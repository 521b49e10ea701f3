// TagLimit: the tag values to which a login or a display link is limited. Pure.
//
// Always holds
//   - values of one tag are alternatives, and different tags must all match
//   - a limit that was parsed or decoded has a value for each of its tags. Only narrow() can leave a tag without one, which nothing matches
//
// Encoding: vint tags, and for each a sized name, vint values and the sized values, all ascending (core/base/fields.h).
#pragma once

#include <compare>
#include <cstddef>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace ringlet {

class Fields;

inline constexpr size_t kLimitTagsMax = 4, kLimitBytesMax = 8192;

struct TagLimit {
  bool is_set() const { return !tags.empty(); }
  bool allows_nothing() const;
  bool allows(const std::map<std::string, std::string>& series) const;
  bool is_within(const TagLimit& other) const;  // it allows nothing that `other` does not
  void narrow(const TagLimit& other);           // to what both allow
  size_t bytes() const;                         // at least those of its encoding

  std::vector<std::string> pairs() const;  // each TAG=VALUE
  std::string text() const;  // such as "customer=a,customer=b", with a backslash before , = and \ in a name or value

  auto operator<=>(const TagLimit&) const = default;

  std::map<std::string, std::set<std::string>> tags = {};
};

// The inverses of pairs() and text(). Empty input gives a limit that is not set. Errc::invalid.
Result<TagLimit> limit_of_pairs(std::span<const std::string> pairs);
Result<TagLimit> limit_of_text(std::string_view text);

void fields_of(Fields& f, TagLimit& limit);  // REQUIRES: the limit is set

}  // namespace ringlet
