// Changes go through the planners of CQL's role statements, which keep the last administrator.
#include "net/admin/setup/access_plan.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/json.h"
#include "core/base/utf8.h"
#include "core/catalog/logins/api_tokens.h"
#include "core/cql/syntax/parser.h"
#include "core/data/identifier.h"
#include "core/query/ddl/describe.h"
#include "core/query/ddl/role_plans.h"
#include "core/query/limit_warnings.h"
#include "core/query/system/system_tables.h"
#include "net/admin/json_body.h"

namespace ringlet::http {
namespace {

struct ResourceParts {
  explicit ResourceParts(const std::string& resource) : root(resource.substr(0, resource.find('/'))) {
    if (root != resource) name = resource.substr(root.size() + 1);
    if (root != kAllKeyspaces || !name.contains('/')) return;
    table = name.substr(name.find('/') + 1);
    name.erase(name.find('/'));
  }
  std::string root, name, table;
};

std::string resource_in_cql(const std::string& resource) {
  const auto [root, name, table] = ResourceParts(resource);
  if (root == kAllRoles) return name.empty() ? "ALL ROLES" : "ROLE " + string_literal_text(name);
  if (root == kAllMbeans) return name.empty() ? "ALL MBEANS" : "MBEAN " + string_literal_text(name);
  if (name.empty()) return root == kAllFunctions ? "ALL FUNCTIONS" : "ALL KEYSPACES";
  if (root == kAllFunctions) return "ALL FUNCTIONS IN KEYSPACE " + quote_if_needed(name);
  if (table.empty()) return "KEYSPACE " + quote_if_needed(name);
  return table == "*" ? "ALL TABLES IN KEYSPACE " + quote_if_needed(name)
                      : "TABLE " + quote_if_needed(name) + '.' + quote_if_needed(table);
}

// Whether a new node has the resource once it has applied the export.
bool is_exported_resource(const Schema& schema, const std::string& resource) {
  const ResourceParts parts(resource);
  if (parts.root != kAllKeyspaces || is_system_keyspace(parts.name)) return true;
  const TableRef table = schema.table(parts.name, parts.table);
  return setup::is_exported(Keyspace{.name = parts.name}) && (!table || setup::is_exported(*table));
}

std::vector<Permission> each_permission(Permissions permissions) {
  std::vector<Permission> all;
  for (size_t i = 0; i < kPermissionCount; ++i)
    if (permissions.has(static_cast<Permission>(i))) all.push_back(static_cast<Permission>(i));
  return all;
}

std::string grant_text(Permissions permissions, const std::string& resource) {
  std::string names;
  for (const Permission one : each_permission(permissions))
    names += (names.empty() ? "" : ", ") + std::string(name_of(one));
  return (permissions == applicable_to(resource) ? "ALL" : names) + " ON " + resource_in_cql(resource);
}

class AccessPlanner {
 public:
  explicit AccessPlanner(SetupPlanner& planner)
      : planner_(planner), draft_(planner.draft), facts_(access_facts(draft_.state())) {}

  Status plan() {
    // What a person has revoked and granted again is no longer the file's.
    for (const Revocation& one : planner_.revocations)
      if (one.author == SetupAuthor::person) planner_.author().created.erase(one.fact);
    auto roles = planner_.order.file.section("role");
    const auto tokens = planner_.order.file.section("token");
    for (const auto& items : {roles, tokens})
      for (const SetupItem* item : items) TRY_STATUS(planner_.declare(*item, title_of(*item->kind, *item->body)));
    // The first role must be an administrator, and the last administrator must stay one.
    std::ranges::sort(roles, {}, [](const SetupItem* item) {
      return std::pair(!is_set(*item->body, "superuser") || !is_set(*item->body, "login") || item->secret_files.empty(),
                       item->line);
    });
    TRY_STATUS(for_each(roles, &AccessPlanner::put_role));
    TRY_STATUS(for_each(roles, &AccessPlanner::put_rights));
    TRY_STATUS(for_each(roles, &AccessPlanner::check_new_limit));
    TRY_STATUS(for_each(tokens, &AccessPlanner::put_token));
    if (const Status pruned = prune(); !pruned) return invalid("cannot prune the roles: " + pruned.error().detail);
    return {};
  }

 private:
  using Step = Status (AccessPlanner::*)(const JsonBody&, const std::string&);

