// What a conditional write answers: [applied], and where it is false the rows that its conditions looked at, as Cassandra shows them.
//
//   columns   IF [NOT] EXISTS in any statement: all of the table's; else those of the conditions, behind the key in a batch.
//             IF [NOT] EXISTS shows values of statics only where a conditional statement writes such, of others where any does
//   rows      the live ones that conditions name, in clustering order. None of them is: static values; one that is not shown is
//             enough where a conditional statement writes statics. Conditions of statics alone: the partition's first row. Nothing
//             at all: [applied] alone
#pragma once

#include "core/cql/plan/partition_work.h"
#include "core/query/result.h"

namespace ringlet {

QueryResult applied_answer(const cql::PartitionWork& work);

// Do the conditions ask for nothing but statics, so that a refusal shows the partition's first row?
bool shows_first_row(const cql::PartitionWork& work);

// `shown`: what judged the conditions, or for shows_first_row() that first row and the static one.
Result<QueryResult> refused_answer(const cql::PartitionWork& work, const cql::ExistingPartition& shown, bool in_batch);

}  // namespace ringlet
