// Where guardrails are asked: of changes to the schema, of reads and of writes. Pure. Errc::invalid refuses; warnings are appended.
#pragma once

#include "core/cluster/guardrails.h"
#include "core/cql/select_plan.h"
#include "core/data/mutation.h"
#include "core/query/schema_statements.h"

namespace ringlet {

// A change that leaves numbers as they are, or lowers them, is free.
Status check_schema_change(const CatalogCommand& command, const Schema& schema, const Guardrails& guardrails,
                           std::vector<std::string>& warnings);
Status check_read(const cql::BoundSelect& bound, int32_t page_size, const Guardrails& guardrails,
                  std::vector<std::string>& warnings);
// Of the keys that an UPDATE or a DELETE names.
Status check_written_keys(const cql::BoundRestrictions& where, const Guardrails& guardrails,
                          std::vector<std::string>& warnings);
// Of what a statement adds to a collection: what is there already is not read for it.
Status check_collections(const Mutation& mutation, const Table& table, const Guardrails& guardrails,
                         std::vector<std::string>& warnings);
bool has_collections(const Table& table);

struct CollectionSize {
  const Column* column = nullptr;
  size_t items = 0, bytes = 0;
};
std::vector<CollectionSize> collection_sizes(BytesView row,
                                             const Table& table);  // of those with items in the encoded row

}  // namespace ringlet
