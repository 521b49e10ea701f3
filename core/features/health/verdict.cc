// Asks each kind of finding, and says the rest in a few words.
#include "core/features/health/verdict.h"

#include <algorithm>

#include "core/base/numbers.h"
#include "core/features/health/feature_health.h"
#include "core/features/health/findings.h"

namespace ringlet {
namespace {

constexpr double kLongSeconds = 10 * 365.0 * 86400;  // nobody plans further

HealthCheck disk_check(const HealthFacts& facts) {
  if (!facts.disk) return {"Disk", "not responding", "bad"};
  if (facts.disk_full) return {"Disk", "full", "bad"};
  if (facts.data_gone || !facts.write_error.empty()) return {"Disk", "writes fail", "bad"};
  const std::string free = byte_size(facts.disk->free_bytes) + " free";
  if (!facts.disk_seconds_left) return {"Disk", free + " of " + byte_size(facts.disk->total_bytes), "good"};
  if (*facts.disk_seconds_left > kLongSeconds) return {"Disk", free + ", enough for years at this rate", "good"};
  return {"Disk", free + ", lasts " + rough_span(*facts.disk_seconds_left) + " at this rate", "good"};
}

HealthCheck flash_check(const HealthFacts& facts) {
  std::string text = byte_size(facts.flash_last_day);
  if (facts.flash_budget > 0) text += " of " + byte_size(facts.flash_budget);
  text += " written in the last day";
  if (facts.card_seconds_left)
    text += *facts.card_seconds_left > kLongSeconds
                ? ", the card lasts for years at this rate"
                : ", the card lasts " + rough_span(*facts.card_seconds_left) + " at this rate";
  return {"Flash", text, "good"};
}

HealthCheck clock_check(const HealthFacts& facts) {
  if (facts.clock_behind) return {"Clock", "behind the data", "warn"};
  if (facts.clock_trusted) return {"Clock", "synchronized", "good"};
  return {"Clock", "not known to be synchronized", "quiet"};
}

HealthCheck increments_check(const HealthFacts& facts) {
  if (!facts.backups_made) return {"Incremental backups", "on, but stopped", "warn"};
  if (!facts.backups_gap_why.empty()) return {"Incremental backups", "on, with a gap", "warn"};
  return {"Incremental backups", "on, on this disk", "good"};
}

HealthCheck replicas_check(const DataSafety& ring, size_t fewest) {
  if (fewest == 0) return {"Replicas", "none up for some rows", "bad"};
  const bool is_good = ring.down.empty() && ring.single_replicas.empty();
  return {"Replicas", "at least " + std::to_string(fewest) + " up for every row", is_good ? "good" : "warn"};
}

}  // namespace

const char* name_of(HealthLevel level) {
  constexpr const char* kNames[] = {"note", "warn", "bad"};
  return kNames[static_cast<size_t>(level)];
}

const Finding* Verdict::against_writes() const {
  const auto found = std::ranges::find_if(findings, &Finding::stops_writes);
  return found == findings.end() ? nullptr : &*found;
}

const Finding* Verdict::local_fault() const {
  const auto is_fault = [](const Finding& finding) { return finding.is_local && finding.level == HealthLevel::bad; };
  const auto found = std::ranges::find_if(findings, is_fault);
  return found == findings.end() ? nullptr : &*found;
}

Verdict judge(const HealthFacts& facts, std::vector<Finding> of_features) {
  std::vector<Finding> all;
  for (const FindingKind& kind : urgent_findings()) add_finding(all, kind.code, kind.find(facts));
  for (Finding& found : of_features) all.push_back(std::move(found));
  for (const FindingKind& kind : lesser_findings()) add_finding(all, kind.code, kind.find(facts));
  Verdict verdict{.card_seconds_left = facts.card_seconds_left};
  for (Finding& found : all) {
    const auto lesser =
        std::ranges::find_if(verdict.findings, [&](const Finding& other) { return other.level < found.level; });
    verdict.findings.insert(lesser, std::move(found));
  }
  verdict.checks = {disk_check(facts), flash_check(facts), clock_check(facts)};
  if (facts.backups_on) verdict.checks.push_back(increments_check(facts));
  if (const auto fewest = facts.ring.fewest_live_replicas)
    verdict.checks.push_back(replicas_check(facts.ring, *fewest));
  const auto worse = [&](const char* code, HealthCheck& check) {
    for (const Finding& found : verdict.findings)
      if (found.code == code) check.level = name_of(found.level);
  };
  worse("disk_nearly_full", verdict.checks[0]);
  worse("flash_over_budget", verdict.checks[1]);
  worse("card_worn", verdict.checks[1]);
  return verdict;
}

std::string manual_link_of(std::string_view code) { return "troubleshooting.md#" + std::string(code); }

Finding make_finding(HealthLevel level, std::string title, std::string means, std::string todo) {
  return {.level = level, .title = std::move(title), .means = std::move(means), .todo = std::move(todo)};
}

std::string in_a_row(const std::vector<std::string>& all) {
  std::string text;
  for (const std::string& one : all) text += (text.empty() ? "" : "; ") + one;
  return text;
}

}  // namespace ringlet
