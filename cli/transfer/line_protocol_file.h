// Recognizes InfluxDB's line protocol, whose commas would otherwise pass for CSV. Pure.
#pragma once

#include "core/base/bytes.h"
#include "core/base/result.h"

namespace ringlet::cli {

// `text` is the beginning of a file. The error says how to load it instead.
Status refuse_line_protocol(BytesView text, bool expects_header);
// Also if it is empty, or begins with some bad lines.
bool may_be_line_protocol(BytesView text);

}  // namespace ringlet::cli
