// An entry that cannot be decoded counts as missing.
#include "core/catalog/member_names.h"

#include <algorithm>

#include "core/base/fields.h"

namespace ringlet {
namespace {

constexpr const char *kMemberPrefix = "ring/member/", *kRetiredSecretsEntry = "ring/retired-secrets";
constexpr size_t kMemberSecretsMax = 4, kRetiredSecretsMax = 1024;

void listed_member_fields(Fields& f, ListedMember& member) {
  f.version(1);
  f(member.name, member.secrets);
}

void retired_secrets_fields(Fields& f, std::vector<Bytes>& secrets) {
  f.version(1);
  f(secrets);
}

std::vector<Bytes> retired_secrets(const CatalogEntries& entries) {
  const auto found = entries.find(kRetiredSecretsEntry);
  if (found == entries.end()) return {};
  return decode_retired_secrets(found->second).value_or(std::vector<Bytes>());
}

// Makes `secret` the newest of at most `limit`.
void remember_secret(std::vector<Bytes>& secrets, const Bytes& secret, size_t limit) {
  std::erase(secrets, secret);
  secrets.push_back(secret);
  if (secrets.size() > limit) secrets.erase(secrets.begin());
}

std::vector<Bytes> secrets_in_use(const CatalogEntries& entries) {
  std::vector<Bytes> secrets;
  for (const auto& [id, bytes] : entries_under(entries, kMemberPrefix))
    if (const auto member = decode_listed_member(bytes); member && !member->secrets.empty())
      secrets.push_back(member->secrets.back());
  return secrets;
}

}  // namespace

SetEntry member_entry(const NodeId& node, const ListedMember& member) {
  return {kMemberPrefix + to_string(node), encode_record(member, listed_member_fields)};
}

Result<ListedMember> decode_listed_member(BytesView bytes) {
  return decode_record<ListedMember>(bytes, listed_member_fields, "a member's name in the catalog");
}

Result<std::vector<Bytes>> decode_retired_secrets(BytesView bytes) {
  return decode_record<std::vector<Bytes>>(bytes, retired_secrets_fields, "the list of retired ring secrets");
}

ListedMember listed_member(const CatalogEntries& entries, const NodeId& node) {
  const auto found = entries.find(kMemberPrefix + to_string(node));
  return found == entries.end() ? ListedMember{} : decode_listed_member(found->second).value_or(ListedMember{});
}

std::string member_name(const CatalogEntries& entries, const NodeId& node) { return listed_member(entries, node).name; }

const RingNode* find_named(const Ring& ring, const CatalogEntries& entries, const std::string& name,
                           std::optional<uint16_t> peer_port) {
  if (name.empty()) return nullptr;
  const RingNode* found = nullptr;
  for (const RingNode& node : ring.nodes()) {
    if ((peer_port && node.peer_port != *peer_port) || member_name(entries, node.id) != name) continue;
    if (found != nullptr) return nullptr;
    found = &node;
  }
  return found;
}

std::vector<CatalogChange> plan_member_entries(const Ring& ring, const CatalogEntries& entries, const NodeId& node,
                                               const ListedMember& present) {
  std::vector<CatalogChange> changes;
  const ListedMember listed = listed_member(entries, node);
  ListedMember next{present.name, listed.secrets};
  for (const Bytes& secret : present.secrets) remember_secret(next.secrets, secret, kMemberSecretsMax);
  if (next == listed) return changes;
  changes.emplace_back(member_entry(node, next));
  for (const auto& [text, bytes] : entries_under(entries, kMemberPrefix))
    if (const auto id = parse_uuid(text); id && *id != node && !ring.find(*id))
      changes.emplace_back(SetEntry{kMemberPrefix + text, std::nullopt});
  return changes;
}

bool is_retired_secret(const CatalogEntries& entries, BytesView fingerprint) {
  return std::ranges::count(retired_secrets(entries), fingerprint) > 0;
}

void retire_secrets_of(const std::vector<RingNode>& dead, const CatalogEntries& entries, CatalogCommand& command) {
  const std::vector<Bytes> before = retired_secrets(entries);
  std::vector<Bytes> retired = before;
  for (const RingNode& node : dead) {
    std::vector<Bytes> known = listed_member(entries, node.id).secrets;
    if (known.empty()) known = secrets_in_use(entries);
    for (const Bytes& secret : known) remember_secret(retired, secret, kRetiredSecretsMax);
  }
  if (retired != before)
    command.changes.emplace_back(SetEntry{kRetiredSecretsEntry, encode_record(retired, retired_secrets_fields)});
}

}  // namespace ringlet
