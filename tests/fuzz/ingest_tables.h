// Tables of several layouts for the fuzzers of core/features/ingest, and the checks of what a source makes of its input.
#pragma once

#include "core/base/murmur3.h"
#include "core/base/must.h"
#include "core/cql/syntax/parser.h"
#include "core/data/keys.h"
#include "core/data/value.h"
#include "core/features/ingest/point_source.h"
#include "tests/unit/features/ingest/ingest_kit.h"

namespace ringlet::fuzz {

inline SchemaRef ingest_schema() {
  static const SchemaRef schema = ingest::schema_of({
      "CREATE TABLE k.m (series text, time timestamp, nanos int, t text STATIC, f double, i bigint, u varint, b "
      "boolean, "
      "s text, \"u::float\" double, PRIMARY KEY (series, time, nanos))",
      "CREATE TABLE k.own (a int, day date, d decimal, ts timeuuid, t inet STATIC, f float, i tinyint, s blob, "
      "l frozen<list<int>>, value double, PRIMARY KEY ((a, day), d, ts)) WITH CLUSTERING ORDER BY (d DESC, ts ASC) "
      "AND default_time_to_live = 5",
      "CREATE TABLE k.latest (a text PRIMARY KEY, time timestamp, value int, l list<int>)",
      "CREATE TABLE k.n (t text, time timestamp, f float, i int, b boolean, s text, value double, PRIMARY KEY (t, "
      "time)) "
      "WITH CLUSTERING ORDER BY (time DESC) AND default_time_to_live = 5",
  });
  return schema;
}

inline void check_mutation(const Schema& schema, const Mutation& mutation) {
  Bytes encoded;
  ByteWriter out(encoded);
  encode_mutation(mutation, out);
  MUST(decode_mutation(encoded).has_value() && mutation.token == token_of(mutation.partition_key));
  const TableRef table = schema.table(mutation.table);
  for (const RowWrite& write : mutation.rows) {
    RowReader row(write.row);
    MUST(split_position(*table, write.position, row.clustering_as_written()).has_value());
    for (CellView cell; row.next(cell);) {
      const Type& type = *table->find(cell.column)->type;
      MUST(validate(type, cell.value).has_value());
      MUST(!cell.value.empty() || type.kind == TypeKind::text || type.kind == TypeKind::blob);
    }
  }
}

inline void store_all(ingest::PointSource& source, size_t batch_bytes) {
  const Identity anybody;
  const ingest::SchemaRefusals none;
  ingest::ArrivalTimes arrivals;
  ingest::RecentOrigins origins;
  ingest::SeriesCache series(batch_bytes);
  ingest::Batch batch;
  while (source.bytes_left() > 0) {
    batch.begin({ingest_schema(), &anybody, nullptr, &none, &arrivals, batch_bytes, false, SIZE_MAX, &series});
    source.fill(batch);
    for (const ingest::TableNeeds& needs : batch.needs())
      if (const auto text = ingest::SchemaPlanner{batch.schema(), anybody, 64u << 20, 1}.create_or_alter(needs)) {
        const TableRef changed = ingest::with_statement(batch.schema(), *text)->table("k", needs.table->name);
        MUST(changed->star().size() == needs.table->star().size() + needs.columns.size());
        for (const ingest::NeededColumn& column : needs.columns) MUST(changed->find(column.name) != nullptr);
      }
    for (size_t i = 0; i < batch.repeats().possible(); ++i)
      if (const auto rows = batch.repeats().check(i))
        MUST(rows->range.slices.front().start <= rows->range.slices.front().end);
    batch.repeats().drop();
    for (const ingest::BatchCollisions::Lookup& lookup : batch.collisions().lookups())
      batch.collisions().separate(lookup, {}, origins);
    for (const ReadingBlock& block : batch.blocks().take(Timestamp{1}, Seconds{1})) {
      MUST(block.is_within_limits());
      for (size_t i = 0; i < block.series.size(); ++i) check_mutation(batch.schema(), mutation_of(block, i));
    }
    for (Mutation mutation; batch.mutations().next(Timestamp{1}, Seconds{1}, mutation);)
      check_mutation(batch.schema(), mutation);
    source.commit(batch);
  }
}

}  // namespace ringlet::fuzz
