// The catalog as a setup file. Pure.
//
// Always holds
//   - the text contains no secret and no hash of one, and is the same for the same settings on any node
#pragma once

#include <string>
#include <string_view>

#include "core/features/setup/record.h"
#include "net/admin/setup/setup_file.h"

namespace ringlet::http {

std::string export_setup(const CatalogState& state);

// The name by which a file last referred to this secret, or else one that is derived from the rule's title.
std::string secret_file_name(const setup::Record& record, const std::string& title, std::string_view field);
std::string toml_value(const JsonBody& value);  // in one line

}  // namespace ringlet::http
