// Any bytes as the records of remote backups, jobs and followed data sets. They are also wrapped as the head and body of a record with valid
// checksums, or nothing behind those would be reached.
#include <cstdint>

#include "core/base/checksum.h"
#include "core/base/must.h"
#include "core/features/backup/restore_mapping.h"
#include "core/features/backup/sealed_object.h"
#include "core/features/backup/take_over.h"
#include "core/features/dataset/data_set_entries.h"
#include "core/features/features.h"
#include "core/features/jobs/ring_job.h"
#include "core/features/verify/verify_schedule.h"

using namespace ringlet;

namespace {

Bytes record_of(BytesView magic, BytesView input) {
  ByteReader in(input);
  Bytes bytes(magic);
  ByteWriter out(bytes);
  out.little(uint32_t{1});
  out.sized_bytes(in.sized_bytes());
  out.little(hash64(bytes));
  return bytes + seal_whole({}, bytes, in.rest(), Bytes(kSealedRandomBytes, '\0'));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const BytesView bytes(reinterpret_cast<const char*>(data), size);
  MUST(!open_whole(Bytes(kBackupKeyBytes, 'k'), "fuzz", bytes));
  std::ignore = open_whole({}, "", bytes);
  std::ignore = decode_backup_head(bytes);
  std::ignore = decode_backup_part(record_of("RINGPART", bytes), {});
  if (const auto manifest = decode_backup_manifest(record_of("RINGBACK", bytes), {})) {
    MUST(!manifest->head.name.contains('/'));
    std::vector<std::string> notes;
    std::ignore = plan_settings_restore(entry_kinds(), *manifest, {}, {}, {}, kNewestFormat, notes);
  }
  if (const auto job = decode_backup_job(bytes)) MUST(decode_backup_job(encode_backup_job(*job)));
  if (const auto schedule = decode_backup_schedule(bytes)) std::ignore = seconds_until_due(*schedule, {}, Timestamp{1});
  std::ignore = decode_backup_outcome(bytes);
  std::ignore = decode_schedule_ages(bytes);
  if (const auto progress = decode_verify_progress(bytes)) std::ignore = is_pass_due(*progress, 1, Timestamp{1});
  std::ignore = decode_follow(bytes);
  std::ignore = decode_saved_ca(bytes);
  std::ignore = decode_saved_listeners(bytes);
  std::ignore = decode_reminder(bytes);
  Bytes message = begin_envelope(kJobsTag).append(bytes);
  seal_envelope(message);
  if (const auto jobs = decode_jobs(message)) MUST(decode_jobs(encode_jobs(*jobs)));
  return 0;
}
