// Any bytes as a column block, a list of columns, or the response to either. A list that decodes is also planned against a hub's schema.
#include <cstdint>

#include "core/base/must.h"
#include "core/features/fleet/intake/site_schema.h"
#include "core/features/fleet/intake/write_block.h"
#include "core/series/series_option.h"
#include "core/series/tags.h"
#include "tests/sim/sim_world.h"

using namespace ringlet;

// What the hub has planned must apply, and must then satisfy the same list.
static void plan_twice(ColumnList list) {
  sim::SimScheduler scheduler(1);
  const sim::SimClock clock(scheduler);
  Stamps stamps(clock, ShardId{0}, 1);
  const auto rng = SeededRngSource(1).stream("tables");
  const SchemaPlanning planning{{}, {}, stamps, *rng};
  list.keyspace = "k";
  SchemaRef schema = *ringlet::apply(Schema{}, {{}, {PutKeyspace{"k", {}}}});
  const auto first = plan_site_schema(list, schema, "north", planning, 256u << 20);
  if (!first) return;
  schema = ringlet::apply(*schema, first->command).value();
  const auto second = plan_site_schema(list, schema, "north", planning, 256u << 20);
  MUST(second && second->command.changes.empty());
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const BytesView input(reinterpret_cast<const char*>(data), size);
  if (WriteBlock block; decode_write_block(input, block)) {
    size_t cells = 0;
    Bytes values;
    for (const auto& batch : block.batches)
      for (const WriteBlock::Statement& statement : batch) {
        MUST(statement.ttl <= statement.values.size());
        cells += statement.values.size() + 2;
        for (const BoundValue& value : statement.values) values += value.bytes;
      }
    MUST(cells == declared_cells(input) && values.size() <= kWriteBlockValueBytesMax);
  }
  UplinkBatch answered;
  if (const std::vector batches(8, &answered); decode_block_answers(input, batches))
    MUST(decode_block_answers(encode_block_answers({answered.answer.value()}, answered.acceptance), batches));
  if (const auto charges = decode_site_charges(input)) MUST(decode_site_charges(encode_site_charges(*charges)));
  if (const auto option = series::decode_series_option(input))
    MUST(series::decode_series_option(series::encode_series_option(*option)) == *option);
  if (const auto option = series::parse_series_option({{"key", std::string(input)}}))
    MUST(series::parse_series_option(series::series_option_map(*option)) == *option);
  std::ignore = series::parse_tag_set(input);
  if (const auto table = decode_hub_table(input))
    std::ignore = table->translate(table->refusal, Table{.keyspace = "k", .name = "t"});
  if (const auto list = decode_column_list(input)) {
    MUST(decode_column_list(encode_column_list(*list)));
    plan_twice(*list);
  }
  return 0;
}
