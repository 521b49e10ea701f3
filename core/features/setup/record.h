// What a ring and a node remember of the setup files that they have applied. Pure.
//
// Both records have version 1, with their members in the order below (core/base/fields.h). They exist from format version 4 on.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/catalog/entry_kind.h"
#include "core/catalog/logins/revocations.h"

namespace ringlet::setup {

inline constexpr const char *kRecordEntry = "setup/record", *kContentSetting = "setup-content";
inline constexpr size_t kRememberedTextsMax = 32;

// The catalog entry.
struct Record {
  struct OfAuthor {
    uint64_t revision = 0;   // the highest one
    std::set<Fact> created;  // what its files have created, and may prune
  };
  OfAuthor file, hub;
  std::map<Fact, std::string> secret_files;  // the name by which a file last referred to each secret
  std::vector<uint64_t> texts;               // hashes of the files that nodes have applied by themselves, oldest first
};
Bytes encode_setup_record(const Record& record);
Result<Record> decode_setup_record(BytesView bytes);
Result<Record> record_in(const CatalogEntries& entries);
EntryKind setup_entries();

// The hashes of a node's own file and of its secret files. metadata.db has those that it last applied.
struct Content {
  uint64_t text = 0;
  std::set<uint64_t> secrets;
  friend bool operator==(const Content&, const Content&) = default;
};
Bytes encode_content(const Content& content);
Result<Content> decode_content(BytesView bytes);

// Removing a secret file is no new content. Nor is a text that another node has just applied, or an old one on a new node.
bool is_new_content(const Content& content, const std::optional<Content>& applied, const Record& ring);

}  // namespace ringlet::setup
