// The plan of a setup file: the file and the catalog give one command, its differences, and the consents that the file lacks. Pure.
//
// Always holds
//   - an error is Errc::invalid, names its line and contains no secret
//   - planning the same file after its command gives an empty command
//   - only what a file of the same author has created is pruned
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/catalog/logins/revocations.h"
#include "core/features/setup/applier.h"
#include "net/admin/setup/setup_file.h"

namespace ringlet::http {

struct SetupOrder {
  SetupFile file;
  SetupSecrets secrets;
  SetupAuthor author = SetupAuthor::file;
  bool by_token = false;                              // the caller has logged in with an API token
  std::optional<uint64_t> text;                       // the hash of a file that a node applies by itself
  std::map<std::string, std::string> passwords = {};  // hashed, by role: the stored hash if the password is unchanged
  // Of a hub's setup:
  bool is_first_of_key = false;
  std::function<Bytes(const setup::Change&)> trial = {};
};

struct SetupPlan {
  struct Rule {
    const SetupItem* item = nullptr;       // in the order
    std::shared_ptr<const JsonBody> body;  // with its secrets
    bool is_changed = false;
  };
  CatalogCommand command;
  CatalogState after;
  std::vector<std::string> changes, notes, missing_consents;
  std::vector<Rule> rules;
  std::set<std::string> titles;    // of the file's items
  std::set<Fact> stated;           // by the file
  std::set<std::string> outgoing;  // see setup::Change
};

Result<SetupPlan> plan_setup(const SetupOrder& order, const CatalogState& state,
                             const setup::Surroundings& surroundings);

}  // namespace ringlet::http
