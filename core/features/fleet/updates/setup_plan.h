// A site's decision about a setup that its hub offers. Pure.
//
// Always holds, whatever the hub sends
//   - a site applies only a setup that its owner's key has signed for the site's name
//   - its revision is above the applied one, and not below one that may have taken effect before a power cut
//
// Encoding, version 1, from format version 4 on: as the field function lists it (core/base/fields.h).
#pragma once

#include <cstdint>
#include <string>

#include "core/base/fields.h"
#include "core/catalog/entry_kind.h"
#include "core/features/fleet/updates/install_plan.h"

namespace ringlet {

inline constexpr const char* kSiteSetupEntry = "fleet/setup";

struct SiteSetupRecord {
  uint64_t applied = 0, begun = 0;  // revisions
  std::string sha256 = {};          // of the applied file
};
void fields_of(Fields& f, SiteSetupRecord& record);
EntryKind site_setup_entries();

// `setup` is the result of the signature check. The state is `offered` if the site should apply it, and otherwise `done` or `rejected`.
InstallStep judge_setup(const Result<UpdateManifest>& setup, const std::string& site, const SiteSetupRecord& record);

}  // namespace ringlet