  Status for_each(const std::vector<const SetupItem*>& items, Step step) {
    for (const SetupItem* item : items) {
      item_ = item;
      if (const Status done = (this->*step)(*item->body, string_of(*item->body, "name")); !done)
        return item->error(title_of(*item->kind, *item->body) + ": " + done.error().detail);
    }
    return {};
  }

  const Role* role_named(const std::string& name) const {
    return draft_.schema().access ? draft_.schema().access->find(name) : nullptr;
  }

  template <class Statement>
  Status run(const Statement& statement, const std::string& password = "") {
    const Identity who{.role = kNodeItself, .name = "ringlet", .by_token = planner_.order.by_token};
    const SchemaRef schema = with_system_keyspaces(draft_.state().schema);
    const std::string none;
    TRY(RolePlan planned, plan_role_statement(statement, {*schema, who, none, password, none}));
    return draft_.change_all(std::move(planned.changes));
  }

  void skip(const std::string& what, const std::string& why) {
    planner_.plan.notes.push_back(
        printable("line " + std::to_string(item_->line) + ": skipped " + what + ", because " + why));
  }

  bool is_revoked(Fact fact, const std::string& what, const char* verb, const char* advice) {
    const auto found = std::ranges::find(planner_.revocations, fact, &Revocation::fact);
    if (found == planner_.revocations.end()) return false;
    const bool is_own = found->author == planner_.order.author;
    if (is_own && planner_.order.file.revision > found->revision) return false;
    skip(what, std::string("it was ") + verb + ": " +
                   (is_own ? "give the file a revision above " + std::to_string(found->revision) : advice));
    return true;
  }

  // Notes that the file states the fact. True: it is new, and the caller is to make it hold.
  bool adds(Fact fact, const std::string& what, const char* advice, const char* verb = "revoked") {
    if (!planner_.stated.insert(fact).second || facts_.contains(fact) || is_revoked(fact, what, verb, advice))
      return false;
    planner_.author().created.insert(fact);
    return true;
  }

  bool has_flag(const JsonBody& body, const char* flag, const std::string& name) {
    const Fact fact = fact_of({flag, name});
    return is_set(body, flag) &&
           (facts_.contains(fact) || !is_revoked(fact, flag + (" for " + name), "revoked", "use ALTER ROLE"));
  }

  bool replaces_password(const Role& role, const std::string& hash) {
    const Fact fact = fact_of({"password", role.name});
    if (hash == role.password) {  // the file has caught up with a person's change
      for (Revocation& one : planner_.revocations)
        if (one.fact == fact && one.author == SetupAuthor::person)
          one = {fact, planner_.order.author, std::max(planner_.order.file.revision, planner_.author().revision)};
      return false;
    }
    const std::string what = "the password of " + role.name;
    if (is_revoked(fact, what, "changed", "put the present one into its file, or use ALTER ROLE")) return false;
    if (role.password.empty() || planner_.order.file.revision > planner_.author().revision) return true;
    skip(what,
         "the role has another one: give the file a revision above " + std::to_string(planner_.author().revision));
    return false;
  }

  // The limit that the role is to have.
  Result<TagLimit> planned_limit(const JsonBody& body, const std::string& name, const Role* role) {
    TRY(const TagLimit stated, limit_of_pairs(strings_of(body, "only")));
    const TagLimit present = role != nullptr ? role->only : TagLimit{};
    const auto fact_for = [&name](const TagLimit& limit) { return fact_of({"only", name, limit.text()}); };
    const std::string what = "the limit of " + name;
    if (!stated.is_within(present)) {
      const bool is_own = planner_.author().created.contains(fact_for(present));
      const uint64_t revision = planner_.author().revision;
      if (!body.contains("only") || !is_own || planner_.order.file.revision <= revision) {
        skip(what, "the role has only " + present.text() + ", and this file cannot lift that: " +
                       (is_own ? "state \"only\", and give the file a revision above " + std::to_string(revision)
                               : "put that limit into the file, or use `ringlet role set`"));
        return present;
      }
      if (stated.is_set() && is_revoked(fact_for(stated), what, "changed", "use `ringlet role set`")) return present;
    }
    if (stated.is_set()) planner_.author().created.insert(fact_for(stated));
    return stated;
  }

