// One encoder and one decoder.
#include "core/features/retention/retention_record.h"

#include <algorithm>

#include "core/base/fields.h"

namespace ringlet {

static void retention_fields(Fields& f, RetentionRecord& record) {
  const auto has_doubt = [](const ClockStep& step) { return step.doubt != ClockStep::Doubt::none; };
  const uint8_t written = !record.resets.empty()                         ? kRetentionRecordVersion
                          : std::ranges::any_of(record.steps, has_doubt) ? 2
                                                                         : 1;
  const uint8_t version = f.version(written, 1, kRetentionRecordVersion);
  bool is_unset = record.unset_from.has_value();
  f(record.horizons, record.agreed_time, is_unset);
  f.optional(record.unset_from, is_unset);
  f.list(record.steps, [&f, version](ClockStep& step) {
    f(step.stamps_from, step.at, step.micros);
    if (version > 1) f.choice(step.doubt, ClockStep::Doubt::lasting);
  });
  if (version > 2) f(record.resets);
  for (const auto& [table, horizon] : record.horizons) f.require(horizon != kNoTimestamp);
  f.require(record.steps.size() <= ClockHistory::kStepsMax);
}

Bytes encode_retention_record(const RetentionRecord& record) { return encode_record(record, retention_fields); }

Result<RetentionRecord> decode_retention_record(BytesView bytes) {
  return decode_record<RetentionRecord>(bytes, retention_fields, "metadata.db: the setting retention");
}

}  // namespace ringlet
