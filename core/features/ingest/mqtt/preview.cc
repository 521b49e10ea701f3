// Fills a batch until it needs no more columns, and decodes its mutations.
#include "core/features/ingest/mqtt/preview.h"

#include <algorithm>

#include "core/base/numbers.h"
#include "core/data/json_value.h"
#include "core/data/keys.h"
#include "core/data/row.h"
#include "core/features/ingest/limits.h"
#include "core/features/ingest/mqtt/twin_names.h"
#include "core/features/ingest/sources/rule_binding.h"

namespace ringlet::ingest {
namespace {

constexpr int kPreviewRoundsMax = 16;

SchemaRef with_needs(const Schema& before, const TableNeeds& needs) {
  auto table = std::make_shared<Table>(*needs.table);
  if (needs.is_missing)
    for (auto* key : {&table->partition_key, &table->clustering})
      for (Column& column : *key) column.id = ColumnId{table->next_column_id.raw++};
  for (const NeededColumn& needed : needs.columns) {
    std::vector<Column>& columns = needed.is_static ? table->statics : table->regulars;
    columns.insert(std::ranges::lower_bound(columns, needed.name, {}, &Column::name),
                   {ColumnId{table->next_column_id.raw++}, needed.name, native_type(needed.type),
                    needed.is_static ? ColumnKind::static_ : ColumnKind::regular});
  }
  const KeyspaceRef known = before.keyspace(table->keyspace);
  auto keyspace = std::make_shared<Keyspace>(known ? *known : Keyspace{.name = table->keyspace});
  keyspace->tables[table->name] = table;
  auto schema = std::make_shared<Schema>(before);
  schema->keyspaces[table->keyspace] = std::move(keyspace);
  return schema;
}

// With the defaults that MqttIngest gives a new or changed rule.
Result<MqttRule> previewed_rule(const Schema& schema, const CatalogEntries& entries, const RuleChange& change) {
  TRY_STATUS(check_filter(change.filter));
  const Result<MqttRule> before = find_rule(entries, change.filter);
  TRY(MqttRule rule, with_existing_names(schema, change.applied_to(before.value_or(MqttRule()))));
  TRY_STATUS(check_binding(entries, entries, rule));
  const TableRef table = schema.table(rule.keyspace, rule.table);
  if (rule.column.empty()) rule.column = default_column(table);
  const bool starts_flattening = rule.flatten && !(before && before->flatten) && rule.unknown == UnknownNames::reject;
  if (!change.names_unknown && (!table || starts_flattening)) rule.unknown = UnknownNames::add;
  if (before) TRY_STATUS(change.check(rule, table));
  TRY_STATUS(check_rule(rule, table));
  return rule;
}

Result<Preview::Row> previewed_row(const Schema& stored, const Table& table, const Mutation& mutation,
                                   const RowWrite& write) {
  const TableRef existing = stored.table(table.keyspace, table.name);
  Preview::Row row{table.name};
  const auto add = [&](const Column& column, BytesView value) {
    row.cells.push_back({column.name, to_cql(*column.type), to_json(*column.type, value),
                         !existing || existing->find(column.name) == nullptr});
  };
  const std::vector<BytesView> key = split_partition_key(table, mutation.partition_key);
  for (size_t i = 0; i < key.size(); ++i) add(table.partition_key[i], key[i]);
  TRY(const auto clustering, split_position(table, write.position, RowReader(write.row).clustering_as_written()));
  for (size_t i = 0; i < clustering.size(); ++i) add(table.clustering[i], clustering[i]);
  for (const BytesView encoded : {BytesView(mutation.static_row), BytesView(write.row)}) {
    if (encoded.empty()) continue;
    RowReader reader(encoded);
    for (CellView cell; reader.next(cell);) {
      const Column* const column = table.find(cell.column);
      MUST(column != nullptr);
      add(*column, cell.value);
    }
  }
  return row;
}

Result<Preview> preview_of(const Schema& stored, Batch& batch) {
  RecentOrigins origins;
  for (const BatchCollisions::Lookup& lookup : batch.collisions().lookups())
    batch.collisions().separate(lookup, FragmentPage(), origins);
  Preview preview{batch.points()};
  for (Mutation mutation; batch.mutations().next(Timestamp{1}, Seconds{0}, mutation);)
    for (size_t i = 0; i < mutation.rows.size() && preview.rows.size() < kPreviewRowsMax; ++i) {
      TRY(preview.rows.emplace_back(),
          previewed_row(stored, batch.mutations().table_of_last(), mutation, mutation.rows[i]));
    }
  for (const Rejection& member : batch.skipped_members()) preview.skipped.push_back(member.error.detail);
  return preview;
}

}  // namespace

Result<Preview> preview_message(const SchemaRef& schema, const CatalogEntries& entries, const Identity& who,
                                const RuleChange& change, Message message) {
  const Error too_large(Errc::invalid, "the sample is too large for a preview: use a few points, of at most " +
                                           byte_size(kPreviewBytesMax));
  if (message.topic.size() + message.payload.size() > kPreviewBytesMax) return fail(too_large);
  TRY(const MqttRule rule, previewed_rule(*schema, entries, change));
  if (std::vector<Tag> levels; !match_topic(rule.filter, message.topic, levels))
    return Preview{.rejection = "the topic does not match the filter: change one of them"};
  SchemaRef planned = schema;
  if (!rule.table.empty() && !schema->table(rule.keyspace, rule.table)) {
    TRY(const TableNeeds needs, table_for(rule));
    planned = with_needs(*planned, needs);
  }
  message.payload_bytes = message.payload.size();
  MessageSource source({&message, 1}, {&rule, 1}, rule.sources.empty() ? kListenerName : rule.sources.front());
  const SchemaRefusals refusals;
  ArrivalTimes arrivals;
  Batch batch;
  for (int round = 0;; ++round) {
    if (round == kPreviewRoundsMax) return fail(too_large);
    batch.begin(
        {.schema = planned, .who = &who, .refusals = &refusals, .arrivals = &arrivals, .bytes_max = kBatchBytesMax});
    source.fill(batch);
    const std::vector<TableNeeds> all_needs = batch.needs();
    if (all_needs.empty()) break;
    for (const TableNeeds& needs : all_needs) planned = with_needs(*planned, needs);
  }
  TRY(Preview preview, preview_of(*schema, batch));
  source.commit(batch);
  if (source.bytes_left() > 0) return fail(too_large);
  if (message.rejection) preview.rejection = message.rejection->detail;
  if (message.has_missing_value) preview.skipped.emplace_back("unavailable and unknown mean that a value is missing");
  if (!source.clues().empty()) preview.suggestions = Suggestions::for_sample(rule, source.clues().at(0));
  return preview;
}

}  // namespace ringlet::ingest