  // A skipped role or membership must not leave a new login without the limit that the file means it to inherit.
  Status check_new_limit(const JsonBody& /*body*/, const std::string& name) {
    const Role* role = role_named(name);
    if (role == nullptr || facts_.contains(fact_of({"role", name}))) return {};
    const TagLimit limit = draft_.schema().access->limit_of(role->id);
    std::set<std::string> seen{name};
    for (std::vector<std::string> next{name}; !next.empty();) {
      const std::string held = std::move(next.back());
      next.pop_back();
      TagLimit meant = role_named(held) != nullptr ? role_named(held)->only : TagLimit{};
      if (const auto stated = stated_roles_.find(held); stated != stated_roles_.end()) {
        if (role_named(held) == nullptr)
          meant = limit_of_pairs(strings_of(*stated->second, "only")).value_or(TagLimit{});
        for (const std::string& above : strings_of(*stated->second, "member_of"))
          if (seen.insert(above).second) next.push_back(above);
      }
      if (!limit.is_within(meant))
        return invalid("it would lack the limit of " + printable(held) +
                       ", which was dropped or revoked: give it its own \"only\"");
    }
    return {};
  }

  Status put_role(const JsonBody& body, const std::string& name) {
    const Role* role = role_named(name);
    stated_roles_[name] = &body;
    if (!adds(fact_of({"role", name}), "the role " + name, "use CREATE ROLE", "dropped") && role == nullptr) {
      skipped_roles_.insert(name);
      return {};
    }
    TRY(const auto password, planner_.secret(*item_, "password", role != nullptr && !role->password.empty()));
    const std::string hash = password ? planner_.order.passwords.at(name) : "";
    cql::RoleOptions options{.login = has_flag(body, "login", name), .superuser = has_flag(body, "superuser", name)};
    if (password && (role == nullptr || replaces_password(*role, hash))) options.hashed_password = hash;
    TRY(const TagLimit limit, planned_limit(body, name, role));
    if (limit != (role != nullptr ? role->only : TagLimit{})) {
      options.options = {{"only", {cql::Literal::Kind::string, limit.text()}}};
      for (const std::string& warning : limit_warnings(planner_.draft.schema(), limit))
        planner_.plan.notes.push_back(std::string("role ").append(name).append(": ").append(warning));
    }
    if (role == nullptr) {
      if (!draft_.schema().access && !(password && *options.login && *options.superuser))
        return invalid(
            "the first role turns passwords on, so the file needs one with superuser = true, login = true and a "
            "password");
      planner_.report("add", "role " + name);
      return run(cql::CreateRole{.name = name, .options = options}, hash);
    }
    std::vector<std::string> differences;
    if (options.login != role->login)
      differences.emplace_back(role->login ? "login true -> false" : "login false -> true");
    if (options.superuser != role->superuser)
      differences.emplace_back(role->superuser ? "superuser true -> false" : "superuser false -> true");
    if (options.options) differences.push_back(limit.is_set() ? "only " + limit.text() : "no limit");
    if (options.hashed_password) differences.emplace_back("password");
    if (differences.empty()) return {};
    planner_.report("change", "role " + name, differences);
    return run(cql::AlterRole{.name = name, .options = options}, hash);
  }

  Status put_rights(const JsonBody& body, const std::string& name) {
    if (skipped_roles_.contains(name)) return {};
    for (const std::string& held : strings_of(body, "member_of")) TRY_STATUS(put_membership(held, name));
    for (const std::string& grant : strings_of(body, "grants")) TRY_STATUS(put_grant(grant, name));
    for (const std::string& identity : strings_of(body, "identities")) {
      const std::string what = "identity " + identity + " of " + name;
      if (!adds(fact_of({"identity", name, identity}), what, "use ADD IDENTITY")) continue;
      TRY_STATUS(run(cql::AddIdentity{.identity = identity, .role = name}));
      planner_.report("add", what);
    }
    return {};
  }

  // GRANT rejects a role that is already held through another, which would make the order of the file matter.
  Status put_membership(const std::string& held, const std::string& name) {
    const std::string what = "role " + held + " to " + name;
    if (skipped_roles_.contains(held) || !adds(fact_of({"member", name, held}), "granting " + what, "use GRANT"))
      return {};
    const Role* given = role_named(held);
    if (given == nullptr)
      return invalid("\"member_of\" names " + held + ", but there is no such role: add it to the file");
    Role holder = *role_named(name);
    if (draft_.schema().access->held_by(given->id).contains(holder.id))
      return invalid("\"member_of\" names " + held +
                     ", which is a member of this role: remove one of the two memberships");
    holder.member_of.insert(given->id);
    planner_.report("grant", what);
    const bool is_limit = is_limited(draft_.schema(), given->id);
    TRY_STATUS(draft_.change(PutRole{std::move(holder)}));
    const auto is_administrator = [this](const auto& named) {
      return named.second.login && !named.second.password.empty() && is_superuser(draft_.schema(), named.second.id);
    };
    if (!is_limit || std::ranges::any_of(draft_.schema().access->roles, is_administrator)) return {};
    return invalid("the limit of " + held + " would leave no superuser who can log in: remove it from \"member_of\"");
  }

