// One encoder and one decoder.
#include "core/features/retention/retention_record.h"

#include <algorithm>

namespace ringlet {

Bytes encode_retention_record(const RetentionRecord& record) {
  Bytes bytes;
  ByteWriter out(bytes);
  const bool has_doubts =
      std::ranges::any_of(record.steps, [](const ClockStep& step) { return step.doubt != ClockStep::Doubt::none; });
  out.u8(has_doubts ? kRetentionRecordVersion : 1);
  encode_horizons(record.horizons, out);
  out.signed_vint(record.agreed_time.raw);
  out.u8(record.unset_from ? 1 : 0);
  if (record.unset_from) out.signed_vint(record.unset_from->raw);
  out.unsigned_vint(record.steps.size());
  for (const ClockStep& step : record.steps) {
    for (const int64_t number : {step.stamps_from.raw, step.at.raw, step.micros}) out.signed_vint(number);
    if (has_doubts) out.u8(static_cast<uint8_t>(step.doubt));
  }
  return bytes;
}

Result<RetentionRecord> decode_retention_record(BytesView bytes) {
  ByteReader in(bytes);
  const uint8_t version = in.u8();
  if (!in.bad() && (version == 0 || version > kRetentionRecordVersion))
    return fail(Errc::invalid, "metadata.db: the setting retention has version " + std::to_string(version) +
                                   ", and this release reads versions 1 to " + std::to_string(kRetentionRecordVersion));
  RetentionRecord record;
  TRY(record.horizons, decode_horizons(in));
  record.agreed_time = Timestamp{in.signed_vint()};
  const uint8_t is_unset = in.u8();
  if (is_unset == 1) record.unset_from = Timestamp{in.signed_vint()};
  const uint64_t count = in.unsigned_vint();
  bool is_valid = is_unset <= 1 && count <= ClockHistory::kStepsMax;
  for (uint64_t i = 0; i < count && is_valid; ++i) {
    record.steps.push_back({Timestamp{in.signed_vint()}, Timestamp{in.signed_vint()}, in.signed_vint()});
    if (version > 1) record.steps.back().doubt = static_cast<ClockStep::Doubt>(in.u8());
    is_valid = record.steps.back().doubt <= ClockStep::Doubt::lasting;
  }
  if (in.bad() || !in.done() || !is_valid) return fail(Errc::corrupt, "metadata.db: the setting retention is corrupt");
  return record;
}

}  // namespace ringlet
