// SetupPlanner: the state that the parts of plan_setup() share. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/features/setup/record.h"
#include "net/admin/setup/setup_plan.h"

namespace ringlet::http {

Fact rule_fact(const SetupKind& kind, const JsonBody& listed);

struct SetupPlanner {
  setup::Record::OfAuthor& author() { return order.author == SetupAuthor::hub ? record.hub : record.file; }
  // Whether an earlier file has created it, and this one leaves it out and prunes.
  bool prunes(Fact fact) { return order.file.prunes && author().created.contains(fact) && !stated.contains(fact); }

  Status declare(const SetupItem& item, const std::string& title);  // fails for the second item with this title
  // The content of a secret's file. None: the field is no reference, or the file is absent and the stored secret stays.
  Result<std::optional<std::string>> secret(const SetupItem& item, std::string_view field, bool may_keep);
  void report(const char* verb, const std::string& title, const std::vector<std::string>& differences = {});
  void need(std::string_view consent, uint32_t line, const std::string& what);  // no line: for pruning

  const SetupOrder& order;
  setup::Draft draft;
  setup::Record record;
  Revocations revocations;
  std::set<Fact> stated;
  std::map<std::string, uint32_t> lines;  // by title
  SetupPlan plan;
};

}  // namespace ringlet::http
