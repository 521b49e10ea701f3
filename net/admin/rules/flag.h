// Flag: how the command line gives one member of a request. cli/commands/rule_flags.h reads its value.
#pragma once

#include <cstdint>
#include <string_view>

#include "net/admin/field.h"

namespace ringlet::http {

struct Flag {
  enum class Form : uint8_t {
    usual,     // follows from the member's type: a switch, a number, a count, a comma-separated list or a text
    duration,  // 5m, as seconds
    days,      // a count of them, as seconds
    size,      // 64M, at least 1
    rate,      // the same, or 0
    lists,     // comma-separated, and the flag may be repeated
    repeated,  // one item each time
    // The value names a file. The next three take an empty name for an empty value.
    private_file,  // one line that other users cannot read
    pem_file,
    utf8_file,
    trimmed_file,  // without the white space around its text
    line_file,     // without the line breaks around its text
    custom,        // the command turns the text into members
  };
  enum class Empty : uint8_t { clears, is_ignored, is_invalid };  // what an empty value means
  struct Opposite {
    std::string_view name, help;  // of the flag that turns the setting off, or empties it
  };

  std::string_view name, value;  // "--url", "URL"
  Form form = Form::usual;
  std::string_view help;  // empty: the member's
  Empty empty = Empty::clears;
  Opposite opposite;
  std::string_view preset;   // is sent if the flag is absent
  std::string_view choices;  // if they differ from the member's
  Field member;              // set by the declaration
};

}  // namespace ringlet::http
