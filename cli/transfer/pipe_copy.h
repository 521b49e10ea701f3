// Lets a pipe be read more than once, through a temporary file without a name.
//
// Always holds
//   - nothing is read ahead, so a slow writer's rows still arrive one by one
//   - if the copy fails or reaches 1 GiB, only a reader that needs the missing part gets an error
#pragma once

#include "cli/transfer/import_source.h"

namespace ringlet::cli {

// Each source that is opened with the result starts at the first byte. The options of a regular file come back unchanged.
Result<FileOptions> rereadable(FileOptions options);

}  // namespace ringlet::cli
