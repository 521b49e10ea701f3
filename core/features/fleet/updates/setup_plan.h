// A site's decisions about a setup that its hub offers, and about the key that has signed it. Pure.
//
// Always holds, whatever the hub sends
//   - a site applies only a setup that its signing key has signed for the site's name
//   - its revision is above the applied one of that key, and not below one that may have taken effect before a power cut
//   - only the owner and the owner's offline key choose the signing key, and one that the offline key has replaced never returns
//
// Encoding: as the field function lists it (core/base/fields.h). Version 1 is from format version 4 on, and version 2, with keys, from 5 on.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "core/base/fields.h"
#include "core/catalog/entry_kind.h"
#include "core/features/fleet/updates/install_plan.h"

namespace ringlet {

inline constexpr const char* kSiteSetupEntry = "fleet/setup";
inline constexpr FormatVersion kSigningKeysFormat{5};

// Keys are lines, and the containers have their fingerprints.
struct SiteKeys {
  std::string current;  // empty: the record is older than kSigningKeysFormat, and counts for the owner's key
  std::string named;    // what the owner's setting was when `current` was chosen
  std::set<std::string> retired;
  std::map<std::string, uint64_t> revisions;  // the last ones of offline keys, and of keys that the owner has set aside
  bool operator==(const SiteKeys&) const = default;
};

struct SiteSetupRecord {
  uint64_t applied = 0, begun = 0;  // revisions of the current key
  std::string sha256 = {};          // of the applied file
  SiteKeys keys = {};
  bool operator==(const SiteSetupRecord&) const = default;
};
void fields_of(Fields& f, SiteSetupRecord& record);
EntryKind site_setup_entries();

// Follows the owner's setting, which is a line. A retired key changes nothing.
SiteSetupRecord with_owners_key(SiteSetupRecord record, const std::string& named);
// `offline_key` is PEM, or empty if the owner has named none. Errc::unauthorized. REQUIRES: the record is from with_owners_key().
Result<SiteSetupRecord> with_endorsed_key(SiteSetupRecord record, const Endorsement& endorsement,
                                          const std::string& offline_key, const std::string& site);

// `setup` is the result of the signature check. The state is `offered` if the site should apply it, and otherwise `done` or `rejected`.
InstallStep judge_setup(const Result<UpdateManifest>& setup, const std::string& site, const SiteSetupRecord& record);

}  // namespace ringlet
