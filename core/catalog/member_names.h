// The members' host names and ring secrets as the catalog lists them, from format version 4 on. Pure.
//
// Always holds
//   - a name only says where to look for a member. Its key remains its identity (node_keys.h)
//   - the catalog has fingerprints of secrets, never a secret
//
//   ring/member/ID         version 1: u8 version, sized name, vint n, n sized fingerprints
//   ring/retired-secrets   version 1: u8 version, vint n, n sized fingerprints
//   ring/forming           has no value, and exists from a ring's founding until all listed members have joined
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/catalog/catalog_command.h"

namespace ringlet {

inline constexpr FormatVersion kMemberNamesFormat{4};
inline constexpr const char* kFormingEntry = "ring/forming";
inline constexpr size_t kHostNameBytesMax = 254;

struct ListedMember {
  std::string name;            // empty: it has none
  std::vector<Bytes> secrets;  // the last few that it has held, oldest first
  bool operator==(const ListedMember&) const = default;
};

SetEntry member_entry(const NodeId& node, const ListedMember& member);
Result<ListedMember> decode_listed_member(BytesView bytes);
Result<std::vector<Bytes>> decode_retired_secrets(BytesView bytes);

ListedMember listed_member(const CatalogEntries& entries, const NodeId& node);  // empty if it has no entry
std::string member_name(const CatalogEntries& entries, const NodeId& node);
// Null unless exactly one member has this name and, if it is given, this peer port.
const RingNode* find_named(const Ring& ring, const CatalogEntries& entries, const std::string& name,
                           std::optional<uint16_t> peer_port = {});
// The changes that list a member's present name and secret, and drop the entries of former members.
std::vector<CatalogChange> plan_member_entries(const Ring& ring, const CatalogEntries& entries, const NodeId& node,
                                               const ListedMember& present);

bool is_retired_secret(const CatalogEntries& entries, BytesView fingerprint);
// Adds the change that retires the secrets of these dead members. One that has listed no secret may know any that is in use.
void retire_secrets_of(const std::vector<RingNode>& dead, const CatalogEntries& entries, CatalogCommand& command);

}  // namespace ringlet
