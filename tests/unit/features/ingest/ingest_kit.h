// Schemas from CQL text, without a node and without doctest, for the tests and the fuzzers of core/features/ingest.
#pragma once

#include "core/base/must.h"
#include "core/cql/syntax/parser.h"
#include "core/env/seeded_rng.h"
#include "core/query/ddl/schema_statements.h"

namespace ringlet::ingest {

// The statement must be valid.
inline SchemaRef with_statement(const Schema& schema, const std::string& text) {
  struct StoppedClock final : Clock {
    Instant now() const override { return {}; }
    Timestamp wall() const override { return Timestamp{1'700'000'000'000'000}; }
    uint64_t boot() const override { return 1; }
  } const clock;
  Stamps stamps(clock, ShardId{0}, 1);
  SeededRng rng(schema.version.raw);
  const auto parsed = cql::parse_statement(text);
  MUST(parsed.has_value());
  const auto planned = plan_schema_statement(parsed->statement, schema, {"k", {{"datacenter1", 1}}, stamps, rng});
  MUST(planned.has_value() && planned->has_value());
  return apply(schema, (*planned)->command).value();
}

// In the keyspace `k`.
inline SchemaRef schema_of(std::initializer_list<const char*> tables) {
  SchemaRef schema = with_statement(
      Schema(), "CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}");
  for (const char* table : tables) schema = with_statement(*schema, table);
  return schema;
}

}  // namespace ringlet::ingest
