// Where guardrails are asked: of changes to the schema, of reads and of writes. Pure. Errc::invalid refuses; warnings are appended.
#pragma once

#include "core/cql/plan/modify_plan.h"
#include "core/cql/plan/select_plan.h"
#include "core/query/ddl/schema_statements.h"
#include "core/replication/rules/guardrails.h"

namespace ringlet {

// A change that leaves numbers as they are, or lowers them, is free.
Status check_schema_change(const CatalogCommand& command, const Schema& schema, const Guardrails& guardrails,
                           std::vector<std::string>& warnings);
// `command` is what `create` was planned as.
Status check_new_index(const cql::CreateIndex& create, const CatalogCommand& command, const Guardrails& guardrails,
                       std::vector<std::string>& warnings);
// Of a SELECT that says ALLOW FILTERING, whether it filters or not.
Status check_filtering(const cql::SelectPlan& plan, const Guardrails& guardrails);
// The refusal of a SELECT that would have to filter advises no ALLOW FILTERING where that is switched off.
void fit_filtering_advice(Error& refusal, const Guardrails& guardrails);
Status check_read(const cql::BoundSelect& bound, int32_t page_size, const Guardrails& guardrails,
                  std::vector<std::string>& warnings);
// Of the keys that an UPDATE or a DELETE names.
Status check_written_keys(const cql::BoundRestrictions& where, const Guardrails& guardrails,
                          std::vector<std::string>& warnings);
// Judges values and collections, each operation of a write alone: what is there already is not read for it. Empty where neither is
// bounded, or `guardrails` is null. Both arguments outlive the watch.
cql::OperationWatch watch_operations(const Guardrails* guardrails, std::vector<std::string>& warnings);
bool bounds_collections(const Guardrails& guardrails);
bool has_collections(const Table& table);

struct CollectionSize {
  const Column* column = nullptr;
  size_t items = 0, bytes = 0;
};
std::vector<CollectionSize> collection_sizes(BytesView row,
                                             const Table& table);  // of those with items in the encoded row

}  // namespace ringlet
