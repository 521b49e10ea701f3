// A statement's text as it may be logged, traced and listed: with stars where it has passwords.
#pragma once

#include <string>
#include <string_view>

namespace ringlet::cql {

// Whatever stands in quotes after the word PASSWORD, hashes too. Any text: one that is no CQL, or is cut short, hides as much.
std::string hide_passwords(std::string_view text);
// The same of a text that nobody has parsed yet. Where it is no CQL, a secret may stand anywhere, behind a mistyped PASSWORD or without
// its quotes: then no more than the first two words are shown, and those only where they are CQL's own.
std::string hide_secrets(std::string_view text);

// With a question mark for each constant: the same text for statements that differ in nothing else.
std::string without_constants(std::string_view text);

}  // namespace ringlet::cql
