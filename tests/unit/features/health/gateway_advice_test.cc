#include "core/features/health/gateway_advice.h"

#include <doctest/doctest.h>

namespace ringlet {
namespace {

TEST_CASE("no advice on a gateway needs a shell") {
  HealthFacts facts;
  facts.disk = DiskSpace{.total_bytes = 1000, .free_bytes = 1};
  facts.flush_error = "I/O error";
  facts.data_moved = facts.has_left_ring = true;
  facts.clock_trusted = false;
  facts.quarantined_files = 1;
  facts.refusals = 1;
  facts.flash_budget = 1;
  facts.flash_last_day = 2;
  const auto advice_of = [](const Verdict& verdict) {
    std::string text;
    for (const Finding& finding : verdict.findings) text += finding.todo;
    return text;
  };
  Verdict verdict = judge(facts);
  const std::string on_server = advice_of(verdict);
  advise_for_gateway(verdict);
  for (const std::string words : {"other programs", "directory", "NTP client", "`--", "Stop th"}) {
    CAPTURE(words);
    CHECK(on_server.contains(words));
    CHECK_FALSE(advice_of(verdict).contains(words));
  }
}

TEST_CASE("a removed gateway is advised to export its rows before the reset that erases them") {
  Verdict verdict;
  verdict.findings.emplace_back().code = "left_ring";
  advise_for_gateway(verdict);
  const std::string& advice = verdict.findings.front().todo;
  CHECK(advice.find("export-only") < advice.find("reset.txt"));
}

}  // namespace
}  // namespace ringlet
