// An absent secret file stands for the stored secret only under the name that an export gives it, so a misspelled name is an error.
#include "net/admin/setup/planner.h"

#include <algorithm>

#include "core/base/json.h"
#include "core/base/utf8.h"
#include "net/admin/json_body.h"
#include "net/admin/setup/setup_export.h"

namespace ringlet::http {

Fact rule_fact(const SetupKind& kind, const JsonBody& listed) {
  return fact_of({title_of(kind, listed), member_of(listed, "id").dump()});
}

Status SetupPlanner::declare(const SetupItem& item, const std::string& title) {
  const auto [first, is_new] = lines.emplace(title, item.line);
  plan.titles.insert(title);
  if (is_new) return {};
  return item.error(title + " is also defined in line " + std::to_string(first->second) + ": remove one of them");
}

Result<std::optional<std::string>> SetupPlanner::secret(const SetupItem& item, std::string_view field, bool may_keep) {
  const std::string title = title_of(*item.kind, *item.body);
  const Fact fact = fact_of({title, field});
  const auto reference = item.secret_files.find(std::string(field));
  if (reference == item.secret_files.end()) {
    record.secret_files.erase(fact);
    return std::nullopt;
  }
  const std::string& name = reference->second;
  const auto given = order.secrets.find(name);
  if (given == order.secrets.end() && may_keep && name == secret_file_name(record, title, field)) return std::nullopt;
  if (given == order.secrets.end() || given->second.empty())
    return invalid("the file " + name + " for \"" + reference->first +
                   "\" is missing or empty: put it into the directory " +
                   (order.author == SetupAuthor::file ? "of secrets" : "that the site names with --setup-secrets"));
  // Windows' `echo secret > file` adds a space.
  const std::string_view text = std::string_view(given->second).substr(0, given->second.find_last_not_of('\n') + 1);
  if (text.find_first_not_of(" \t") != 0 || text.find_last_not_of(" \t") + 1 != text.size())
    plan.notes.push_back("the file " + name + " begins or ends with a space, which counts as a part of the secret");
  record.secret_files[fact] = name;
  return given->second;
}

void SetupPlanner::report(const char* verb, const std::string& title, const std::vector<std::string>& differences) {
  std::string text = verb + (' ' + title);
  for (const std::string& one : differences) text += (&one == differences.data() ? ": " : "; ") + one;
  plan.changes.push_back(printable(text));
}

void SetupPlanner::need(std::string_view consent, uint32_t line, const std::string& what) {
  if (std::ranges::count(order.file.consents, consent) > 0) return;
  plan.missing_consents.push_back((line == 0 ? "pruning" : "line " + std::to_string(line) + ": this") + " would " +
                                  printable(what) + ". To consent, put allow = [\"" + std::string(consent) +
                                  "\"] at the top of the file");
}

}  // namespace ringlet::http
