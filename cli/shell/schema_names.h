// The names that a node has: what completion offers. Asked of system_schema, as any driver does.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/client/cql_session.h"

namespace ringlet::cli {

struct SchemaNames {
  std::map<std::string, std::map<std::string, std::vector<std::string>>> keyspaces;  // tables and their columns
  std::map<std::string, std::vector<std::string>> types;
};

SchemaNames names_of_schema(CqlSession& session);  // what the node does not tell is missing

}  // namespace ringlet::cli
