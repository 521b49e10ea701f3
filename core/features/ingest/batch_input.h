// What a Batch is given besides its points: the circumstances of the write, and each point's destination.
#pragma once

#include <algorithm>
#include <map>
#include <vector>

#include "core/features/ingest/arrival_times.h"
#include "core/features/ingest/point.h"
#include "core/features/ingest/schema/schema_needs.h"
#include "core/features/ingest/series_cache.h"
#include "core/replication/rules/guardrails.h"

namespace ringlet::ingest {

enum class UnknownNames : uint8_t { reject = 0, ignore = 1, add = 2 };  // frozen values: MQTT rules store them

// The last row that the objects of one message have filled for some key, time and labels.
struct ObjectRow {
  uint32_t ordinal = 0;                                    // so many came before it
  std::vector<std::pair<ColumnId, uint64_t>> values = {};  // as hashes
};
using ObjectRows = std::map<uint64_t, ObjectRow>;

// Where a point goes. Except for `tags` and `key_values`, the views outlive the batch.
struct Destination {
  // A broker may restrict each device to its own topics, so a payload must not override them.
  bool sets_by_topic(std::string_view name) const {
    return !table.empty() && std::ranges::find(tags, name, &Tag::name) != tags.end();
  }

  std::string_view keyspace;
  std::string_view table = {};     // empty: the measurement names it, and it is created if it is missing
  std::string_view topic = {};     // points with the same topic and key_values have the same destination
  std::span<const Tag> tags = {};  // besides the point's own
  UnknownNames unknown = UnknownNames::add;
  bool is_only_point = false;    // no other point has its time of arrival
  bool may_repeat = false;       // a message is dropped if no point has a time and each equals the newest of its series
  bool charts_states = false;    // new columns get natural_type_with_states()
  bool may_be_outdated = false;  // with may_repeat: it is also dropped if it equals an older one
  bool is_replay = false;        // a point with a time is dropped if its row was written or deleted
  bool was_delivered = false;    // with may_repeat: it is dropped without a comparison
  BytesView key_values = {};     // those of `tags` that are from the payload
  ObjectRows* objects = nullptr;  // of the point's message, if that has several
};

// What the pointers refer to outlives the batch's use.
struct BatchContext {
  // REQUIRES: `guardrails` is not null.
  Status check_value_size(const Column& column, size_t bytes) const {
    std::vector<std::string> warnings;  // neither protocol can return them
    return guardrails->check(Guardrail::column_value_size, bytes, column.name, warnings);
  }

  SchemaRef schema;
  const Identity* who = nullptr;
  const Guardrails* guardrails = nullptr;  // null: none apply
  const SchemaRefusals* refusals = nullptr;
  ArrivalTimes* arrivals = nullptr;  // null: see Batch::lacks_arrivals()
  size_t bytes_max = 0;
  bool reads_all_partitions = false;      // the caller will, before it writes them
  size_t read_partitions_max = SIZE_MAX;  // of a batch that needs reads
  SeriesCache* series = nullptr;          // null: each series is parsed again
  bool is_provisional = false;            // the points will be sent again
};

}  // namespace ringlet::ingest
