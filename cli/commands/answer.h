// What a node answered, on stdout: as it came where --json asked for that, else in words.
#pragma once

#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <utility>
#include <vector>

#include "cli/words/table_name.h"
#include "cli/words/usage.h"
#include "core/base/result.h"

namespace ringlet::cli {

using Json = nlohmann::json;

// The exit code. `print` gets the answer parsed; where it asks for what is not there, that is an error in words.
int print_answer(const Result<std::string>& answer, bool as_json, const std::function<void(const Json&)>& print);

// For the text that `add` prints: a listing whose member `list` has only the entries with the members of `wanted`.
Json only_entries(Json listing, const char* list, const Json& wanted);

// Asks "QUESTION [y/N]" if a person is at the terminal. True without asking otherwise, so that scripts go on.
bool operator_confirms(const std::string& question);
bool has_operator();

Status whole_name(const std::string& full);  // Errc::invalid for half of one: "ks." is never all of ks

}  // namespace ringlet::cli
