// The audit log: who changed the schema or the roles, from where, and who tried. Reads and writes of data are not in it.
#include <algorithm>

#include "core/cql/syntax/hide_passwords.h"
#include "core/query/processor_impl.h"

namespace ringlet {
namespace {

constexpr std::string_view kComponent = "audit";
constexpr size_t kTextBytesMax = 1000;

bool changes_nothing(const cql::Statement& statement) {
  return std::holds_alternative<cql::Use>(statement) || std::holds_alternative<cql::Describe>(statement) ||
         std::holds_alternative<cql::ListRoles>(statement) || std::holds_alternative<cql::ListPermissions>(statement);
}

bool takes_data_away(const cql::Statement& statement) {
  return std::holds_alternative<cql::DropTable>(statement) || std::holds_alternative<cql::DropKeyspace>(statement) ||
         std::holds_alternative<cql::Truncate>(statement);
}

}  // namespace

void Processor::audit(const PreparedStatement& statement, const ClientState& client, const Result<QueryResult>& done) {
  const auto* administers = std::get_if<cql::Statement>(&statement.plan);
  if (administers == nullptr || changes_nothing(*administers) || client.identity.role == kNodeItself) return;
  if (!done && done.error().code != Errc::unauthorized) return;
  std::string text = client.identity.name + " from " + client.address;
  if (!statement.keyspace.empty()) text += " in " + statement.keyspace;
  text += (done ? ": " : " was refused: ") + cql::hide_passwords(statement.text).substr(0, kTextBytesMax);
  if (done && takes_data_away(*administers))  // which snapshot keeps it
    for (const std::string& warning : done->warnings) text += "; " + warning;
  services_.env.log.write(done ? LogLevel::info : LogLevel::warning, kComponent, text);
}

}  // namespace ringlet
