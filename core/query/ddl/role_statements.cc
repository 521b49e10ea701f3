// Plans once before a password is hashed, so that only who may set it has the node compute for him; then until no other change of the
// catalog is faster.
#include "core/query/ddl/role_statements.h"

#include "core/catalog/logins/password_hash.h"
#include "core/catalog/logins/revocations.h"
#include "core/env/run_on.h"
#include "core/query/ddl/role_plans.h"

namespace ringlet {
namespace {

constexpr int kPlansMax = 256;  // as for schema statements: one of those that race wins each time

template <class S>
concept ChangesRoles = requires(const S& s, const RolePlanning& p) { plan_role_statement(s, p); };
template <class S>
concept ListsRoles = std::same_as<S, cql::ListRoles> || std::same_as<S, cql::ListPermissions>;

const cql::RoleOptions* options_of(const cql::Statement& statement) {
  if (const auto* create = std::get_if<cql::CreateRole>(&statement)) return &create->options;
  if (const auto* alter = std::get_if<cql::AlterRole>(&statement)) return &alter->options;
  return nullptr;
}

Result<RolePlan> plan(const cql::Statement& statement, const RolePlanning& planning) {
  return std::visit(
      [&planning]<class S>(const S& s) -> Result<RolePlan> {
        if constexpr (ChangesRoles<S>)
          return plan_role_statement(s, planning);
        else
          return fail(Errc::invalid, "not a statement that changes roles");
      },
      statement);
}

// As it is to be stored. An empty password is one that nobody can log in with.
Task<Result<std::string>> stored_password(const cql::RoleOptions* options, Logins& logins) {
  if (options == nullptr) co_return std::string();
  if (options->hashed_password) {
    if (!is_password_hash(*options->hashed_password))
      co_return fail(Errc::invalid, "Invalid hashed password value. It must be a bcrypt hash with a cost of at most " +
                                        std::to_string(kBcryptCostMost) +
                                        ", as Cassandra stores it, or a hash created by Ringlet");
    co_return *options->hashed_password;
  }
  if (!options->password || options->password->empty()) co_return std::string();
  co_return co_await logins.hash(*options->password);
}

}  // namespace

bool is_role_statement(const cql::Statement& statement) {
  return std::visit([]<class S>(const S&) { return ChangesRoles<S> || ListsRoles<S>; }, statement);
}

Task<Result<QueryResult>> run_role_statement(const cql::Statement& statement, Shard& home,
                                             const QueryServices& services, const std::string& keyspace,
                                             Identity& who) {
  SchemaRef schema = with_system_keyspaces(home.schema);
  if (!schema->access && !std::holds_alternative<cql::CreateRole>(statement))
    co_return fail(Errc::unauthorized,
                   "You have not logged in: authentication is off on this node. Turn it on with ringlet serve "
                   "--admin-password-file, or with the first CREATE ROLE");
  const std::string any = "a password";  // stands for the one that is not hashed yet
  const std::string& center = services.node.data_center;
  const RolePlanning asked{*schema, who, keyspace, any, center};
  if (const auto* roles = std::get_if<cql::ListRoles>(&statement)) co_return list_roles(*roles, asked);
  if (const auto* permissions = std::get_if<cql::ListPermissions>(&statement))
    co_return list_permissions(*permissions, asked);
  CO_TRY_STATUS(plan(statement, asked));
  CO_TRY(const std::string password, co_await stored_password(options_of(statement), services.logins));
  for (int tries = 1;; ++tries) {
    schema = with_system_keyspaces(home.schema);
    CO_TRY(RolePlan planned, plan(statement, {*schema, who, keyspace, password, center}));
    if (planned.changes.empty()) co_return QueryResult{VoidResult{}, std::move(planned.warnings)};
    // If the entries are newer than the schema, the proposal fails.
    const auto record = [&] {
      record_revocations({schema, nullptr, services.catalog.format(), services.catalog.entries()}, planned.changes);
    };
    if (!std::holds_alternative<cql::CreateRole>(statement) &&
        !std::holds_alternative<cql::GrantPermissions>(statement))
      co_await run_on(*services.env.shards.front(), record);
    const auto done = co_await services.catalog.propose({schema->version, std::move(planned.changes)});
    if (done) {
      const auto* altered = std::get_if<cql::AlterRole>(&statement);
      if (altered != nullptr && altered->name == who.name && altered->options.login.value_or(true))
        who.since = (*done)->version;
      services.access_changed();
      co_return QueryResult{VoidResult{}, std::move(planned.warnings)};
    }
    if (done.error().code != Errc::schema_conflict) co_return fail(done.error());
    if (tries == kPlansMax) co_return fail(Errc::overloaded, "too many concurrent role changes: try again");
  }
}

}  // namespace ringlet
