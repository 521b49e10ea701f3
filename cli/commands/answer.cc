// Where the answer lacks what `print` takes from it, the process ends with a sentence and exit code 1: the JSON library cannot throw.
#include "cli/commands/answer.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "core/base/json.h"

namespace ringlet::cli {

int print_answer(const Result<std::string>& answer, bool as_json, const std::function<void(const Json&)>& print) {
  if (!answer) return fail_with(answer.error());
  if (as_json) {
    std::fputs(answer->c_str(), stdout);
    return kDone;
  }
  json_misfit = [] {
    std::exit(fail_with(
        {Errc::protocol, "this version of ringlet cannot interpret the node's response; use --json to see it", {}}));
  };
  print(Json::parse(*answer));
  json_misfit = nullptr;
  return kDone;
}

Json only_entries(Json listing, const char* list, const Json& wanted) {
  Json kept = Json::array();
  for (const Json& entry : listing.at(list)) {
    bool is_wanted = true;
    for (const auto& [name, value] : wanted.items()) is_wanted &= entry.value(name, Json()) == value;
    if (is_wanted) kept.push_back(entry);
  }
  listing[list] = std::move(kept);
  return listing;
}

Status whole_name(const std::string& full) {
  if (!full.starts_with('.') && !full.ends_with('.')) return {};
  return fail(Errc::invalid, "'" + printable(full) + "' is not a valid name: use KEYSPACE.TABLE or KEYSPACE");
}

bool has_operator() { return isatty(STDIN_FILENO) == 1 && isatty(STDERR_FILENO) == 1; }

bool operator_confirms(const std::string& question) {
  if (!has_operator()) return true;
  std::fprintf(stderr, "%s [y/N] ", question.c_str());
  std::array<char, 64> line{};
  return std::fgets(line.data(), line.size(), stdin) != nullptr && (line[0] == 'y' || line[0] == 'Y');
}

}  // namespace ringlet::cli
