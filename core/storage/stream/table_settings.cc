// Compression is on when the table's `compression` map names a class and does not say enabled = false.
#include "core/storage/stream/table_settings.h"

#include "core/storage/sstable/sstable.h"

namespace ringlet {

bool table_compresses(const Table& table) {
  const auto& options = table.options.compression;
  if (const auto it = options.find("enabled"); it != options.end() && it->second == "false") return false;
  const auto it = options.find("class");
  return it != options.end() && !it->second.empty();
}

void apply_table_settings(const Table& table, bool newest_version, SstableOptions& options) {
  options.compress = table_compresses(table);
  options.newest_version = newest_version;
  options.filter_fp_chance = table.options.bloom_filter_fp_chance;
}

}  // namespace ringlet
