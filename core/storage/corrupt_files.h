// How a check outside of the engine tells a shard about a corrupt file. On the shard's executor.
#pragma once

#include "core/storage/engine.h"

namespace ringlet {

// If the file is one of the table's sstables, it becomes one of Engine::damaged_files(), as after a read that met the corruption. If it is
// one of the table's index files, it is built again. Does nothing if this shard does not have the file.
Task<void> report_corrupt_file(Engine& engine, TableId table, FileId file, Error error);

}  // namespace ringlet
