// The arguments of `ringlet alert`, and its requests. The actions for rules and for destinations share them.
#pragma once

#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/commands/answer.h"

namespace ringlet::cli {

struct AlertFlag {
  const char* name;
  std::string_view value;  // as help shows it; it also decides how the value is read
  const char *member, *help;
};

struct AlertWork {
  AlertWork();
  bool has(std::string_view flag) const { return verb->find(flag)->is_given(); }
  void add_flags(Verb& to_verb, std::span<const AlertFlag> more);

  std::vector<AlertFlag> flags;
  const Verb* verb = nullptr;
  AdminOptions admin;
  std::string action = "list", name;
  std::vector<std::string> to, mail_to, tags;
  std::map<std::string, std::string> values;  // by flag
  uint32_t limit = 100;
  bool replaces = false, accepts_any_2xx = false, needs_confirmation = false;
  const std::shared_ptr<Json> storage;  // keeps the JSON library out of this header
  Json& body = *storage;
};

Status take_alert_flags(AlertWork& work);  // copies those that were given, with --to and --mail-to, into the body

// Paths are relative to /api/v1/alerts.
Result<std::string> get(const AlertWork& work, const std::string& path = "");
Result<std::string> send(const AlertWork& work, const char* method, const std::string& path, Json body);
Result<std::string> send(const AlertWork& work, const char* method, const std::string& path);
int show(const AlertWork& work, const Result<std::string>& response, std::string (*text)(const Json&));

}  // namespace ringlet::cli
