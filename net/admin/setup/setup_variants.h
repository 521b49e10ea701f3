// Checks a setup file for each site and pattern that has values, without a node. Pure.
//
// Always holds
//   - the types of all variants are checked
//   - a rule that an empty node accepts with the values of one site must be accepted with those of all
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "net/admin/setup/setup_file.h"

namespace ringlet::http {

struct CheckedVariants {
  size_t count = 0;
  std::vector<std::string> notes;  // on what only a site can check
};

// `signed_for` has names and patterns of sites. An error begins with its line, and names the site.
Result<CheckedVariants> check_variants(const SetupTemplate& read, const std::vector<std::string>& signed_for,
                                       const setup::Surroundings& surroundings);

}  // namespace ringlet::http
