// A box that takes over from a backup keeps the lowest acceptable revision, and applies that one again.
#include "core/features/fleet/updates/setup_plan.h"

#include <algorithm>

#include "core/features/fleet/sites/records.h"

namespace ringlet {

void fields_of(Fields& f, SiteSetupRecord& record) {
  f.version(1);
  f(record.applied, record.begun, record.sha256);
}

EntryKind site_setup_entries() {
  const auto restore = [](const EntryRestore& r) {
    const uint64_t begun = fleet::entry_or_empty<SiteSetupRecord>(r.backup, kSiteSetupEntry).begun;
    if (begun > 0 && !r.existing.contains(kSiteSetupEntry) && r.active >= fleet::kManagedSitesFormat)
      r.changes.emplace_back(SetEntry{kSiteSetupEntry, fleet::to_bytes(SiteSetupRecord{.begun = begun})});
  };
  return {.prefix = kSiteSetupEntry, .restore = restore};
}

InstallStep judge_setup(const Result<UpdateManifest>& setup, const std::string& site, const SiteSetupRecord& record) {
  using enum UpdateState;
  if (!setup) return {rejected, setup.error().detail};
  if (!setup->is_for(site)) return {rejected, "revision " + setup->version + " is not signed for the site " + site};
  if (setup->built_s == record.applied && setup->parts.front().sha256 == record.sha256) return {done};
  if (setup->built_s <= record.applied || setup->built_s < record.begun)
    return {rejected, "revision " + setup->version + " is not newer than this site's revision " +
                          std::to_string(std::max(record.applied, record.begun)) + "; sign the file with a higher one"};
  return {};
}

}  // namespace ringlet
