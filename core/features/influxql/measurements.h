// The tables of a schema as measurements. Pure.
//
// Always holds
//   - a table that the role may not read is never found. SELECT fails for its name, whether it exists or not
#pragma once

#include "core/catalog/access.h"
#include "core/influxql/measurement.h"

namespace ringlet::influxql {

class SchemaMeasurements final : public Measurements {
 public:
  // SHOW lists all policies unless it names one.
  SchemaMeasurements(const Schema& schema, const Identity& who, std::string database, std::string policy, bool is_show)
      : schema_(schema), who_(who), database_(std::move(database)), policy_(std::move(policy)), is_show_(is_show) {}
  Result<std::vector<const Measurement*>> find(const From& from) override;

 private:
  Status find_in(const Keyspace& keyspace, const From& from, std::vector<const Measurement*>& found);
  void add(const TableRef& table, std::string name, std::vector<const Measurement*>& found);

  const Schema& schema_;
  const Identity& who_;
  const std::string database_, policy_;
  const bool is_show_;
  std::map<TableId, Measurement> known_;
  size_t searched_ = 0;
};

// The keyspaces of a database that the role can see, with the default policy's first.
Result<std::vector<const Keyspace*>> policies_of(const Schema& schema, const Identity& who,
                                                 const std::string& database);

}  // namespace ringlet::influxql
