// One encoder and one decoder.
#include "core/retention/retention_record.h"

namespace ringlet {

Bytes encode_retention_record(const RetentionRecord& record) {
  Bytes bytes;
  ByteWriter out(bytes);
  out.u8(kRetentionRecordVersion);
  encode_horizons(record.horizons, out);
  out.signed_vint(record.agreed_time.raw);
  out.u8(record.unset_from ? 1 : 0);
  if (record.unset_from) out.signed_vint(record.unset_from->raw);
  out.unsigned_vint(record.steps.size());
  for (const ClockStep& step : record.steps)
    for (const int64_t number : {step.stamps_from.raw, step.at.raw, step.micros}) out.signed_vint(number);
  return bytes;
}

Result<RetentionRecord> decode_retention_record(BytesView bytes) {
  ByteReader in(bytes);
  if (const uint8_t version = in.u8(); !in.bad() && version != kRetentionRecordVersion)
    return fail(Errc::invalid, "metadata.db: the setting retention has version " + std::to_string(version) +
                                   ", and this release reads version " + std::to_string(kRetentionRecordVersion));
  RetentionRecord record;
  TRY(record.horizons, decode_horizons(in));
  record.agreed_time = Timestamp{in.signed_vint()};
  const uint8_t is_unset = in.u8();
  if (is_unset == 1) record.unset_from = Timestamp{in.signed_vint()};
  const uint64_t count = in.unsigned_vint();
  for (uint64_t i = 0; i < count && i < ClockHistory::kStepsMax; ++i)
    record.steps.push_back({Timestamp{in.signed_vint()}, Timestamp{in.signed_vint()}, in.signed_vint()});
  if (in.bad() || !in.done() || is_unset > 1 || count > ClockHistory::kStepsMax)
    return fail(Errc::corrupt, "metadata.db: the setting retention is corrupt");
  return record;
}

}  // namespace ringlet
