// Compression is on when the table's `compression` map names a class and does not say enabled = false.
#include "core/storage/stream/table_settings.h"

#include <charconv>

#include "core/storage/sstable/sstable.h"

namespace ringlet {

bool table_compresses(const Table& table) {
  const auto& options = table.options.compression;
  if (const auto it = options.find("enabled"); it != options.end() && it->second == "false") return false;
  const auto it = options.find("class");
  return it != options.end() && !it->second.empty();
}

void apply_table_settings(const Table& table, uint32_t format, SstableOptions& options) {
  options.compress = table_compresses(table);
  options.format = format;
  options.filter_fp_chance = table.options.bloom_filter_fp_chance;
  const auto& compression = table.options.compression;
  if (!options.compress || format < kColumnBlocksFormat || !compression.at("class").ends_with("ZstdCompressor")) return;
  constexpr int kDefaultLevel = 3;
  constexpr size_t kZstdBlockBytes = 16u << 10;  // a frame's own tables weigh too much in 4 KiB
  int level = 0;
  if (const auto it = compression.find("compression_level"); it != compression.end())
    (void)std::from_chars(it->second.data(), it->second.data() + it->second.size(), level);
  options.zstd_level = level == 0 ? kDefaultLevel : level;
  options.block_bytes = kZstdBlockBytes;
}

}  // namespace ringlet
