// Where in a statement an error is: what the node says of it ("line 1:7 ..."), or the one place where the name or the constant that it
// complains of stands. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "cli/shell/schema_names.h"

namespace ringlet::cli {

struct ErrorSpot {
  size_t line = 1, column = 1;  // counted in characters
  std::string message;          // without the place
};
std::optional<ErrorSpot> error_spot(std::string_view message, std::string_view statement);

// As people read it: "line 0:-1" is the statement's end, and a mistyped keyword is told with the one that was meant.
std::string readable_error(std::string_view message);

bool complains_of_name(std::string_view message);
// ": did you mean total?", where the message complains of a column or a table that there is not; else "".
std::string name_meant(std::string_view message, const SchemaNames& names);

// The line of the statement and a caret below the spot, cut to `width` columns around it.
std::string point_at(const ErrorSpot& spot, std::string_view statement, size_t width);

}  // namespace ringlet::cli
