#include "core/features/health/verdict.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "core/env/clock.h"
#include "core/features/features.h"

using namespace ringlet;

namespace {

// A node of which everything is known, and nothing is wrong.
HealthFacts well() {
  HealthFacts facts;
  facts.now = Timestamp{1'800'000'000'000'000};
  facts.disk = DiskSpace{100u << 20, 60u << 20};
  facts.backups_on = facts.backups_made = true;
  facts.memory_limit = 100u << 20;
  facts.memory_resident = 50u << 20;
  facts.certificate_ends = Seconds{to_seconds(facts.now).raw + 100 * 86400};
  return facts;
}

std::string codes(const Verdict& verdict) {
  std::string all;
  for (const Finding& finding : verdict.findings) all += (all.empty() ? "" : " ") + finding.code;
  return all;
}

template <class Change>
std::string codes_with(Change change) {
  HealthFacts facts = well();
  change(facts);
  return codes(judge(facts));
}
using Facts = HealthFacts;

}  // namespace

TEST_SUITE("health verdict") {
  TEST_CASE("a node is healthy while nothing speaks against it") {
    CHECK_EQ(codes(judge(well())), "");
    CHECK(judge(well()).healthy());
    CHECK_EQ(codes(judge(HealthFacts{})), "");  // nothing known, nothing claimed
  }

  TEST_CASE("requests that timed out are laid to the nodes that did not answer, and to scans where all did") {
    HealthFacts facts = well();
    facts.timeouts = 3;
    const auto why = [&] { return judge(facts).findings.back().means + judge(facts).findings.back().todo; };
    CHECK(why().contains("Scans"));
    facts.silent_nodes = {"10.0.0.2"};
    CHECK_EQ(codes(judge(facts)), "nodes_silent requests_timed_out");  // the cause first
    CHECK(why().contains("10.0.0.2"));
    facts.late_nodes = "10.0.0.3";
    CHECK(why().contains("10.0.0.3"));
    CHECK_FALSE(why().contains("Scans"));
  }

  TEST_CASE("each thing that is wrong is found, and by itself") {
    CHECK_EQ(codes_with([](Facts& f) { f.disk_full = true; }), "disk_full");
    CHECK_EQ(codes_with([](Facts& f) { f.looked_for = {"a", "b"}; }), "ring_looks_here");
    CHECK_EQ(codes_with([](Facts& f) { f.disk = fail(Errc::io, "sda: input/output error"); }), "disk_silent");
    CHECK_EQ(codes_with([](Facts& f) { f.flush_error = "sda: input/output error"; }), "flush_fails");
    CHECK_EQ(codes_with([](Facts& f) { f.damaged_files = 1; }), "damaged_files");
    CHECK_EQ(codes_with([](Facts& f) { f.log_holes = {"segment 3"}; }), "log_holes");
    CHECK_EQ(codes_with([](Facts& f) { f.disk->free_bytes = 9u << 20; }), "disk_nearly_full");
    CHECK_EQ(codes_with([](Facts& f) { f.disk_seconds_left = 3 * 86400; }), "disk_nearly_full");
    CHECK_EQ(codes_with([](Facts& f) { f.disk_seconds_left = 300 * 86400; }), "");
    CHECK_EQ(codes_with([](Facts& f) { f.failed_syncs = 2; }), "failed_syncs");
    CHECK_EQ(codes_with([](Facts& f) { f.write_mismatches = 1; }), "write_mismatch");
    CHECK_EQ(codes_with([](Facts& f) { f.timeouts = 12; }), "requests_timed_out");
    CHECK_EQ(codes_with([](Facts& f) { f.refusals = 1; }), "requests_refused");
    CHECK_EQ(codes_with([](Facts& f) { f.silent_nodes = {"10.0.0.2"}; }), "nodes_silent");
    CHECK_EQ(codes_with([](Facts& f) { f.clock_trusted = false; }), "clock_untrusted");
    CHECK_EQ(codes_with([](Facts& f) { f.future_files = 1; }), "data_from_future");
    CHECK_EQ(codes_with([](Facts& f) { f.backups_made = false; }), "backups_gap");
    CHECK_EQ(codes_with([](Facts& f) { f.backups_gap_why = "they were switched off"; }), "backups_gap");
    CHECK_EQ(codes_with([](Facts& f) { f.write_error = "sda: read-only file system"; }), "writes_fail");
    CHECK_EQ(codes_with([](Facts& f) { f.data_gone = true; }), "writes_fail");
    CHECK_EQ(codes_with([](Facts& f) { f.data_moved = true; }), "data_moved");
    CHECK_EQ(codes_with([](Facts& f) { f.lost_files = 1; }), "lost_files");
    CHECK_EQ(codes_with([](Facts& f) { f.flash_budget = 5, f.flash_last_day = 6; }), "flash_over_budget");
    CHECK_EQ(codes_with([](Facts& f) { f.card_seconds_left = 100 * 86400; }), "card_worn");
    CHECK_EQ(codes_with([](Facts& f) { f.crash = "ringlet 1 received SIGBUS"; }), "crashed");
    CHECK_EQ(codes_with([](Facts& f) { f.partition_was_damaged = true; }), "partition_damaged");
    CHECK_EQ(codes_with([](Facts& f) { f.card_used_percent = 90; }), "card_worn");
    CHECK_EQ(codes_with([](Facts& f) { f.card_seconds_left = 900 * 86400, f.card_used_percent = 80; }), "");
    CHECK_EQ(codes_with([](Facts& f) { f.memory_resident = f.memory_limit; }), "memory_near_cap");
    CHECK_EQ(codes_with([](Facts& f) { f.quarantined_files = 1; }), "quarantined_files");
    CHECK_EQ(codes_with([](Facts& f) { f.scrub_losses = {{"iot.readings", "4 of 9 rows could not be read"}}; }),
             "scrub_losses");
    CHECK_EQ(codes_with([](Facts& f) { f.rebuilt_why = "metadata.db is missing"; }), "rebuilt");
  }

  TEST_CASE("a guardrail that refuses all writes is told, and so is a peer whose clock is off") {
    CHECK_EQ(codes_with([](Facts& f) { f.disk_percent_max = 2; }), "disk_guardrail");
    CHECK_EQ(codes_with([](Facts& f) { f.other_time_ahead_s = -60; }), "clocks_differ");
    CHECK_EQ(codes_with([](Facts& f) { f.other_time_ahead_s = 2; }), "");
  }

  TEST_CASE("what follows from a greater trouble is not told beside it") {
    CHECK_EQ(codes_with([](Facts& f) {
               f.disk_full = true, f.flush_error = "no space", f.refusals = 9, f.disk->free_bytes = 0;
             }),
             "disk_full");
    for (const bool gone : {false, true})  // and nothing is claimed to be safe
      CHECK_EQ(codes_with([gone](Facts& f) {
                 f.write_error = "read-only file system", f.data_gone = gone, f.flush_error = "the same",
                 f.failed_syncs = 7, f.lost_files = 3, f.data_moved = gone;
               }),
               "writes_fail");
    CHECK_EQ(codes_with([](Facts& f) { f.clock_behind = true, f.clock_trusted = false, f.future_files = 3; }),
             "clock_behind");
  }

  TEST_CASE("the gravest comes first, and only what is bad makes a node unhealthy") {
    HealthFacts facts = well();
    facts.clock_trusted = false;
    facts.failed_syncs = 1;
    CHECK(judge(facts).healthy());
    facts.damaged_files = 2;
    Verdict verdict = judge(facts);
    CHECK_EQ(codes(verdict), "damaged_files failed_syncs clock_untrusted");
    CHECK_FALSE(verdict.healthy());
    CHECK_EQ(verdict.against_writes(), nullptr);
    facts.write_error = "read-only file system";
    verdict = judge(facts);
    REQUIRE_NE(verdict.against_writes(), nullptr);
    CHECK_EQ(verdict.against_writes()->code, "writes_fail");
  }

  TEST_CASE("a certificate is told of in time: earlier where only an operator can replace it") {
    const auto ends_in = [](int64_t days, bool brought) {
      HealthFacts facts = well();
      facts.certificate_ends = Seconds{to_seconds(facts.now).raw + days * 86400};
      facts.certificate_brought = brought;
      const Verdict verdict = judge(facts);
      return verdict.findings.empty() ? "" : name_of(verdict.findings.front().level);
    };
    CHECK_EQ(std::string(ends_in(20, true)), "warn");
    CHECK_EQ(std::string(ends_in(20, false)), "");
    CHECK_EQ(std::string(ends_in(5, false)), "warn");
    CHECK_EQ(std::string(ends_in(-1, true)), "bad");
  }

  TEST_CASE("every finding says what it means and what to do, in sentences, under a code that programs know") {
    HealthFacts facts = well();
    facts.damaged_files = facts.failed_syncs = facts.timeouts = facts.refusals = facts.quarantined_files =
        facts.lost_files = 1;
    facts.data_moved = true;
    facts.log_holes = {"segment 3"};
    facts.clock_trusted = facts.backups_made = false;
    facts.backups_why = "they were switched off";
    facts.rebuilt_why = "metadata.db is missing";
    facts.scrub_losses = {{"iot.readings", "4 of 9 rows could not be read"}};
    facts.disk_seconds_left = 86400;
    const auto known = finding_codes();
    for (const Finding& finding : judge(facts).findings) {
      CAPTURE(finding.code);
      for (const std::string& text : {finding.title, finding.means, finding.todo}) CHECK(text.ends_with('.'));
      CHECK(std::ranges::find(known, finding.code) != known.end());
    }
  }

  TEST_CASE("findings of features rank by level, and then between the node's urgent and lesser findings") {
    HealthFacts facts = well();
    facts.failed_syncs = facts.quarantined_files = 1;
    CHECK_EQ(codes(judge(facts, {{.code = "a"}, {.code = "b", .level = HealthLevel::bad}})),
             "b failed_syncs a quarantined_files");
  }

  TEST_CASE("what scrub could not save is told by table and number of rows") {
    HealthFacts facts = well();
    facts.scrub_losses = {{"iot.a", "4 of 9 rows could not be read"}, {"iot.b", "what it held is lost"}};
    const Finding told = judge(facts).findings.front();
    CHECK_EQ(told.title, "Corruption has left rows of iot.a, iot.b missing or in doubt.");
    CHECK(told.means.contains("iot.a: 4 of 9 rows could not be read; iot.b: what it held is lost."));
    CHECK(judge(facts).healthy());
  }

  TEST_CASE("the disk's check tells how long it lasts, where that is known") {
    HealthFacts facts = well();
    CHECK_EQ(judge(facts).checks.front().text, "60.0 MiB free of 100.0 MiB");
    facts.disk_seconds_left = 425 * 86400.0;
    CHECK_EQ(judge(facts).checks.front().text, "60.0 MiB free, lasts 14 months at this rate");
  }
}
