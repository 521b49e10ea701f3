// A site judges its setups with this. A hub judges firmware, and the setups of sites that cannot do so themselves.
#include "core/features/fleet/updates/trial_plan.h"

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <utility>

#include "core/base/nearest.h"
#include "core/base/numbers.h"
#include "core/features/ingest/mqtt/mqtt_rule.h"
#include "core/features/ingest/sources/source.h"

namespace ringlet {
namespace {

constexpr Duration kFlowHour = seconds(3600), kFlowSlack = seconds(5);
constexpr Duration kTrialSettlesIn = seconds(12);  // a source may use its former broker for ten seconds
constexpr uint64_t kDefaultTrialSecondsMin = 3, kDefaultTrialSecondsMax = 3600, kDefaultPatienceSeconds = 3600;
constexpr uint64_t kPatienceSecondsMin = 20, kSilenceSecondsMin = 30;

// The sections whose changes can cause each warning. Firmware can cause all of them.
constexpr std::pair<std::string_view, std::string_view> kWarningCauses[] = {
    {"mqtt_source_failing", " mqtt_source mqtt_rule "},
    {"mqtt_source_incomplete", " mqtt_source mqtt_rule "},
    {"mqtt_series_mixed", " mqtt_source mqtt_rule "},
    {"mqtt_twin_tables", " mqtt_rule table "},
    {"points_rejected", " mqtt_source mqtt_rule table "},
    {"readings_replaced", " mqtt_source mqtt_rule "},
    {"uplinks_stuck", " uplink table "},
    {"uplinks_lack_columns", " uplink table "},
    {"uplink_text_as_zero", " uplink "},
    {"rollups_stopped", " rollup table "},
    {"rollups_lack_columns", " rollup table "},
    {"alerts_failing", " alert alert_destination "},
    {"alerts_skip_rows", " alert mqtt_rule "},
    {"backups_failing", " backup_schedule "},
    {"crashed", ""},
    {"corrupt_metadata", ""},
    {"damaged_files", ""},
    {"export_only", ""},
    {"flush_fails", ""},
    {"memory_near_cap", ""},
    {"setup_failed", ""},
    {"write_mismatch", ""},
    {"writes_fail", ""}};

Duration whole_seconds(uint64_t count) { return seconds(static_cast<int64_t>(count)); }
std::string span_text(Duration span) { return rough_span(static_cast<double>(span.nanos) / 1e9); }

bool is_new_warning(const TrialBaseline& baseline, const fleet::SiteFinding& finding) {
  const std::string code = finding.code.substr(0, finding.code.find('/'));
  const auto* const causes =
      std::ranges::find_if(kWarningCauses, [&code](const auto& known) { return known.first == code; });
  if (causes == std::end(kWarningCauses) || baseline.findings.contains(finding.code)) return false;
  return std::ranges::any_of(baseline.sections, [causes](const std::string& section) {
    return section == kFirmwareSection || (section == kUnknownSections && !causes->second.empty()) ||
           causes->second.contains(' ' + section + ' ');
  });
}

std::string warning_text(const fleet::SiteFinding& finding) {
  return finding.code.substr(0, finding.code.find('/')) + ": " +
         (finding.cause.empty() ? finding.title : finding.cause);
}

std::optional<Duration> last_delivery(const std::set<std::string>& flows, const TrialFacts& facts) {
  std::optional<Duration> last;
  for (const std::string& flow : flows)
    if (const auto found = facts.delivered.find(flow); found != facts.delivered.end())
      last = std::max(last.value_or(Duration{}), found->second);
  return last;
}

TrialVerdict judge_flow(const ExpectedFlow& expected, const TrialLength& length, const TrialFacts& facts) {
  using enum TrialVerdict::Kind;
  const std::optional<Duration> last = last_delivery(expected.flows, facts);
  const bool is_regular = expected.pause_s > 0 && 2 * expected.pause_s <= length.patience_s;
  const bool has_outgoing = facts.delivered.contains(expected.outgoing);
  if (expected.flows.empty() || (!is_regular && (last || !has_outgoing))) return {passed};
  const Duration patience = whole_seconds(
      std::min(length.patience_s, std::max({3 * expected.pause_s, length.seconds / 4, kPatienceSecondsMin})));
  const Duration pause{facts.elapsed.nanos - last.value_or(Duration{}).nanos};
  const std::string& flow = *expected.flows.begin();
  if (pause > patience)
    return {failed, flow + " has stored no reading for " + span_text(pause) +
                        (has_outgoing && !last ? ", although readings still arrive for " + expected.outgoing
                                               : ", after a steady flow")};
  if (last && *last >= std::max(kTrialSettlesIn, Duration{facts.elapsed.nanos / 2})) return {passed};
  return {running, "waiting until " + flow + " stores readings"};
}

// If as many were added as were removed, each has one successor, so that a working rule does not hide a mistyped one.
std::set<std::string> successors_of(const std::string& flow, const std::vector<std::string>& added, size_t removed) {
  if (added.empty() || added.size() > removed) return {added.begin(), added.end()};
  return {*std::ranges::min_element(added, {}, [&flow](const std::string& one) { return typing_distance(flow, one); })};
}

// Flows that serve one purpose, such as the rules of one table.
struct FlowGroup {
  std::vector<std::string> added, removed;
};

// The new or changed rules that take some of its topics from the rule with this filter. `had` and `has` are all rules before and after.
std::vector<ingest::MqttRule> takers_from(const std::string& filter, const std::vector<ingest::MqttRule>& had,
                                          const std::vector<ingest::MqttRule>& has) {
  std::vector<ingest::MqttRule> takers;
  const auto loser = std::ranges::find(has, filter, &ingest::MqttRule::filter);
  for (auto rule = has.begin(); loser != has.end() && rule != loser; ++rule)
    if (rule->shares_source_with(*loser) && ingest::filters_overlap(rule->filter, filter) &&
        std::ranges::count(had, *rule) == 0)
      takers.push_back(*rule);
  return takers;
}

// A source that a rule has left owes no readings. The sources that the rule has gained do, unless the listener is among them.
void follow_bindings(const std::vector<ingest::MqttRule>& had, const std::vector<ingest::MqttRule>& has,
                     const std::vector<ingest::MqttSource>& sources, std::vector<ExpectedFlow>& all) {
  for (const ingest::MqttRule& former : had) {
    const auto rule = std::ranges::find(has, former.filter, &ingest::MqttRule::filter);
    if (rule == has.end() || rule->sources == former.sources) continue;
    std::set<std::string> left, gained;
    for (const ingest::MqttSource& source : sources)
      if (former.applies_to(source.name) != rule->applies_to(source.name))
        (rule->applies_to(source.name) ? gained : left).insert(source_flow(source.name));
    const bool is_open =
        gained.empty() || (rule->applies_to(ingest::kListenerName) && !former.applies_to(ingest::kListenerName));
    for (ExpectedFlow& expected : all) {
      if (std::erase_if(expected.flows, [&left](const std::string& flow) { return left.contains(flow); }) == 0)
        continue;
      if (is_open)
        expected.flows.clear();
      else
        expected.flows.insert(gained.begin(), gained.end());
    }
  }
}

// A rule without a table can fill any table of its keyspace.
bool fills(const ingest::MqttRule& rule, const std::string& table) {
  return rule.table.empty() ? table.starts_with(rule.keyspace + '.') : rule.target() == table;
}

// An alert must not be left without readings. `had` and `has` are all rules before and after the change.
void watch_alerted_table(const std::string& table, const std::string& alert, const std::vector<ingest::MqttRule>& had,
                         const std::vector<ingest::MqttRule>& has, bool knows_all_flows, TrialBaseline& baseline) {
  const auto has_delivered = [&](const ingest::MqttRule& rule) {
    return !knows_all_flows || baseline.flowing.contains(rule_flow(rule.filter));
  };
  std::set<std::string> remaining, added;
  for (const ingest::MqttRule& rule : has) {
    if (!fills(rule, table)) continue;
    remaining.insert(rule.filter);
    const auto former = std::ranges::find(had, rule.filter, &ingest::MqttRule::filter);
    if (former == had.end() || !fills(*former, table))
      added.insert(rule_flow(rule.filter));
    else if (has_delivered(rule))
      return;
  }
  for (const ingest::MqttRule& rule : had) {
    if (!fills(rule, table) || remaining.contains(rule.filter)) continue;
    const auto mover = std::ranges::find_if(has, [&](const ingest::MqttRule& other) {
      return !fills(other, table) && std::ranges::count(had, other) == 0 &&
             ingest::filters_overlap(other.filter, rule.filter);
    });
    if (!added.empty()) {
      if (mover != has.end()) baseline.expected.push_back({added, 0, rule_flow(mover->filter)});
    } else if (mover != has.end() || (has_delivered(rule) && !rule.table.empty())) {
      baseline.fault = "the alert " + alert + " would get no more readings: " + rule_flow(rule.filter) +
                       " no longer fills " + table + "; change or remove the alert too";
    }
  }
}

// Nor must it lose some of them to a table that no alert watches. Empty: it does not.
std::string unwatched_move(const std::vector<ingest::MqttRule>& had, const std::vector<ingest::MqttRule>& has,
                           const std::map<std::string, std::string>& alerts) {
  const auto alert_of = [&alerts](const ingest::MqttRule& rule) {
    return std::ranges::find_if(alerts, [&rule](const auto& one) { return fills(rule, one.first); });
  };
  for (const ingest::MqttRule& rule : had) {
    const auto alert = alert_of(rule);
    if (alert == alerts.end()) continue;
    for (const ingest::MqttRule& taker : takers_from(rule.filter, had, has)) {
      const auto former = std::ranges::find(had, taker.filter, &ingest::MqttRule::filter);
      if (alert_of(taker) == alerts.end() && (former == had.end() || former->sources != taker.sources))
        return "the alert " + alert->second + " would miss the readings that " + rule_flow(taker.filter) +
               " moves to " + taker.target() + "; add an alert for that table, or use --trial off";
    }
  }
  return "";
}

}  // namespace

void ReadingFlow::note(uint64_t count, Instant now) {
  if (now >= hour_ends_) {
    longest_ = {Duration{}, longest_[0]};
    hour_ends_ = now + kFlowHour;
  }
  if (std::exchange(count_, count) == count || count == 0) return;
  if (last_ && !std::exchange(is_excused_, false)) {
    longest_[0] = std::max(longest_[0], now - *last_);
    pauses_ = std::min(pauses_ + 1, uint32_t{2});
  }
  last_ = now;
}

std::optional<uint64_t> ReadingFlow::usual_pause_s(Instant now) const {
  const Duration longest = std::max(longest_[0], longest_[1]);
  if (pauses_ < 2 || !last_ || now - *last_ > Duration{(2 * longest.nanos) + kFlowSlack.nanos}) return std::nullopt;
  return static_cast<uint64_t>(longest.nanos / seconds(1).nanos) + 1;
}

std::string rule_flow(const std::string& filter) { return "the MQTT rule " + filter; }
std::string source_flow(const std::string& name) { return "the MQTT source " + name; }

std::vector<ExpectedFlow> flows_after(const std::vector<ExpectedFlow>& before, const setup::Change& change) {
  const auto flows_in = [](const CatalogEntries& entries, const std::set<std::string>& without) {
    std::map<std::string, std::string> groups;  // by flow
    for (const ingest::MqttRule& rule : ingest::rules_in(entries))
      if (!without.contains(rule.filter)) groups[rule_flow(rule.filter)] = rule.target();
    for (const ingest::MqttSource& source : ingest::sources_in(entries))
      if (!source.is_paused) groups[source_flow(source.name)] = "";
    return groups;
  };
  const auto had = flows_in(change.before, {}), has = flows_in(change.after, change.outgoing);
  std::map<std::string, FlowGroup> groups;
  for (const auto& [flow, group] : had)
    if (!has.contains(flow)) groups[group].removed.push_back(flow);
  for (const auto& [flow, group] : has)
    if (!had.contains(flow)) groups[group].added.push_back(flow);
  bool ends_rule = false, ends_source = false;
  for (const auto& [group, flows] : groups) (group.empty() ? ends_source : ends_rule) |= flows.added.empty();

  std::vector<ExpectedFlow> candidates = before, after;
  for (const std::string& filter : change.outgoing) candidates.push_back({{rule_flow(filter)}, 0, rule_flow(filter)});
  for (const ExpectedFlow& earlier : candidates) {
    ExpectedFlow expected{{}, earlier.pause_s, earlier.outgoing};
    for (const std::string& flow : earlier.flows) {
      const auto group = had.find(flow);
      // Nothing tells which source has fed which rule.
      if (group == had.end() || (group->second.empty() ? ends_rule : ends_source)) continue;
      const FlowGroup& peers = groups[group->second];
      expected.flows.merge(has.contains(flow) ? std::set{flow}
                                              : successors_of(flow, peers.added, peers.removed.size()));
    }
    if (!expected.flows.empty()) after.push_back(std::move(expected));
  }
  return after;
}

TrialBaseline baseline_for(TrialBaseline before, const setup::Change& change, bool knows_all_flows) {
  TrialBaseline baseline{.findings = std::move(before.findings),
                         .sections = change.sections,
                         .flowing = std::move(before.flowing),
                         .targets = change.targets};
  // Going back leaves new targets in place, so they are no change when the setup is tried again.
  for (const std::string& title : before.targets)
    if (change.titles.contains(title)) baseline.targets.insert(title);
  if (!change.sections.contains("mqtt_source") && !change.sections.contains("mqtt_rule") &&
      !change.sections.contains("table"))
    return baseline;
  std::vector<ExpectedFlow> steady;
  for (const auto& [flow, pause_s] : baseline.flowing)
    if (pause_s > 0) steady.push_back({{flow}, pause_s});
  baseline.expected = flows_after(steady, change);
  const std::vector<ingest::MqttRule> had = ingest::rules_in(change.before);
  std::vector<ingest::MqttRule> has = ingest::rules_in(change.after);
  std::erase_if(has, [&change](const ingest::MqttRule& rule) { return change.outgoing.contains(rule.filter); });
  for (const auto& [table, alert] : change.alerts)
    watch_alerted_table(table, alert, had, has, knows_all_flows, baseline);
  if (baseline.fault.empty()) baseline.fault = unwatched_move(had, has, change.alerts);
  follow_bindings(had, has, ingest::sources_in(change.after), baseline.expected);
  // Readings that a narrower rule takes over are still flowing.
  for (ExpectedFlow& expected : baseline.expected)
    for (const ingest::MqttRule& rule : had)
      if (expected.outgoing.empty() && expected.flows.contains(rule_flow(rule.filter)))
        for (const ingest::MqttRule& taker : takers_from(rule.filter, had, has))
          expected.flows.insert(rule_flow(taker.filter));
  return baseline;
}

TrialLength trial_length(std::optional<uint64_t> ordered_s, uint64_t report_s) {
  const uint64_t silence_s = std::max((3 * report_s) + 5, kSilenceSecondsMin);
  if (ordered_s) return {*ordered_s, std::max(*ordered_s, kPatienceSecondsMin), silence_s};
  return {std::clamp(report_s, kDefaultTrialSecondsMin, kDefaultTrialSecondsMax), kDefaultPatienceSeconds, silence_s};
}

TrialVerdict judge_trial(const TrialBaseline& baseline, const TrialLength& length, const TrialFacts& facts) {
  using enum TrialVerdict::Kind;
  if (length.seconds == 0) return {passed};
  if (!baseline.fault.empty()) return {failed, baseline.fault};
  if (!facts.fault.empty()) return {failed, facts.fault};
  for (const fleet::SiteFinding& finding : facts.findings)
    if (is_new_warning(baseline, finding)) return {failed, "it reports " + warning_text(finding)};
  if (facts.unheard > whole_seconds(length.silence_s))
    return {failed, "it has not reached the hub for " + span_text(facts.unheard)};
  std::string awaited = facts.awaited;
  for (const ExpectedFlow& expected : baseline.expected) {
    TrialVerdict verdict = judge_flow(expected, length, facts);
    if (verdict.kind == failed) return verdict;
    if (verdict.kind == running) awaited = std::move(verdict.reason);
  }
  for (const fleet::SiteFinding& doubt : facts.doubts) {
    if (!is_new_warning(baseline, doubt)) continue;
    if (facts.elapsed > whole_seconds(length.seconds + length.patience_s)) return {failed, doubt.title};
    awaited = doubt.title;
  }
  if (facts.elapsed < whole_seconds(length.seconds))
    return {running, "about " + span_text({whole_seconds(length.seconds).nanos - facts.elapsed.nanos}) + " to go"};
  // A site that passed without reaching its hub could no longer go back when it turned out to be silent.
  if (awaited.empty() && facts.elapsed.nanos - facts.unheard.nanos < whole_seconds(length.seconds).nanos)
    awaited = "waiting for the hub's answer to a report";
  return {awaited.empty() ? passed : running, awaited};
}

void fields_of(Fields& f, SiteTrial& trial) {
  f.version(1);
  f(trial.id, trial.revision, trial.previous_revision, trial.previous_sha256, trial.key, trial.failure);
  f(trial.baseline.findings, trial.baseline.sections);
  f.list(trial.baseline.expected, [&f](ExpectedFlow& expected) {
    f(expected.flows, expected.pause_s, expected.outgoing);
    f.require(expected.pause_s <= UINT32_MAX);
  });
  f(trial.baseline.flowing, trial.baseline.targets, trial.baseline.fault);
  for (const auto& [flow, pause_s] : trial.baseline.flowing) f.require(pause_s <= UINT32_MAX);
  f.trailing(trial.ordered_s);
  f.require(trial.ordered_s.value_or(0) <= kTrialSecondsMax);
}

}  // namespace ringlet
