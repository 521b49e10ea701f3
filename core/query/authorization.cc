// One overload for each kind of statement, with Cassandra's rules: which permission on which resource, in which order.
#include "core/query/authorization.h"

#include <algorithm>
#include <concepts>

#include "core/catalog/sites/site_access.h"
#include "core/data/change_log.h"
#include "core/query/limited_access.h"
#include "core/query/write_admission.h"

namespace ringlet {
namespace {

// Drivers and cqlsh read these before anything else: whoever has logged in may.
bool everybody_reads(const Table& table) {
  constexpr std::string_view kKeyspaces[] = {"system_schema", "system_virtual_schema", "system_traces"};
  constexpr std::string_view kTables[] = {"local", "peers", "peers_v2", "size_estimates", "table_estimates"};
  // Uplinks read the first table to detect forwarding loops, and exports read the second to report gaps.
  if (table.keyspace == "system_views") return table.name == "uplinks" || table.name == "read_gaps";
  if (table.keyspace == "system") return std::ranges::find(kTables, table.name) != std::end(kTables);
  return std::ranges::find(kKeyspaces, table.keyspace) != std::end(kKeyspaces);
}

struct Asker {
  const Schema& schema;
  const Identity& who;
  const std::string& keyspace;

  Status has(Permission permission, const std::string& resource) const {
    return need(schema, who, permission, resource);
  }
  // Without a keyspace the statement is refused for that later on, whoever asks.
  Status on_table(Permission permission, const cql::QualifiedName& name) const {
    const std::string& in = name.keyspace ? *name.keyspace : keyspace;
    return in.empty() ? Status{} : has(permission, table_resource(in, name.name));
  }
  Status on_tables_of(Permission permission, const cql::QualifiedName& name) const {
    const std::string& in = name.keyspace ? *name.keyspace : keyspace;
    return in.empty() ? Status{} : has(permission, all_tables_resource(in));
  }
  Status on_functions_of(Permission permission, const cql::QualifiedName& name) const {
    const std::string& in = name.keyspace ? *name.keyspace : keyspace;
    return in.empty() ? Status{} : has(permission, functions_resource(in));
  }
  Status superuser(const char* statement) const {
    if (is_superuser(schema, who.role)) return {};
    return fail(Errc::unauthorized, statement);
  }
};

// --- data -------------------------------------------------------------------------------------------------------------

Status check(const Asker& asker, const cql::SelectPlan& plan) {
  const Table& table = *plan.table();
  // Traces hold what others asked: for them a login is the least.
  const bool is_stranger = asker.who.role == kNobody && table.keyspace == "system_traces";
  if (everybody_reads(table) && !is_stranger) return {};
  // A change log shows what its base table holds, to the same people.
  return asker.has(Permission::select,
                   table_resource(table.keyspace, is_change_log(table.id) ? base_name_of(table) : table.name));
}
Status check(const Asker& asker, const cql::ModifyPlan& plan) {
  const Table& table = *plan.table();
  TRY_STATUS(check_may_write(asker.schema, asker.who, table));
  return plan.conditional() ? asker.has(Permission::select, table_resource(table.keyspace, table.name)) : Status{};
}
Status check(const Asker& asker, const PreparedBatch& batch) {
  for (const cql::ModifyPlan& plan : batch.statements) TRY_STATUS(check(asker, plan));
  return {};
}
Status check(const Asker& asker, const cql::Truncate& s) { return asker.on_table(Permission::modify, s.table); }

// --- schema -----------------------------------------------------------------------------------------------------------

Status check(const Asker& asker, const cql::CreateKeyspace&) {
  return asker.has(Permission::create, std::string(kAllKeyspaces));
}
Status check(const Asker& asker, const cql::AlterKeyspace& s) {
  return asker.has(Permission::alter, keyspace_resource(s.name));
}
Status check(const Asker& asker, const cql::DropKeyspace& s) {
  return asker.has(Permission::drop, keyspace_resource(s.name));
}
Status check(const Asker& asker, const cql::CreateTable& s) { return asker.on_tables_of(Permission::create, s.name); }
Status check(const Asker& asker, const cql::AlterTable& s) { return asker.on_table(Permission::alter, s.name); }
Status check(const Asker& asker, const cql::DropTable& s) { return asker.on_table(Permission::drop, s.name); }
Status check(const Asker& asker, const cql::CreateType& s) { return asker.on_tables_of(Permission::create, s.name); }
Status check(const Asker& asker, const cql::AlterType& s) { return asker.on_tables_of(Permission::alter, s.name); }
Status check(const Asker& asker, const cql::DropType& s) { return asker.on_tables_of(Permission::drop, s.name); }
Status check(const Asker& asker, const cql::CreateIndex& s) { return asker.on_table(Permission::alter, s.table); }
// It alters the table whose index it is; where there is none, the statement is refused for that.
Status check(const Asker& asker, const cql::DropIndex& s) {
  const KeyspaceRef keyspace = asker.schema.keyspace(s.name.keyspace ? *s.name.keyspace : asker.keyspace);
  if (!keyspace) return {};
  for (const auto& [name, table] : keyspace->tables)
    if (std::ranges::find(table->indexes, s.name.name, &TableIndex::name) != table->indexes.end())
      return asker.has(Permission::alter, table_resource(keyspace->name, name));
  return {};
}
Status check(const Asker& asker, const cql::CreateView& s) { return asker.on_tables_of(Permission::alter, s.name); }
Status check(const Asker& asker, const cql::AlterView& s) { return asker.on_tables_of(Permission::alter, s.name); }
Status check(const Asker& asker, const cql::DropView& s) { return asker.on_tables_of(Permission::alter, s.name); }
Status check(const Asker& asker, const cql::CreateFunction& s) {
  return asker.on_functions_of(Permission::create, s.name);
}
Status check(const Asker& asker, const cql::CreateAggregate& s) {
  return asker.on_functions_of(Permission::create, s.name);
}
Status check(const Asker& asker, const cql::DropFunction& s) { return asker.on_functions_of(Permission::drop, s.name); }
Status check(const Asker& asker, const cql::DropAggregate& s) {
  return asker.on_functions_of(Permission::drop, s.name);
}
Status check(const Asker& asker, const cql::CreateTrigger&) {
  return asker.superuser("Only superusers are allowed to perform CREATE TRIGGER queries");
}
Status check(const Asker& asker, const cql::DropTrigger&) {
  return asker.superuser("Only superusers are allowed to perfrom DROP TRIGGER queries");  // Cassandra's own spelling
}

// --- no more than a login ---------------------------------------------------------------------------------------------

Status check(const Asker&, const cql::Use&) { return {}; }
Status check(const Asker&, const cql::Describe&) { return {}; }

template <class S>
concept HasRule = requires(const Asker& asker, const S& statement) { check(asker, statement); };

// These are planned as reads and writes before they get here.
template <class S>
concept IsPlanned = std::same_as<S, cql::Select> || std::same_as<S, cql::Insert> || std::same_as<S, cql::Update> ||
                    std::same_as<S, cql::Delete> || std::same_as<S, cql::Batch>;

// Those ask for themselves, with what they find out about the roles that they name.
template <class S>
concept IsAboutRoles =
    std::same_as<S, cql::CreateRole> || std::same_as<S, cql::AlterRole> || std::same_as<S, cql::DropRole> ||
    std::same_as<S, cql::ListRoles> || std::same_as<S, cql::GrantPermissions> ||
    std::same_as<S, cql::RevokePermissions> || std::same_as<S, cql::ListPermissions> ||
    std::same_as<S, cql::GrantRole> || std::same_as<S, cql::RevokeRole> || std::same_as<S, cql::AddIdentity> ||
    std::same_as<S, cql::DropIdentity>;

Status check_other(const Asker& asker, const cql::Statement& statement) {
  return std::visit(
      [&asker]<class S>(const S& s) -> Status {
        static_assert(HasRule<S> || IsPlanned<S> || IsAboutRoles<S>, "a new kind of statement needs a rule");
        if constexpr (HasRule<S>)
          return check(asker, s);
        else
          return {};
      },
      statement);
}

Status check_site(const PreparedStatement& statement, const Schema& schema, const Identity& who) {
  using enum SiteRequest::Action;
  if (const auto* modify = std::get_if<cql::ModifyPlan>(&statement.plan))
    return check_may_write(schema, who, *modify->table());
  if (const auto* batch = std::get_if<PreparedBatch>(&statement.plan); batch != nullptr && !batch->statements.empty()) {
    for (const cql::ModifyPlan& plan : batch->statements) TRY_STATUS(check_may_write(schema, who, *plan.table()));
    return {};
  }
  SiteRequest request;
  if (const auto* select = std::get_if<cql::SelectPlan>(&statement.plan))
    request = {.action = read_table, .table = select->table().get()};
  else if (const auto* use = std::get_if<cql::Use>(std::get_if<cql::Statement>(&statement.plan)))
    request = {use_keyspace, use->keyspace};
  return authorize_site(schema, *who.site, request);
}

Status check_limited(const PreparedStatement& statement, const Schema& schema, const Identity& who) {
  if (const auto* select = std::get_if<cql::SelectPlan>(&statement.plan))
    return authorize_limited_select(schema, who, select->table()->keyspace, select->table()->name);
  if (const auto* other = std::get_if<cql::Statement>(&statement.plan))
    return authorize_limited(*other, schema, who, statement.keyspace);
  return refuse_limited(who);
}

}  // namespace

Status authorize_site_read(const cql::BoundSelect& read, const Schema& schema, const SiteLogin& login) {
  using enum SiteRequest::Action;
  const Table* table = read.plan->table().get();
  if (!read.where.by_key || read.plan->restrictions().uses_index() || read.nearest)
    return authorize_site(schema, login, {.action = scan, .table = table});
  for (const cql::PartitionTarget& target : read.where.partitions)
    TRY_STATUS(authorize_site(schema, login, {.action = partition, .table = table, .key = target.key}));
  return {};
}

Status need(const Schema& schema, const Identity& who, Permission permission, const std::string& resource) {
  if (may(schema, who.role, permission, resource)) return {};
  if (permission != Permission::select && is_limited(schema, who.role)) return refuse_limited(who);
  return fail(Errc::unauthorized, "User " + who.name + " has no " + std::string(name_of(permission)) +
                                      " permission on " + shown(resource) + " or any of its parents");
}

Status authorize(const PreparedStatement& statement, const Schema& schema, const Identity& who) {
  if (who.site) return check_site(statement, schema, who);
  if (!schema.access || who.role == kNodeItself) return {};
  if (is_limited(schema, who.role)) return check_limited(statement, schema, who);
  const Asker asker{schema, who, statement.keyspace};
  if (const auto* other = std::get_if<cql::Statement>(&statement.plan)) return check_other(asker, *other);
  if (const auto* select = std::get_if<cql::SelectPlan>(&statement.plan)) return check(asker, *select);
  if (const auto* modify = std::get_if<cql::ModifyPlan>(&statement.plan)) return check(asker, *modify);
  return check(asker, std::get<PreparedBatch>(statement.plan));
}

}  // namespace ringlet
