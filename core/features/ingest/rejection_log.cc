// The limit applies to each protocol, so that one request with many bad lines does not displace the MQTT messages.
#include "core/features/ingest/rejection_log.h"

#include <algorithm>

#include "core/base/fields.h"
#include "core/features/ingest/limits.h"

namespace ringlet::ingest {
namespace {

void rejection_fields(Fields& f, std::list<RejectedInput>& entries) {
  f.version(1);
  f.until_end(entries, [&f](RejectedInput& one) {
    f.choice(one.protocol, Protocol::mqtt);
    f(one.at, one.table, one.client_id, one.role, one.address, one.topic, one.payload, one.reason);
    f(one.payload_bytes, one.line, one.skipped_members);
  });
}

void shorten(std::string& text, size_t bytes_max) {
  if (text.size() > bytes_max) text = text.substr(0, bytes_max);
}

}  // namespace

void RejectionLog::add(RejectedInput input) {
  for (std::string* text : {&input.table, &input.client_id, &input.role, &input.address, &input.topic, &input.payload})
    shorten(*text, kRejectedTextBytesKept);
  shorten(input.reason, kRejectionReasonBytesKept);
  const auto kept = static_cast<size_t>(std::ranges::count(entries_, input.protocol, &RejectedInput::protocol));
  MUST(kept <= kRejectedMessagesKept);
  if (kept == kRejectedMessagesKept)
    entries_.erase(std::ranges::find(entries_, input.protocol, &RejectedInput::protocol));
  entries_.push_back(std::move(input));
}

void RejectionLog::add_all(const RejectionLog& newer) {
  for (const RejectedInput& input : newer.entries_) add(input);
}

Bytes RejectionLog::encode() const { return encode_record(entries_, rejection_fields); }

Result<RejectionLog> RejectionLog::decode(BytesView bytes) {
  RejectionLog stored, bounded;
  TRY(stored.entries_,
      decode_record<std::list<RejectedInput>>(bytes, rejection_fields, "metadata.db: the list of rejected points"));
  bounded.add_all(stored);
  return bounded;
}

}  // namespace ringlet::ingest
