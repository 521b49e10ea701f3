// The arguments of `ringlet alert`, and its requests. The actions for rules and for destinations share them.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/commands/answer.h"
#include "cli/commands/rule_flags.h"

namespace ringlet::cli {

struct AlertWork {
  AlertWork();
  bool has(std::string_view flag) const { return verb->find(flag)->is_given(); }

  const Verb* verb = nullptr;
  AdminOptions admin;
  RuleFlags rule, destination;
  std::string action = "list", name, series;
  std::vector<std::string> tags;
  uint32_t limit = 100;
  bool replaces = false;
  const std::shared_ptr<Json> storage;  // keeps the JSON library out of this header
  Json& body = *storage;
};

// Paths are relative to /api/v1/alerts.
Result<std::string> get(const AlertWork& work, const std::string& path = "");
Result<std::string> send(const AlertWork& work, const char* method, const std::string& path, Json body);
Result<std::string> send(const AlertWork& work, const char* method, const std::string& path);
int show(const AlertWork& work, const Result<std::string>& response, std::string (*text)(const Json&));

}  // namespace ringlet::cli
