// The table of conflicts, and the list of jobs as nodes exchange it.
#include "core/features/jobs/ring_job.h"

#include <doctest/doctest.h>

namespace ringlet {

TEST_SUITE("ring_job") {
  TEST_CASE("a load that fails for days keeps out restores, but no backup, restart or topology change") {
    const std::vector<RingJob> running = {{"ab12", JobKind::load, "the load of a data set into k.t"}};
    const Status refused = check_no_conflict(JobKind::restore, running);
    REQUIRE_FALSE(refused);
    CHECK_EQ(refused.error().code, Errc::busy);
    CHECK_EQ(refused.error().detail,
             "cannot restore during the load of a data set into k.t: wait until `ringlet job` no longer lists it, or "
             "run `ringlet job cancel ab12`");
    for (const JobKind kind : {JobKind::backup, JobKind::load, JobKind::rolling_restart, JobKind::topology})
      CHECK(check_no_conflict(kind, running));
    CHECK(conflicts(JobKind::topology, JobKind::restore));
    CHECK(conflicts(JobKind::rolling_restart, JobKind::backup));
    CHECK_FALSE(conflicts(JobKind::topology, JobKind::backup));
  }

  TEST_CASE("a peer reports only its own progress, and the jobs that this node does not know") {
    const NodeId self{{1}}, peer{{2}};
    std::vector<RingJob> jobs = {{"a", JobKind::backup, "", "", {{self, "", "upload", 200}, {peer, ""}}}};
    merge_jobs(jobs, peer, {{"a", JobKind::backup, "", "", {{self, ""}, {peer, "", "upload", 600}}}, {"b"}});
    CHECK_EQ(jobs.size(), 2);
    CHECK_EQ(jobs.front().percent(), doctest::Approx(40));
  }

  TEST_CASE("the list of jobs has fixed bytes") {
    const std::vector<RingJob> jobs = {{"a", JobKind::load, "d", "o", {{NodeId{{2}}, "n", "copy", 5, "p"}}}};
    const Bytes bytes = encode_jobs(jobs);
    CHECK_EQ(to_hex(bytes.substr(kPeerMessageTagOffset)),
             "830101016104016401"
             "6f0102000000000000000000000000000000016e04636f7079050170");
    CHECK_EQ(encode_jobs(decode_jobs(bytes).value()), bytes);
    CHECK_FALSE(decode_jobs(bytes.substr(0, bytes.size() - 1)));
    CHECK_FALSE(decode_jobs(encode_jobs_request()));
  }
}

}  // namespace ringlet
