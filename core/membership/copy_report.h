// CopyReport: what a data node beside a witness knows about gaps in its own copy. From format version 3 on, it answers an empty envelope
// with the tag `copies`. Pure.
//
// Encoding, in that envelope: u8 version 1, vint ring version, vint loss mark, 16 bytes unsynced run, u8 flags (bit 0 damaged, 1 owes a repair).
#pragma once

#include "core/catalog/format_version.h"
#include "core/catalog/ring.h"

namespace ringlet {

inline constexpr FormatVersion kCopyReportFormat{3};

struct CopyReport {
  RingVersion ring{};
  uint64_t loss_mark = 0;    // changes whenever rows may have been lost; 0: that never happened
  Uuid unsynced_run{};       // with a periodic log, it changes with each unclean shutdown; otherwise it is zero
  bool is_damaged = false;   // files are corrupt or missing now, or the directory is an older copy
  bool owes_repair = false;  // the copies may differ by writes that no hint covers
};

Bytes encode_copy_report(const CopyReport& report);
Result<CopyReport> decode_copy_report(BytesView bytes);

}  // namespace ringlet