  Status put_grant(const std::string& text, const std::string& name) {
    auto parsed = cql::parse_statement("GRANT " + text + "\nTO r");
    auto* const grant = parsed ? std::get_if<cql::GrantPermissions>(&parsed->statement) : nullptr;
    if (grant == nullptr)
      return invalid("\"grants\" has '" + text + "': write a grant as in 'SELECT, MODIFY ON KEYSPACE plant'");
    if (grant->resource.kind == cql::Resource::Kind::role && skipped_roles_.contains(grant->resource.name.name))
      return {};
    TRY(const std::string resource, resource_name(grant->resource, ""));
    Permissions added;
    for (const Permission one :
         grant->permissions.empty() ? each_permission(applicable_to(resource)) : grant->permissions) {
      const std::string what = grant_text(Permissions(one), resource);
      if (!applicable_to(resource).has(one))
        return invalid("\"grants\" has " + what + ", which does not apply to it: remove that permission");
      if (adds(fact_of({"grant", name, resource, name_of(one)}), what + " for " + name, "use GRANT"))
        added = added | Permissions(one);
    }
    if (added.empty()) return {};
    grant->permissions = added == applicable_to(resource) ? std::vector<Permission>() : each_permission(added);
    grant->to = name;
    planner_.report("grant", grant_text(added, resource) + " to " + name);
    return run(*grant);
  }

  Status put_token(const JsonBody& body, const std::string& name) {
    const std::string entry = std::string(kTokenEntryPrefix) + name, title = "token " + name,
                      role_name = string_of(body, "role");
    const auto found = draft_.entries().find(entry);
    const bool exists = found != draft_.entries().end();
    const ApiToken before = exists ? decode_token(name, found->second).value_or(ApiToken{}) : ApiToken{};
    planner_.stated.insert(fact_of({"token", before.hash}));
    const Role* role = role_named(role_name);
    if (skipped_roles_.contains(role_name) ||
        (role != nullptr && !role->login && planner_.lines.contains("role " + role_name))) {
      skip("the " + title, "its role cannot log in");
      return {};
    }
    TRY(const auto secret, planner_.secret(*item_, "secret", !before.hash.empty()));
    if (secret && !looks_like_token(*secret))
      return invalid("the \"secret\" must be rl_ and 48 hexadecimal digits: `ringlet setup token` prints a new one");
    const Bytes hash = secret ? token_hash(*secret) : before.hash;
    const Fact fact = fact_of({"token", hash});
    if (!facts_.contains(fact) && is_revoked(fact, "the " + title, "revoked", "give it a new secret")) return {};
    const bool is_device = is_set(body, "device");
    std::vector<std::string> differences;
    if (role == nullptr || role->id != before.role) differences.emplace_back("role");
    if (is_device != before.is_device) differences.emplace_back("device");
    if (hash != before.hash) differences.emplace_back("secret");
    if (differences.empty()) return {};
    if (hash != before.hash && !facts_.try_emplace(fact).second)
      return invalid("another token has the same \"secret\": give each token its own");

    if (exists) TRY_STATUS(draft_.set(plan_revocation(draft_.entries(), name)));
    TRY_STATUS(plan_new_token(draft_.schema(), draft_.entries(),
                              {name, role_name, "", draft_.now(), is_device, draft_.format()}));
    planner_.stated.insert(fact);
    if (!exists || planner_.author().created.contains(fact_of({"token", before.hash})))
      planner_.author().created.insert(fact);
    planner_.report(exists ? "change" : "add", title, exists ? differences : std::vector<std::string>());
    return draft_.change(
        SetEntry{entry, encode_token({name, role_named(role_name)->id, draft_.now(), hash, is_device})});
  }

