// The encodings and the pure decisions of updates from a hub.
#include <doctest/doctest.h>

#include "core/features/fleet/updates/rollout_plan.h"

namespace ringlet::update_tests {
namespace {

using namespace std::string_view_literals;
using enum UpdateState;

template <class T>
void check_golden(const T& record, void (*list)(Fields&, T&), BytesView golden) {
  CHECK_EQ(encode_record(record, list), Bytes(golden));
  CHECK_EQ(encode_record(decode_record<T>(golden, list, "").value(), list), Bytes(golden));
}

TEST_SUITE("hub_updates") {
  TEST_CASE("the records and messages of updates keep their bytes") {
    const UpdateOffer offer{"t", "s"};
    check_golden<UpdateStatus>({{{"b", 7}}, "i", failed, 3, "d"}, fields_of, "\1\1b\7\1i\6\3\1d");
    check_golden<UpdateCall>({"i", 2}, update_call_fields, "\1\1i\2");
    check_golden<InstallRecord>({4, 5, 2}, install_record_fields, "\1\4\5\2");
    check_golden<InstallRequest>({InstallRequest::Action::write, offer, 5, "p"}, install_request_fields,
                                 "\1\2\1t\1s\5\1p");
    check_golden<InstallResponse>({"b", 7, done, "d"}, install_response_fields, "\1\1b\7\4\6\1d\0\0\0"sv);
    check_golden<DownloadRecord>({offer, 3, {{{7, "b"}, 5}}}, download_record_fields, "\1\1t\1s\3\1\7\1b\5");
    check_golden<Rollout>({offer, 5, {"n"}, 6, 7, 2, "w"}, rollout_fields, "\1\1t\1s\5\1\1n\6\7\2\1w");
    check_golden<RolloutSite>({installing, 5, "d", 2}, rollout_site_fields, "\1\3\5\1d\2");
  }

  TEST_CASE("a rollout stops above its limit, and counts only the sites that began since it was resumed") {
    Rollout rollout;
    std::vector<RolloutSite> sites(10, {.state = done, .round = 1});
    sites.resize(30, {.state = failed});
    sites[0].state = failed;
    CHECK(may_begin(rollout, sites));
    sites[1] = {.state = installing, .round = 1, .is_silent = true};
    CHECK(reason_to_stop(rollout, sites).starts_with("2 of 10 sites"));
    CHECK_FALSE(may_begin(rollout, sites));
    ++rollout.round;
    CHECK(may_begin(rollout, sites));
  }

  TEST_CASE("a site that has begun stays counted, and a late fallback is a failure") {
    const auto next = [](UpdateState before, UpdateState reported) {
      return std::string(name_of(after_report({.state = before, .round = 1}, {{}, "", reported, 0, ""}).state));
    };
    CHECK_EQ(next(installing, waiting), "installing");
    CHECK_EQ(next(failed, downloading), "failed");
    CHECK_EQ(next(done, rejected), "done");
    CHECK_EQ(next(done, failed), "failed");
  }

  TEST_CASE("cycling through many updates does not renew their allowance for downloads") {
    DownloadRecord record;
    UpdateManifest update;
    int downloads = 0;
    for (uint64_t offer = 0; offer < 200; ++offer) {
      update.built_s = offer % 40;
      if (!record.may_request(update)) continue;
      record.count_request(update, 5 << 20);
      ++downloads;
    }
    CHECK_EQ(downloads, 40);
  }
}

}  // namespace
}  // namespace ringlet::update_tests
