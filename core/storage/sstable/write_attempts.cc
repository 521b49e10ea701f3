// Learns of a mismatch through the writer's callback, so that no other failure is retried.
#include "core/storage/sstable/write_attempts.h"

#include <utility>

namespace ringlet {

WriteAttempts::WriteAttempts(SstableOptions options) : options_(std::move(options)) {
  options_.on_mismatch = [this, report = std::move(options_.on_mismatch)](const Error& error) {
    has_mismatch_ = true;
    if (report) report(error);
  };
}

bool WriteAttempts::retry() {
  if (!has_mismatch_ || std::exchange(is_plain_, true)) return false;
  options_.compress = false;
  options_.format = 1;
  options_.zstd_level = 0;
  options_.filter_fp_chance = 1.0;
  options_.block_bytes = SstableOptions{}.block_bytes;
  return true;
}

}  // namespace ringlet