  Status prune_rights(const Access& access, const Role& role) {
    for (const RoleId id : role.member_of) {
      const std::string& held = access.find(id)->name;
      if (!planner_.prunes(fact_of({"member", role.name, held}))) continue;
      if (access.limit_of(id).is_set() && !planner_.prunes(fact_of({"role", role.name}))) {
        planner_.plan.notes.push_back(
            printable(role.name + " stays a member of " + held + ", because pruning lifts no limit: use REVOKE"));
        continue;
      }
      TRY_STATUS(run(cql::RevokeRole{.role = held, .from = role.name}));
      planner_.report("revoke", "role " + held + " from " + role.name);
    }
    for (const auto& [resource, granted] : access.grants) {
      if (!granted.contains(role.id)) continue;
      Permissions gone;
      for (const Permission one : each_permission(granted.at(role.id)))
        if (planner_.prunes(fact_of({"grant", role.name, resource, name_of(one)}))) gone = gone | Permissions(one);
      if (gone.empty()) continue;
      TRY_STATUS(draft_.change(SetPermissions{resource, role.id, granted.at(role.id).without(gone)}));
      planner_.report("revoke", grant_text(gone, resource) + " from " + role.name);
    }
    for (const auto& [identity, id] : access.identities) {
      if (id != role.id || !planner_.prunes(fact_of({"identity", role.name, identity}))) continue;
      TRY_STATUS(draft_.change(SetIdentity{identity, kNobody}));
      planner_.report("remove", "identity " + identity + " of " + role.name);
    }
    return {};
  }

  // Dropping a role would also end the tokens and memberships that no file has created.
  Status check_unused(const Role& role) const {
    for (const ApiToken& token : tokens_in(draft_.entries()))
      if (token.role == role.id)
        return invalid("the token " + token.name + " uses the role " + printable(role.name) +
                       ": revoke it, or keep the role in the file");
    for (const auto& [name, other] : draft_.schema().access->roles)
      if (other.member_of.contains(role.id))
        return invalid(printable(name + " is a member of " + role.name) +
                       ": revoke that, or keep the role in the file");
    return {};
  }

  Status prune() {
    const AccessRef access = draft_.schema().access;
    if (!access || !planner_.order.file.prunes) return {};
    for (const ApiToken& token : tokens_in(draft_.entries())) {
      if (!planner_.prunes(fact_of({"token", token.hash}))) continue;
      TRY_STATUS(draft_.set(plan_revocation(draft_.entries(), token.name)));
      planner_.report("remove", "token " + token.name);
    }
    for (const auto& [name, role] : access->roles) TRY_STATUS(prune_rights(*access, role));
    for (const auto& [name, role] : access->roles) {
      if (!planner_.prunes(fact_of({"role", name}))) continue;
      TRY_STATUS(check_unused(role));
      TRY_STATUS(run(cql::DropRole{.name = name}));
      planner_.report("remove", "role " + name);
    }
    return {};
  }

  SetupPlanner& planner_;
  setup::Draft& draft_;
  std::map<Fact, std::string> facts_;  // from before the file, and its new tokens
  std::set<std::string> skipped_roles_;
  std::map<std::string, const JsonBody*> stated_roles_;
  const SetupItem* item_ = nullptr;  // of the present step
};

}  // namespace

JsonBody listed_roles(const CatalogState& state) {
  JsonBody all = JsonBody::array();
  const AccessRef access = state.schema->access;
  if (!access) return all;
  for (const auto& [name, role] : access->roles) {
    JsonBody& one = all.emplace_back();
    one["name"] = name;
    one["login"] = role.login;
    one["superuser"] = role.superuser;
    if (role.only.is_set()) one["only"] = role.only.pairs();
    if (!role.password.empty()) one["password"] = "hashed";
    for (const auto& [other_name, other] : access->roles)
      if (role.member_of.contains(other.id)) one["member_of"].push_back(other_name);
    for (const auto& [identity, id] : access->identities)
      if (id == role.id) one["identities"].push_back(identity);
    if (role.superuser) continue;  // it needs none of the grants on everything that it has created
    for (const auto& [resource, granted] : access->grants)
      if (granted.contains(role.id) && is_exported_resource(*state.schema, resource))
        one["grants"].push_back(grant_text(granted.at(role.id), resource));
  }
  return all;
}

JsonBody listed_tokens(const CatalogState& state) {
  JsonBody all = JsonBody::array();
  for (const ApiToken& token : tokens_in(*state.entries)) {
    const Role* role = state.schema->access ? state.schema->access->find(token.role) : nullptr;
    if (role == nullptr || !role->login) continue;
    JsonBody& one = all.emplace_back();
    one["name"] = token.name;
    one["role"] = role->name;
    one["device"] = token.is_device;
    one["secret"] = "hashed";
  }
  return all;
}

Status plan_access(SetupPlanner& planner) { return AccessPlanner(planner).plan(); }

}  // namespace ringlet::http
