// Reads a whole sstable as a reader would, and holds it to what the format promises: every checksum, keys in order, rows
// well-formed, separators and markers consistent, each partition known to its filter, counts as in the properties, no byte of
// the file outside a block.
#pragma once

#include <memory>

#include "core/storage/sstable/given_content.h"
#include "core/storage/sstable/sstable_source.h"

namespace ringlet {

// Blocking; `file` is open for background access.
std::unique_ptr<SstableCheck> check_sstable(SstableFile file, Properties properties);

// The check of a new file, which must also hold exactly what its writer was given. A step ends without a large block in memory.
// The bytes come from the page cache, so this finds faults of the encoders and of memory, and none of the medium.
Result<std::unique_ptr<SstableCheck>> check_written(Disk& disk, std::string path, FileId id, GivenContent given);

// Reports an error of such a check to `on_mismatch`, unless the disk failed. Returns the error for the writer's caller.
Error as_mismatch(Error error, const Table& table, const std::function<void(const Error&)>& on_mismatch);

}  // namespace ringlet
