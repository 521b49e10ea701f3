#include "core/features/ingest/recent_rejections.h"

#include <doctest/doctest.h>

#include "core/features/ingest/limits.h"

namespace ringlet::ingest {
namespace {

TEST_SUITE("recent rejections") {
  TEST_CASE("a cause is counted for an hour after it last occurred, and only the newest causes are kept") {
    RecentRejections recent;
    const Instant start{};
    const Error denied(Errc::unauthorized, "no");
    recent.note(Rejected::line, "k.t", denied, start);
    recent.note(Rejected::line, "k.t", denied, start + seconds(3000));
    CHECK_EQ(recent.causes(start + seconds(6000)).at(0).what, "2 lines for k.t: the role lacks a permission");
    CHECK(recent.causes(start + seconds(6600)).empty());
    for (int i = 0; i < 100; ++i) recent.note(Rejected::line, std::to_string(i), denied, start + seconds(7000 + i));
    const std::vector<RejectionCause> causes = recent.causes(start + seconds(7100));
    CHECK_EQ(causes.size(), kRejectionCausesKept);
    CHECK(causes.back().what.starts_with("1 line for 99"));
  }
}

}  // namespace
}  // namespace ringlet::ingest
