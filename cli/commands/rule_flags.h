// RuleFlags: the flags that a kind of rule declares (net/admin/rules/flag.h), and the request that their values make.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "cli/commands/answer.h"
#include "cli/words/command_line.h"
#include "net/admin/setup/setup_kind.h"

namespace ringlet::cli {

class RuleFlags {
 public:
  void add_to(Verb& verb, const http::SetupKind& kind);  // this outlives the verb's run

  // For Action::takes: all flags but those in `without`, with or without those that turn a setting off.
  std::string names(std::string_view without = "") const;
  std::string opposites() const;

  bool has(std::string_view flag) const { return value_of(flag).argument->is_given(); }
  bool is_off(std::string_view flag) const { return value_of(flag).is_off; }
  const std::string& text(std::string_view flag) const { return value_of(flag).text; }
  Result<Json> body() const;  // the members of the flags that were given or have a preset

 private:
  struct Value {
    http::Flag flag;
    const Argument* argument = nullptr;
    std::string text;
    std::vector<std::string> items;
    uint64_t count = 0;
    bool is_on = false, is_off = false;
  };
  const Value& value_of(std::string_view flag) const;
  static Result<Json> member_of(const Value& value);

  std::deque<Value> values_;  // the verb points into it
};

}  // namespace ringlet::cli
