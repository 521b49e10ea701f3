// What a table's options mean to the engine.
#pragma once

#include "core/data/schema.h"

namespace ringlet {

struct SstableOptions;

bool table_compresses(const Table& table);
// Sets the compression and the filter of a new file.
void apply_table_settings(const Table& table, uint32_t format, SstableOptions& options);

}  // namespace ringlet
