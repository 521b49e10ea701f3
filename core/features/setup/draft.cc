// The schema keeps the version that the draft began with, because all changes become one command.
#include "core/features/setup/draft.h"

#include <memory>

#include "core/cql/syntax/parser.h"
#include "core/query/ddl/schema_statements.h"
#include "core/query/retention_rules.h"

namespace ringlet::setup {

uint64_t Draft::new_id() const { return surroundings_->planning.dice.next() | 1U; }

size_t Draft::data_nodes() const {
  size_t nodes = 0;
  for (const auto& [name, count] : surroundings_->planning.data_centers) nodes += count;
  return nodes;
}

Status Draft::change(CatalogChange one) { return change_all({std::move(one)}); }

Status Draft::change_all(std::vector<CatalogChange> all) {
  const SchemaVersion base = schema().version;
  TRY(state_, ringlet::apply(state_, {base, all}));
  auto rebased = std::make_shared<Schema>(schema());
  rebased->version = base;
  state_.schema = std::move(rebased);
  for (CatalogChange& one : all) changes_.push_back(std::move(one));
  return {};
}

Status Draft::set(Result<SetEntry> planned) {
  if (!planned) return fail(planned.error());
  return change(*std::move(planned));
}

Status Draft::execute(std::string_view statement) {
  TRY(const cql::ParsedStatement parsed, cql::parse_statement(statement));
  TRY(auto planned, plan_for_format(parsed.statement, schema(), surroundings_->planning, format()));
  if (!planned) return {};
  // Only minutes are spelled out, because '6m' may have been meant as months.
  if (const auto limits = retention_change(planned->command, schema());
      limits && limits->after.max_age_seconds % 3600 != 0)
    if (std::string age = spelled_max_age(*limits); !age.empty()) planned->warnings.push_back(std::move(age));
  TRY_STATUS(change_all(std::move(planned->command.changes)));
  warnings_.insert(warnings_.end(), planned->warnings.begin(), planned->warnings.end());
  return {};
}

}  // namespace ringlet::setup
