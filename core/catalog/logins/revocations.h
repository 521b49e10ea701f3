// Revocations: the access that has been taken away, so that an old setup file cannot give it back. Pure.
//
// The catalog entry "setup/revoked", from format version 4 on. Version 1: u8 version, vint n, and n times, oldest first: the fact in 8 bytes,
// vint author, vint revision, u8 whether it is a grant.
//
// Always holds
//   - a revocation is recorded in the command that makes it, and never fails because of the record
//   - the record holds no password and no hash of one
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/catalog/catalog_command.h"

namespace ringlet {

inline constexpr FormatVersion kSetupFormat{4};
inline constexpr const char* kRevocationsEntry = "setup/revoked";
inline constexpr size_t kRevocationsMax = 4096;  // older ones are forgotten, but grants and the rest each keep half

// The hash of some words. The words for access are frozen:
//   role NAME, login NAME, superuser NAME, password NAME, member NAME ROLE, identity NAME IDENTITY, grant NAME RESOURCE PERMISSION, token HASH,
//   limited NAME, only NAME LIMIT
using Fact = uint64_t;
Fact fact_of(std::initializer_list<std::string_view> words);
// All that hold. The value is the stored password for that fact, "grant" for a grant, and otherwise empty.
std::map<Fact, std::string> access_facts(const CatalogState& state);

enum class SetupAuthor : uint8_t { person = 0, file = 1, hub = 2 };  // frozen values

struct Revocation {
  Fact fact = 0;
  SetupAuthor author = SetupAuthor::person;
  uint64_t revision = 0;  // of the author's file
  bool is_grant = false;
};
using Revocations = std::vector<Revocation>;

Bytes encode_revocations(const Revocations& revocations);
Result<Revocations> decode_revocations(BytesView bytes);
Result<Revocations> revocations_in(const CatalogEntries& entries);

// Adds the facts that hold before and not after. Returns whether there are any.
bool add_revocations(Revocations& revocations, const CatalogState& before, const CatalogState& after,
                     SetupAuthor author, uint64_t revision);
// Appends the record of what a person's changes take away.
void record_revocations(const CatalogState& before, std::vector<CatalogChange>& changes);

}  // namespace ringlet
