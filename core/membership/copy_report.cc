// One list of fields serves the encoder and the decoder.
#include "core/membership/copy_report.h"

#include "core/base/fields.h"
#include "core/peer/peer_envelope.h"

namespace ringlet {

static void copy_report_fields(Fields& f, CopyReport& report) {
  f.version(1);
  f(report.ring, report.loss_mark, report.unsynced_run);
  f.flags({&report.is_damaged, &report.owes_repair});
}

Bytes encode_copy_report(const CopyReport& report) {
  Bytes bytes = begin_envelope(PeerTag::copies) + encode_record(report, copy_report_fields);
  seal_envelope(bytes);
  return bytes;
}

Result<CopyReport> decode_copy_report(BytesView bytes) {
  auto body = open_envelope(bytes, PeerTag::copies);
  return decode_record<CopyReport>(body ? body->rest() : BytesView(), copy_report_fields,
                                   "a peer's report of its copy");
}

}  // namespace ringlet
