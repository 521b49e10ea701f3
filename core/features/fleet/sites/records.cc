// A token is a prefix and the Base64 of its record and of a checksum. It holds whole CAs, so the first connection is verified like any other.
#include "core/features/fleet/sites/records.h"

#include <algorithm>

#include "core/base/checksum.h"
#include "core/base/utf8.h"
#include "core/catalog/logins/base64.h"

namespace ringlet::fleet {
namespace {

constexpr std::string_view kTokenPrefix = "site-", kPemBegin = "-----BEGIN CERTIFICATE-----\n";
constexpr size_t kFindingsMax = 12, kCodeBytesMax = 32, kTitleBytesMax = 100, kPeersMax = 16, kPemLineBytes = 48;
constexpr size_t kCauseBytesMax = 240, kAllCausesBytesMax = 600;  // every report repeats them
constexpr size_t kAuthorityBytesMax = 8192, kSerialsMax = 32, kDialedMax = 32;

std::string pem_of(BytesView der) {
  std::string pem(kPemBegin);
  for (size_t at = 0; at < der.size(); at += kPemLineBytes) pem += to_base64(der.substr(at, kPemLineBytes)) + "\n";
  return pem + "-----END CERTIFICATE-----\n";
}

// As DER where that gives the same text again, which shortens a token by a third.
void authority_fields(Fields& f, std::vector<std::string>& authorities) {
  f.list(authorities, [&f](std::string& pem) {
    const std::string_view body = std::string_view(pem).substr(std::min(pem.size(), kPemBegin.size()));
    Bytes der = from_base64(body.substr(0, body.find('-'))).value_or("");
    bool is_der = pem_of(der) == pem;
    f(is_der);
    f(is_der ? der : pem);
    if (is_der && f.is_reading()) pem = pem_of(der);
    f.require(!pem.empty() && pem.size() <= kAuthorityBytesMax);
  });
  f.require(authorities.size() <= 2);
}

void limit_text(std::string& text, size_t bytes_max) { text = limited_text(text, bytes_max); }

void host_fields(Fields& f, std::vector<UplinkHost>& hosts) {
  f.list(hosts, [&f](UplinkHost& host) { f(host.host, host.port); });
}

template <class T>
void optional_field(Fields& f, std::optional<T>& value) {
  bool is_present = value.has_value();
  f(is_present);
  f.optional(value, is_present);
}

}  // namespace

uint32_t short_hash(BytesView bytes) { return checksum32(bytes, 0); }

std::string limited_text(std::string_view text, size_t bytes_max) {
  std::string shown = printable(text).substr(0, bytes_max);
  shown.resize(valid_utf8_prefix(shown));
  return shown;
}

std::string limited_lines(std::string_view text, size_t bytes_max) {
  std::string shown;
  while (!text.empty() && shown.size() < bytes_max) {
    const std::string_view line = text.substr(0, text.find('\n'));
    shown += limited_text(line, bytes_max - shown.size() - 1) + '\n';
    text.remove_prefix(std::min(line.size() + 1, text.size()));
  }
  return shown;
}

bool DailyAllowance::take(Instant now) {
  if (now >= renewed_at) {
    renewed_at = now + seconds(86400);
    left = per_day;
  }
  if (left == 0) return false;
  --left;
  return true;
}

bool needs_version_2(const SiteReport& report) {
  return !report.dialed.empty() || report.setup || report.allows_diagnosis ||
         std::ranges::any_of(report.findings, [](const SiteFinding& finding) { return !finding.cause.empty(); });
}

void reduce_to_version_1(SiteReport& report) {
  report.dialed.clear();
  report.setup.reset();
  report.setup_details.reset();
  report.allows_diagnosis = false;
  for (SiteFinding& finding : report.findings) finding.cause.clear();
}

std::string token_text(const SiteToken& token) {
  Bytes bytes = to_bytes(token);
  ByteWriter(bytes).big(short_hash(bytes));
  return std::string(kTokenPrefix) + to_base64(bytes);
}

Result<SiteToken> parse_site_token(std::string_view text) {
  std::string compact(text.substr(0, 4 * kAuthorityBytesMax));
  std::erase_if(compact, [](unsigned char c) { return c <= ' '; });
  if (!compact.starts_with(kTokenPrefix))
    return fail(Errc::invalid, "this is not a site's token: get one with `ringlet site add` on the hub");
  const Bytes bytes = from_base64(compact.substr(kTokenPrefix.size())).value_or("");
  const BytesView record = BytesView(bytes).substr(0, bytes.size() - std::min(bytes.size(), sizeof(uint32_t)));
  if (record.empty() || load_big<uint32_t>(bytes.data() + record.size()) != short_hash(record))
    return fail(Errc::invalid, "the token is incomplete or was changed: copy the whole line again");
  if (auto token = from_bytes<SiteToken>(record)) return token;
  return fail(Errc::invalid, "this release cannot read the token: upgrade it to the hub's release");
}

void limit_report(SiteReport& report) {
  constexpr uint64_t kCountMax = uint64_t{1} << 50;
  constexpr Timestamp kEndOfYear9999{253'402'300'799'000'000};
  report.peers.resize(std::min(report.peers.size(), kPeersMax));
  report.authorities.resize(std::min<size_t>(report.authorities.size(), 2));
  report.serials.resize(std::min(report.serials.size(), kSerialsMax));
  report.dialed.resize(std::min(report.dialed.size(), kDialedMax));
  report.findings.resize(std::min(report.findings.size(), kFindingsMax));
  for (SiteFinding& finding : report.findings) {
    limit_text(finding.code, kCodeBytesMax);
    limit_text(finding.title, kTitleBytesMax);
    const size_t room = std::min(kCauseBytesMax, kAllCausesBytesMax / report.findings.size());
    finding.cause = printable(finding.cause);
    if (finding.cause.size() > room) finding.cause = limited_text(finding.cause, room - 3) + "...";
  }
  if (report.setup) limit_text(report.setup->detail, kUpdateDetailBytesMax);
  if (report.setup_details) {
    limit_text(report.setup_details->differences, kUpdateDetailBytesMax);
    limit_text(report.setup_details->key, kCodeBytesMax);
  }
  report.diagnosis = limited_lines(report.diagnosis, kDiagnosisBytesMax);
  limit_text(report.version, kCodeBytesMax);
  report.next_seconds = std::min(report.next_seconds, kReportSecondsMax);
  report.newest = std::clamp(report.newest, Timestamp{0}, kEndOfYear9999);
  for (uint64_t* count : {&report.backlog_rows, &report.lost_rows, &report.disk_free_bytes, &report.disk_total_bytes})
    *count = std::min(*count, kCountMax);
}

void fields_of(Fields& f, SiteToken& token) {
  f.version(1);
  f(token.site, token.secret, token.keyspaces, token.follows_ca);
  host_fields(f, token.hosts);
  authority_fields(f, token.authorities);
  f.require(is_uplink_name(token.site) && !token.hosts.empty() && !token.keyspaces.empty());
}

void fields_of(Fields& f, HubLinkEntry& entry) {
  f.version(1);
  f(entry.token, entry.new_secret, entry.report_seconds);
  optional_field(f, entry.every_seconds);
  f.require(entry.report_seconds > 0 && entry.report_seconds <= kReportSecondsMax);
}

void fields_of(Fields& f, HubMove& move) {
  f.version(1);
  host_fields(f, move.from);
  host_fields(f, move.to);
}

void fields_of(Fields& f, SiteReport& report) {
  const uint8_t without_details = report.wants_time ? 3 : needs_version_2(report) ? 2 : 1;
  const uint8_t version = f.version(report.setup_details ? 4 : without_details, 1, 4);
  if (f.is_reading()) report.wants_time = version == 3;
  f(report.node, report.run, report.peers, report.last_answer, report.next_seconds, report.authorities,
    report.known_restore, report.version, report.newest, report.backlog_rows, report.lost_rows, report.disk_free_bytes,
    report.disk_total_bytes);
  f.list(report.findings, [&f, version](SiteFinding& finding) {
    f(finding.code, finding.title);
    f.choice(finding.level, HealthLevel::bad);
    if (version >= 2) f(finding.cause);
  });
  optional_field(f, report.update);
  f(report.last_stored, report.serials, report.clock);
  if (version >= 2) {
    f(report.dialed, report.allows_diagnosis, report.diagnosis_request, report.diagnosis);
    optional_field(f, report.setup);
  }
  if (version >= 3) f(report.late_marks);
  if (version == 4) f(report.wants_time);
  f.optional(report.setup_details, version == 4);
  if (f.is_reading()) limit_report(report);
}

void fields_of(Fields& f, HubRestores& restores) {
  f.version(1);
  f(restores.needs_review);
  f.list(restores.all, [&f](HubRestore& restore) { f(restore.id, restore.to); });
}

void fields_of(Fields& f, ReportAnswer& answer) {
  constexpr Timestamp kLatestTime{int64_t{1} << 60};
  const bool has_details = !answer.setup.text.empty() || answer.diagnosis_request != 0;
  const uint8_t without_trials = answer.trusted_time ? 3 : has_details ? 2 : 1;
  const uint8_t version = f.version(answer.trials.empty() ? without_trials : 4, 1, 4);
  f(answer.at, answer.restore.id, answer.restore.to, answer.update);
  authority_fields(f, answer.authorities);
  if (version >= 2) f(answer.setup, answer.diagnosis_request);
  if (version == 4) {
    f(answer.trials);
    optional_field(f, answer.trusted_time);
  } else {
    f.optional(answer.trusted_time, version == 3);
  }
  f.require(!answer.trusted_time || (answer.trusted_time->raw >= 0 && *answer.trusted_time <= kLatestTime));
}

void fields_of(Fields& f, SiteRecord& record) {
  const uint8_t version = f.version(record.rows_left_behind == 0 ? 1 : 2, 1, 2);
  f(record.login);
  f.list(record.runs, [&f](SiteRun& run) { f(run.first_contact, run.last_contact, run.report, run.origin); });
  f(record.detected, record.forked_at);
  if (version == 2) f(record.rows_left_behind);
  f.require(record.runs.size() <= kSiteRunsMax);
}

void fields_of(Fields& f, SiteTimes& times) {
  const uint8_t without_losses = times.replaced.raw != 0 ? 2 : 1;
  const uint8_t version = f.version(times.lost_earlier.empty() && times.lost_last.empty() ? without_losses : 3, 1, 3);
  f(times.invitation_expires, times.joined);
  if (version >= 2) f(times.replaced);
  if (version < 3) return;
  span_fields(f, times.lost_earlier, kLostSpansMax);
  span_fields(f, times.lost_last, kLostSpansMax);
}

void fields_of(Fields& f, MonthlyTraffic& traffic) {
  f.version(1);
  f(traffic.month, traffic.bytes);
}

void fields_of(Fields& f, SavedHub& saved) {
  f.version(1);
  f(saved.began, saved.restores, saved.authorities);
}

EntryKind hub_link_entries() {
  const auto restore = [](const EntryRestore& r) {
    const auto saved = r.backup.find(kHubLinkEntry);
    if (saved == r.backup.end() || r.existing.contains(kHubLinkEntry) || r.active < kSitesFormat) return;
    r.changes.emplace_back(SetEntry{kHubLinkEntry, saved->second});
    r.notes.emplace_back(
        "this ring is now the backup's site at its hub; if the original still runs, run `ringlet hub leave`");
  };
  return {.prefix = kHubLinkEntry, .restore = restore, .sends_rows = true};
}

}  // namespace ringlet::fleet
