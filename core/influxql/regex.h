// A regular expression that matches in linear time and bounded memory.
#pragma once

#include <memory>
#include <set>

#include "core/base/result.h"

namespace re2 {
class RE2;
}

namespace ringlet::influxql {

class Regex {
 public:
  static Result<std::shared_ptr<const Regex>> compile(const std::string& pattern);

  bool matches(std::string_view text) const;  // anywhere in the text
  // All texts that match, if the pattern is ^a$ or ^(a|b)$, as dashboards write their variables. Otherwise empty.
  const std::set<std::string, std::less<>>& choices() const { return choices_; }

 private:
  std::set<std::string, std::less<>> choices_;
  std::shared_ptr<const re2::RE2> program_;
};

}  // namespace ringlet::influxql
