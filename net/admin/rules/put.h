// put(): the rule that a request makes, from nothing or from the stored rule that it changes. Routes and setup files use it for every
// kind, and then store the result. Pure.
//
// Always holds
//   - a stored login goes to no server that the stored rule lacks, unless the request gives it again or a note says so
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "net/admin/rules/archives.h"
#include "net/admin/setup/setup_kind.h"

namespace ringlet::http {

// What a kind adds to its declaration. Every member is optional.
template <class Rule>
struct Editing {
  // Before the members are read: resets what a new variant of the rule does not keep.
  void (*begin)(const JsonBody& body, Rule&) = nullptr;
  // After they were read, without the stored logins: reads the computed members, and applies what one member means for others. It
  // may add an empty login to `body`, so that the stored one is not kept.
  Status (*complete)(JsonBody& body, const Rule& former, Rule&) = nullptr;
  Status (*check)(const JsonBody& body, const Rule&) = nullptr;  // of the finished rule

  std::vector<std::string> (*servers)(const Rule&) = nullptr;  // which get the logins
  std::string_view new_server_advice;                          // ends the error for a stored login and a new server
  bool (*takes_new_server)(const Rule&) = nullptr;             // a release has accepted that, so it gets a note instead

  std::string_view unused_member;  // if set, ends the error for a member that this rule does not have
};

// The steps of put() that do not depend on the kind.
JsonBody without_masks(const std::vector<Field>& fields, JsonBody body);
JsonBody empty_logins(const std::vector<Field>& fields);
JsonBody kept_logins(const std::vector<Field>& fields, const JsonBody& body, const JsonBody& former,
                     const JsonBody& rule);
Status check_new_servers(const JsonBody& kept, const std::vector<std::string>& before, std::vector<std::string> after,
                         std::string_view advice, std::vector<std::string>* notes);
Status check_all_used(const std::vector<Field>& fields, const JsonBody& body, const JsonBody& rule,
                      std::string_view problem);

template <class Rule>
Result<Rule> put(const Editing<Rule>& kind, const JsonBody& checked, const Rule& former = {},
                 std::vector<std::string>* notes = nullptr) {
  const std::vector<Field>& fields = description<Rule, View::request>().fields;
  JsonBody body = without_masks(fields, checked);
  Rule rule = former;
  if (kind.begin != nullptr) kind.begin(body, rule);
  read_into(rule, empty_logins(fields));
  read_into(rule, body);
  if (kind.complete != nullptr) TRY_STATUS(kind.complete(body, former, rule));

  const JsonBody kept = kept_logins(fields, body, json_of(former, View::stored), json_of(rule, View::stored));
  if (!kept.empty()) {
    MUST(kind.servers != nullptr);
    const bool only_notes = kind.takes_new_server != nullptr && kind.takes_new_server(rule);
    TRY_STATUS(check_new_servers(kept, kind.servers(former), kind.servers(rule), kind.new_server_advice,
                                 only_notes ? notes : nullptr));
    read_into(rule, kept);
  }
  if (!kind.unused_member.empty())
    TRY_STATUS(check_all_used(fields, body, json_of(rule, View::stored), kind.unused_member));
  if (kind.check != nullptr) TRY_STATUS(kind.check(body, rule));
  return rule;
}

template <class Rule>
JsonBody stored_json(const std::vector<Rule>& rules) {  // for SetupKind::list
  return json_of(rules, View::stored);
}

// Gives `kind` the fields and flags of the declaration, and the lists that follow from their marks.
SetupKind declared_kind(SetupKind kind, const Describer& described);
template <class Rule>
SetupKind declared_kind(SetupKind kind) {
  return declared_kind(std::move(kind), description<Rule, View::request>());
}

}  // namespace ringlet::http
