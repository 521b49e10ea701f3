// What a site and its hub store and exchange, apart from rows and roles. All of it needs format version 3. Pure.
//
// Always holds: a decoded report has only printable text of a limited length, and numbers whose sums cannot overflow.
#pragma once

#include "core/env/clock.h"
#include "core/features/fleet/updates/messages.h"
#include "core/features/health/verdict.h"
#include "core/features/ingest/late_series.h"
#include "core/features/uplink/records.h"
#include "core/query/origins.h"

namespace ringlet::fleet {

inline constexpr FormatVersion kSitesFormat{3}, kManagedSitesFormat{4};  // the second has the records of version 2
inline constexpr FormatVersion kHubTimeFormat{5};                        // of reports and answers of version 3
inline constexpr FormatVersion kSiteEndsFormat{5};                       // of SiteTimes of version 3
inline constexpr FormatVersion kTrialsFormat{5};                         // of reports and answers of version 4
inline constexpr const char* kHubUplink = "hub";
inline constexpr const char* kHubLinkEntry = "fleet/hub";
inline constexpr const char* kJoiningEntry = "fleet/joining";
inline constexpr const char* kHubMoveEntry = "fleet/addresses";
inline constexpr const char* kRestoresEntry = "fleet/restores";
inline constexpr const char* kCopyEntry = "fleet/copy";  // HubRestores: the last node that started as an older copy
inline constexpr uint64_t kReportSeconds = 900, kReportSecondsMax = 86400;
inline constexpr size_t kDiagnosisBytesMax = 64 << 10, kReportBytesMax = 8192 + kDiagnosisBytesMax, kSiteRunsMax = 8;

inline constexpr const char* kSiteLeft =
    "site_left";  // a finding in the last report of a site that gives up its backlog
inline constexpr const char* kFleetKeyspace = "ringlet_fleet";

struct SiteToken {
  std::string site, secret;
  std::vector<UplinkHost> hosts;
  std::vector<std::string> keyspaces;
  std::vector<std::string> authorities;  // PEM; none: the system's
  bool follows_ca = true;                // false: the hub's own CA has not signed the certificate that sites see
  bool operator==(const SiteToken&) const = default;
};
std::string token_text(const SiteToken& token);
Result<SiteToken> parse_site_token(std::string_view text);  // ignores white space

// A site's catalog entry: kJoiningEntry until the hub has accepted it, and then kHubLinkEntry.
struct HubLinkEntry {
  SiteToken token;
  std::string new_secret;  // while the site is joining; afterwards its uplink has it
  std::optional<uint64_t> every_seconds;
  uint64_t report_seconds = kReportSeconds;
};

// A site's catalog entry since a setup has changed its hub's addresses. It counts only while the uplink has one of these lists.
struct HubMove {
  std::vector<UplinkHost> from, to;
};

// Limits what a hub can make a site do.
struct DailyAllowance {
  uint32_t per_day = 0, left = 0;
  Instant renewed_at{};
  bool take(Instant now);
};

struct SiteFinding {
  std::string code, title;
  HealthLevel level = HealthLevel::warn;
  std::string cause = {};  // in version 2 of its report
};

using DialedAddress = std::pair<uint32_t, uint16_t>;  // a hash of the host, and the port

// Of one node of a site.
struct SiteReport {
  uint32_t node = 0, run = 0;   // a hash of its host ID, and a random number for each start
  std::vector<uint32_t> peers;  // the other nodes of its ring
  Timestamp last_answer{0};     // ReportAnswer::at of this run's last report
  uint64_t next_seconds = 0;    // the next report is due within that time
  std::vector<uint32_t> authorities;
  uint64_t known_restore = 0;  // 0: this node has never had an answer
  std::string version;
  Timestamp newest{0};
  uint64_t backlog_rows = 0, lost_rows = 0, disk_free_bytes = 0, disk_total_bytes = 0;
  std::vector<SiteFinding> findings;
  std::optional<UpdateStatus> update;  // from one node of the site
  Timestamp last_stored{0};            // ReportAnswer::at of the last report that a quorum stored, in any run
  std::vector<HubSerial> serials = {};
  Seconds clock{0};
  // Version 2:
  std::vector<DialedAddress> dialed = {};  // of its uplink
  std::optional<UpdateStatus> setup = {};  // from one node of a site that takes setups
  bool allows_diagnosis = false;
  uint64_t diagnosis_request = 0;  // which `diagnosis` answers
  std::string diagnosis = {};
  // Version 3, which a hub does not store:
  bool wants_time = false;  // the version itself says so
  std::vector<ingest::LateMark> late_marks = {};
  // Version 4, which has a flag for `wants_time`:
  std::optional<SetupDetails> setup_details = {};
};
bool needs_version_2(const SiteReport& report);
void reduce_to_version_1(SiteReport& report);
std::string limited_text(std::string_view text, size_t bytes_max);   // one printable line
std::string limited_lines(std::string_view text, size_t bytes_max);  // likewise, but line feeds stay
uint32_t short_hash(BytesView bytes);
void limit_report(SiteReport& report);

struct HubRestore {
  uint64_t id = 0;  // the hub's time of the restore
  Timestamp to{0};  // the hub may have lost what it acknowledged after this time of its own
};
struct HubRestores {
  std::vector<HubRestore> all;  // in the order in which they happened
  bool needs_review = false;
};

// All that flows from the hub to a site.
struct ReportAnswer {
  Timestamp at{0};                       // the hub's time
  std::vector<std::string> authorities;  // the current and the prepared CA; none: the site has them
  HubRestore restore;                    // see restores_since(); its ID is 0 unless a quorum has stored the report
  UpdateOffer update;
  // Version 2, only for a report that has asked for them:
  UpdateOffer setup = {};
  uint64_t diagnosis_request = 0;  // 0: there is none
  // Version 3, only for a report that wants it, and only while the hub trusts its clock:
  std::optional<Timestamp> trusted_time = {};
  // Version 4, only for a report with `setup_details`:
  TrialOrders trials = {};
};

// What the hub stores of a site: the last report of each recent run of its nodes, the newest last.
struct SiteRun {
  Timestamp first_contact{0}, last_contact{0};
  SiteReport report;
  Timestamp origin{0};  // `last_stored` of its first report
};
struct SiteRecord {
  uint32_t login = 0;  // a hash that changes when another box takes the name over
  std::vector<SiteRun> runs;
  HubRestores detected = {};      // see detect_restore()
  Timestamp forked_at{0};         // when two copies of the site were last seen to take turns
  uint64_t rows_left_behind = 0;  // version 2: the backlog and the losses of boxes that were replaced
};

// In SiteRole::record.
struct SiteTimes {
  Timestamp invitation_expires{0}, joined{0};
  Timestamp replaced{0};  // version 2: when it last joined again, or another box took over from its backup
  // Version 3: what boxes had lost or not confirmed when they were revoked or replaced. The last of them may still return.
  TimeSpans lost_earlier = {}, lost_last = {};
};

// The bytes that one node of the hub has exchanged with each site.
struct MonthlyTraffic {
  uint64_t month = 0;
  std::map<std::string, uint64_t> bytes;
};

// In a backup's manifest.
struct SavedHub {
  Timestamp began{0};
  HubRestores restores;
  std::vector<std::pair<std::string, std::string>> authorities;  // certificates and keys, if it is encrypted
};

void fields_of(Fields& f, SiteToken& token);
void fields_of(Fields& f, HubLinkEntry& entry);
void fields_of(Fields& f, HubMove& move);
void fields_of(Fields& f, SiteReport& report);
void fields_of(Fields& f, HubRestores& restores);
void fields_of(Fields& f, ReportAnswer& answer);
void fields_of(Fields& f, SiteRecord& record);
void fields_of(Fields& f, SiteTimes& times);
void fields_of(Fields& f, MonthlyTraffic& traffic);
void fields_of(Fields& f, SavedHub& saved);

template <class T>
Bytes to_bytes(const T& record) {
  return encode_record(record, [](Fields& f, T& r) { fields_of(f, r); });
}
template <class T>
Result<T> from_bytes(BytesView bytes) {
  return decode_record<T>(bytes, [](Fields& f, T& r) { fields_of(f, r); }, "a record of a site or its hub");
}
template <class T>
T entry_or_empty(const CatalogEntries& entries, std::string_view name) {
  const auto found = entries.find(name);
  return found == entries.end() ? T{} : from_bytes<T>(found->second).value_or(T{});
}

EntryKind hub_link_entries();

}  // namespace ringlet::fleet
