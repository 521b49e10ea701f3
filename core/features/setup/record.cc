// The codecs of the records, and their part in a restore.
#include "core/features/setup/record.h"

#include <algorithm>

#include "core/base/fields.h"

namespace ringlet::setup {
namespace {

void record_fields(Fields& f, Record& record) {
  f.version(1);
  f(record.file.revision, record.file.created, record.hub.revision, record.hub.created, record.secret_files,
    record.texts);
}

void content_fields(Fields& f, Content& content) {
  f.version(1);
  f(content.text, content.secrets);
}

// Only a ring that replaces the backup's inherits its history.
void restore_records(const EntryRestore& restore) {
  if (!restore.takes_over || restore.active < kSetupFormat) return;
  for (const char* name : {kRecordEntry, kRevocationsEntry})
    if (const auto saved = restore.backup.find(name); saved != restore.backup.end() && !restore.existing.contains(name))
      restore.changes.emplace_back(SetEntry{name, saved->second});
}

}  // namespace

Bytes encode_setup_record(const Record& record) { return encode_record(record, record_fields); }

Result<Record> decode_setup_record(BytesView bytes) {
  return decode_record<Record>(bytes, record_fields, "the record of setup files");
}

Result<Record> record_in(const CatalogEntries& entries) {
  const auto found = entries.find(kRecordEntry);
  return found == entries.end() ? Record{} : decode_setup_record(found->second);
}

EntryKind setup_entries() { return {.prefix = "setup/", .restore = restore_records}; }

Bytes encode_content(const Content& content) { return encode_record(content, content_fields); }

Result<Content> decode_content(BytesView bytes) {
  return decode_record<Content>(bytes, content_fields, "metadata.db: the applied setup file");
}

bool is_new_content(const Content& content, const std::optional<Content>& applied, const Record& ring) {
  if (!applied) return std::ranges::count(ring.texts, content.text) == 0;
  if (!std::ranges::includes(applied->secrets, content.secrets)) return true;
  return applied->text != content.text && (ring.texts.empty() || ring.texts.back() != content.text);
}

}  // namespace ringlet::setup
