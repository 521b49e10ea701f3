// Revocations are found by comparing two states, so a dropped role takes its grants and tokens along.
#include "core/catalog/logins/revocations.h"

#include <algorithm>
#include <utility>

#include "core/base/checksum.h"
#include "core/base/fields.h"
#include "core/catalog/logins/api_tokens.h"

namespace ringlet {
namespace {

void revocation_fields(Fields& f, Revocations& all) {
  f.version(1);
  f.list(all, [&f](Revocation& one) {
    f.big_endian(one.fact);
    f.choice(one.author, SetupAuthor::hub);
    f(one.revision, one.is_grant);
  });
}

// One dropped role may have thousands of grants, which must not push out the tokens and passwords.
void trim_revocations(Revocations& all, size_t most) {
  if (all.size() <= most) return;
  const auto grants = static_cast<size_t>(std::ranges::count_if(all, &Revocation::is_grant));
  size_t extra_grants = std::min(all.size() - most, grants - std::min(grants, most / 2));
  size_t extra_others = all.size() - most - extra_grants;
  Revocations kept;
  for (const Revocation& one : all) {
    if (size_t& extra = one.is_grant ? extra_grants : extra_others; extra > 0)
      --extra;
    else
      kept.push_back(one);
  }
  all = std::move(kept);
}

}  // namespace

Fact fact_of(std::initializer_list<std::string_view> words) {
  Fact fact = 0;
  for (const std::string_view word : words) fact = hash64(word, fact);
  return fact;
}

std::map<Fact, std::string> access_facts(const CatalogState& state) {
  std::map<Fact, std::string> facts;
  const AccessRef access = state.schema->access;
  if (!access) return facts;
  const auto add = [&facts](std::initializer_list<std::string_view> words) { facts.try_emplace(fact_of(words)); };
  std::map<RoleId, std::string> names;
  for (const auto& [name, role] : access->roles) names[role.id] = name;
  for (const ApiToken& token : tokens_in(*state.entries))
    if (names.contains(token.role)) add({"token", token.hash});
  for (const auto& [name, role] : access->roles) {
    add({"role", name});
    if (role.login) add({"login", name});
    if (role.superuser) add({"superuser", name});
    if (role.only.is_set()) add({"limited", name});
    if (role.only.is_set()) add({"only", name, role.only.text()});
    facts[fact_of({"password", name})] = role.password;
    for (const RoleId held : role.member_of) add({"member", name, names[held]});
  }
  for (const auto& [identity, role] : access->identities) add({"identity", names[role], identity});
  for (const auto& [resource, granted] : access->grants)
    for (const auto& [role, permissions] : granted)
      for (size_t i = 0; i < kPermissionCount; ++i)
        if (permissions.has(static_cast<Permission>(i)))
          facts[fact_of({"grant", names[role], resource, kPermissionNames[i]})] = "grant";
  return facts;
}

Bytes encode_revocations(const Revocations& revocations) { return encode_record(revocations, revocation_fields); }

Result<Revocations> decode_revocations(BytesView bytes) {
  return decode_record<Revocations>(bytes, revocation_fields, "the list of revoked access");
}

Result<Revocations> revocations_in(const CatalogEntries& entries) {
  const auto found = entries.find(kRevocationsEntry);
  return found == entries.end() ? Revocations{} : decode_revocations(found->second);
}

bool add_revocations(Revocations& revocations, const CatalogState& before, const CatalogState& after,
                     SetupAuthor author, uint64_t revision) {
  const auto left = access_facts(after);
  std::map<Fact, bool> gone;
  for (const auto& [fact, value] : access_facts(before))
    if (const auto found = left.find(fact); found == left.end() || found->second != value)
      gone[fact] = value == "grant";
  std::erase_if(revocations, [&gone](const Revocation& one) { return gone.contains(one.fact); });
  for (const auto& [fact, is_grant] : gone) revocations.push_back({fact, author, revision, is_grant});
  trim_revocations(revocations, kRevocationsMax);
  return !gone.empty();
}

void record_revocations(const CatalogState& before, std::vector<CatalogChange>& changes) {
  if (before.format < kSetupFormat) return;
  const auto after = ringlet::apply(before, {before.schema->version, changes});
  auto revocations = revocations_in(*before.entries);
  if (!after || !revocations || !add_revocations(*revocations, before, *after, SetupAuthor::person, 0)) return;
  // In a full catalog, the oldest ones make room.
  for (; !revocations->empty(); trim_revocations(*revocations, revocations->size() * 7 / 8)) {
    SetEntry record{kRevocationsEntry, encode_revocations(*revocations)};
    if (!with_entry(*after->entries, record, after->format)) continue;
    changes.emplace_back(std::move(record));
    return;
  }
}

}  // namespace ringlet
