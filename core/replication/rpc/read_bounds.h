// The slices and value conditions that bound a read, as parts of peer messages (messages.h). The readers give Errc::corrupt for bounds
// that are out of order, and leave truncation to the caller's ByteReader.
#pragma once

#include <vector>

#include "core/base/result.h"
#include "core/data/read_range.h"

namespace ringlet {

void write_slices(const std::vector<Slice>& slices, ByteWriter& out);
Result<std::vector<Slice>> read_slices(ByteReader& in);

void write_conditions(const std::vector<ValueCondition>& values, ByteWriter& out);
Result<std::vector<ValueCondition>> read_conditions(ByteReader& in);

// A whole range, whose flags also say whether a digest is enough. The reader returns that.
void write_range(const ReadRange& range, bool wants_digest, ByteWriter& out);
Result<bool> read_range(ByteReader& in, ReadRange& range);

}  // namespace ringlet
