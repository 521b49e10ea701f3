// A box that takes over from a backup keeps its revision without the checksum, so it can apply that one again.
#include "core/features/fleet/updates/setup_plan.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "core/features/fleet/sites/records.h"
#include "core/features/fleet/updates/signing_keys.h"

namespace ringlet {
namespace {

constexpr size_t kRetiredKeysMax = 1000;

SiteSetupRecord with_current_key(SiteSetupRecord record, const std::string& key, bool retires_former) {
  SiteKeys keys = std::move(record.keys);
  const std::string former = key_fingerprint(std::exchange(keys.current, key));
  if (retires_former)
    keys.retired.insert(former);
  else if (record.begun > 0)
    keys.revisions[former] = record.begun;
  const auto known = keys.revisions.extract(key_fingerprint(key));
  return {.begun = known ? known.mapped() : 0, .keys = std::move(keys)};
}

}  // namespace

void fields_of(Fields& f, SiteSetupRecord& record) {
  SiteKeys& keys = record.keys;
  const uint8_t version = f.version(keys.current.empty() ? 1 : 2, 1, 2);
  f(record.applied, record.begun, record.sha256);
  if (version == 2) f(keys.current, keys.named, keys.retired, keys.revisions);
}

EntryKind site_setup_entries() {
  const auto restore = [](const EntryRestore& r) {
    const auto saved = fleet::entry_or_empty<SiteSetupRecord>(r.backup, kSiteSetupEntry);
    const SiteSetupRecord record{.applied = r.takes_over && r.active >= kSigningKeysFormat ? saved.applied : 0,
                                 .begun = saved.begun,
                                 .keys = r.active >= kSigningKeysFormat ? saved.keys : SiteKeys{}};
    if (record != SiteSetupRecord{} && !r.existing.contains(kSiteSetupEntry) && r.active >= fleet::kManagedSitesFormat)
      r.changes.emplace_back(SetEntry{kSiteSetupEntry, fleet::to_bytes(record)});
  };
  return {.prefix = kSiteSetupEntry, .restore = restore};
}

SiteSetupRecord with_owners_key(SiteSetupRecord record, const std::string& named) {
  SiteKeys& keys = record.keys;
  if (keys.current.empty()) keys.current = named;
  if (keys.named == named || keys.retired.contains(key_fingerprint(named))) return record;
  keys.named = named;
  return keys.current == named ? record : with_current_key(std::move(record), named, false);
}

Result<SiteSetupRecord> with_endorsed_key(SiteSetupRecord record, const Endorsement& endorsement,
                                          const std::string& offline_key, const std::string& site) {
  const auto reject = [](const std::string& why) { return fail(Errc::unauthorized, why); };
  const std::string key = line_of_public_key(public_key_pem(endorsement.key).value_or(""));
  const bool is_current = key == record.keys.current;
  const std::string offline = line_of_public_key(offline_key);
  const auto is_named = [&site](const std::string& pattern) { return matches_site(pattern, site); };
  const bool is_valid = !key.empty() && key != offline && is_endorsed_by(endorsement, offline_key);
  const bool is_for_site = std::ranges::any_of(endorsement.sites, is_named);
  if (is_current && !(is_valid && is_for_site)) return record;  // as at a new site, whose owner has named the new key
  if (offline.empty())
    return reject("the setup is signed with a new key, which this site cannot accept without --hub-offline-key");
  if (!is_valid) return reject("the setup's key is not endorsed by this site's offline key (--hub-offline-key)");
  if (!is_for_site) return reject("the setup's key is not endorsed for the site " + site);
  if (record.keys.retired.contains(key_fingerprint(key)))
    return reject("the setup's key has been replaced, and never returns; endorse a new one");
  uint64_t& last = record.keys.revisions[key_fingerprint(offline)];
  if (!is_current && endorsement.revision <= last)
    return reject("the endorsement of the setup's key is not newer than this site's revision " + std::to_string(last) +
                  "; endorse the key with a higher one");
  last = std::max(last, endorsement.revision);
  if (is_current) return record;
  if (record.keys.retired.size() >= kRetiredKeysMax)
    return reject("this site has retired 1,000 keys, which is the limit; name the new one with --hub-setup-key");
  return with_current_key(std::move(record), key, true);
}

InstallStep judge_setup(const Result<UpdateManifest>& setup, const std::string& site, const SiteSetupRecord& record) {
  using enum UpdateState;
  if (!setup) return {rejected, setup.error().detail};
  if (!setup->is_for(site)) return {rejected, "revision " + setup->version + " is not signed for the site " + site};
  if (setup->built_s == record.applied && setup->parts.front().sha256 == record.sha256) return {done};
  const bool is_restored = setup->built_s == record.applied && record.applied > 0 && record.sha256.empty();
  if ((setup->built_s <= record.applied && !is_restored) || setup->built_s < record.begun)
    return {rejected, "revision " + setup->version + " is not newer than this site's revision " +
                          std::to_string(std::max(record.applied, record.begun)) + "; sign the file with a higher one"};
  return {};
}

}  // namespace ringlet
