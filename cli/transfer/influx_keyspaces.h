// InfluxKeyspaces: which keyspace gets each database and retention policy of an export. Pure.
//
// Always holds
//   - two of them never share a keyspace, and each keeps the one that it got first
//   - a keyspace's name begins with the one that the user gave, unless that is the name of one of several databases
//   - a policy other than the default gets the keyspace that later writes with its `rp` go to
#pragma once

#include <map>

#include "cli/transfer/line_protocol_reader.h"

namespace ringlet::cli {

class InfluxKeyspaces {
 public:
  // Without `default_policy`, a database's default is the one that the file declares, or its only policy, or else autogen.
  InfluxKeyspaces(std::string name, std::string default_policy)
      : name_(std::move(name)), default_policy_(std::move(default_policy)) {}

  // `known`: all that the file has named so far. Empty for InfluxDB's statistics about itself, unless the file has nothing else.
  Result<std::string> keyspace_of(const InfluxOrigin& origin, const std::set<InfluxOrigin>& known,
                                  const std::string& declared_default = {});
  // What clients call a keyspace that keyspace_of() has returned.
  const std::string& database_of(const std::string& keyspace) const { return databases_.at(keyspace); }

 private:
  const std::string name_, default_policy_;
  std::map<std::string, std::string> names_;  // of databases, as clients will write them
  std::map<InfluxOrigin, std::string> keyspaces_;
  std::map<std::string, std::string> databases_;  // by keyspace
};

}  // namespace ringlet::cli
