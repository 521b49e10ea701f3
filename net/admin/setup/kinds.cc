// The sections of a setup file. Those without a `put` have no route of their own, and setup_plan.cc applies them.
#include <vector>

#include "core/catalog/logins/api_tokens.h"
#include "net/admin/setup/access_plan.h"
#include "net/admin/setup/setup_kind.h"

namespace ringlet::http {

const std::vector<SetupKind>& setup_kinds() {
  constexpr Field kStatement{"cql", field::string.required()}, kName{"name", field::string.required()};
  static const std::vector<SetupKind> kinds{
      {.section = "keyspace", .fields = {kStatement}},
      {.section = "type", .fields = {kStatement}},
      {.section = "table", .fields = {kStatement, {"database", field::string}, {"measurement", field::string}}},
      {.section = "index", .fields = {kStatement}},
      mqtt_rule_kind(),
      mqtt_source_kind(),
      rollup_kind(),
      uplink_kind(),
      alert_destination_kind(),
      alert_rule_kind(),
      overview_kind(),
      backup_schedule_kind(),
      {.section = "role",
       .fields = {kName,
                  {"login", field::boolean},
                  {"superuser", field::boolean},
                  {"password", field::string.secret()},
                  {"only", field::string.list()},
                  {"member_of", field::string.list()},
                  {"grants", field::string.list()},
                  {"identities", field::string.list()}},
       .key = {"name"},
       .secrets = {"password"},
       .list = listed_roles},
      {.section = "token",
       .path = "/api/v1/tokens",
       .prefix = kTokenEntryPrefix,
       .fields = {kName,
                  {"role", field::string.required()},
                  {"device", field::boolean},
                  {"secret", field::string.required().secret()}},
       .key = {"name"},
       .secrets = {"secret"},
       .list = listed_tokens},
  };
  return kinds;
}

}  // namespace ringlet::http
