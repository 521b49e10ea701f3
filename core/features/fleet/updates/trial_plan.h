// The verdict on a trial: the time after a setup or an update in which a site must show that it still works. Pure.
//
// Always holds
//   - only a warning that is new, and that the change can have caused, fails a trial
//   - a trial passes only after each flow of readings that should continue has delivered in its second half
//   - a setup that interrupts a trial is compared with the last one that has passed
//   - a flow that is silent for longer than the patience fails it, so no trial waits for ever
//
// The catalog entry "fleet/trial", version 1, from format version 5 on: as the field function lists it (core/base/fields.h).
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/fields.h"
#include "core/env/clock.h"
#include "core/features/fleet/sites/records.h"
#include "core/features/setup/applier.h"

namespace ringlet {

// Follows a counter of stored readings, to learn how long it usually pauses.
class ReadingFlow {
 public:
  void note(uint64_t count, Instant now);
  void excuse_pause() { is_excused_ = true; }  // the present one says nothing about the devices
  // The longest pause of the last one or two hours. None: the flow is too young, or has stopped.
  std::optional<uint64_t> usual_pause_s(Instant now) const;
  std::optional<Instant> last() const { return last_; }

 private:
  uint64_t count_ = 0;
  uint32_t pauses_ = 0;
  bool is_excused_ = false;
  std::optional<Instant> last_;
  Instant hour_ends_{};
  std::array<Duration, 2> longest_{};  // in this hour and the one before
};

// Flows have names such as "the MQTT rule cold/+".
std::string rule_flow(const std::string& filter);
std::string source_flow(const std::string& name);

struct ExpectedFlow {
  std::set<std::string> flows;  // one of them must deliver
  uint64_t pause_s = 0;         // 0: only if the outgoing one delivers
  std::string outgoing = {};    // the flow of a rule that they replace
};
// What should continue of these flows after the change. A flow is meant to end if its rule or source is removed without a successor.
std::vector<ExpectedFlow> flows_after(const std::vector<ExpectedFlow>& before, const setup::Change& change);

struct TrialLength {
  uint64_t seconds = 0;
  uint64_t patience_s = 0;  // the longest wait for a reading
  uint64_t silence_s = 0;   // the longest time without a report
};
TrialLength trial_length(std::optional<uint64_t> ordered_s, uint64_t report_s);

// What a trial compares a site with.
struct TrialBaseline {
  std::set<std::string> findings;  // codes, each of which may be followed by a slash and a subject
  std::vector<ExpectedFlow> expected = {};
  std::set<std::string> sections = {};  // that a setup has changed, or one of the following
  // Of a site's own trial:
  std::map<std::string, uint64_t> flowing = {};  // what had delivered before: its usual pause in seconds, or 0
  std::set<std::string> targets = {};            // see setup::Change
  std::string fault = {};                        // that the change itself shows
};
inline constexpr const char *kUnknownSections = "setup", *kFirmwareSection = "firmware";
// Fills in what depends on the change. `knows_all_flows`: no other node can have stored readings.
TrialBaseline baseline_for(TrialBaseline before, const setup::Change& change, bool knows_all_flows);

struct TrialFacts {
  Duration elapsed{}, unheard{};  // since the trial began, and since the last exchange with the hub
  std::vector<fleet::SiteFinding> findings = {};
  std::vector<fleet::SiteFinding> doubts = {};     // which either end or become findings
  std::map<std::string, Duration> delivered = {};  // by flow: when it last did, counted from the beginning
  std::string fault = {}, awaited = {};            // what fails the trial at once, and what it must wait for
};

struct TrialVerdict {
  enum class Kind : uint8_t { running, passed, failed };
  Kind kind = Kind::running;
  std::string reason = {};  // of a failure, or what a trial waits for
};
TrialVerdict judge_trial(const TrialBaseline& baseline, const TrialLength& length, const TrialFacts& facts);

// A site's trial of a setup. After a failure it stays until the next setup, so that a restart does not hide the reason.
struct SiteTrial {
  std::string id;
  uint64_t revision = 0;
  std::optional<uint64_t> ordered_s = {};
  TrialBaseline baseline = {};
  uint64_t previous_revision = 0;              // of the last setup that passed
  std::string previous_sha256 = {}, key = {};  // the fingerprint of the key whose revisions these are
  std::string failure = {};                    // empty: the trial is running
};
void fields_of(Fields& f, SiteTrial& trial);

}  // namespace ringlet
