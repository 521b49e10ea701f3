// The table of conflicts lists only operations that can harm each other, because every entry makes some command fail.
#include "core/features/jobs/ring_job.h"

#include <algorithm>

#include "core/base/fields.h"

namespace ringlet {

// Fields finds these by their arguments, so they cannot be in an unnamed namespace.
static void fields_of(Fields& f, JobNode& node) {
  f(node.id, node.address, node.step, node.per_mille, node.problem);
  f.require(node.per_mille <= kJobDone);
}
static void fields_of(Fields& f, RingJob& job) {
  f(job.id);
  f.choice(job.kind, JobKind::topology);
  f(job.description, job.obstacle, job.nodes);
}

namespace {

constexpr uint8_t kVersion = 1;

struct JobWords {
  const char *name, *verb;
};
constexpr JobWords kWords[] = {{"restore", "restore"},          {"backup", "take a backup"},
                               {"verify", "verify a backup"},   {"delete", "delete a backup"},
                               {"load", "load a data set"},     {"finalize", "finalize"},
                               {"restart", "restart the ring"}, {"topology", "change the topology"}};
static_assert(std::size(kWords) == static_cast<size_t>(JobKind::topology) + 1);

void jobs_fields(Fields& f, std::vector<RingJob>& jobs) {
  f.version(kVersion);
  f(jobs);
}

bool is_catalog_job(JobKind kind) { return kind <= JobKind::delete_backup; }
bool takes_lock(JobKind kind) { return kind == JobKind::finalize || kind == JobKind::rolling_restart; }

}  // namespace

double RingJob::percent() const {
  double sum = 0;
  for (const JobNode& node : nodes) sum += node.per_mille;
  return nodes.empty() ? 0 : 100 * sum / kJobDone / static_cast<double>(nodes.size());
}

const char* name_of(JobKind kind) { return kWords[static_cast<size_t>(kind)].name; }

uint16_t per_mille_of(uint64_t done, uint64_t total) {
  if (total == 0) return 0;
  return static_cast<uint16_t>(kJobDone * (static_cast<double>(std::min(done, total)) / static_cast<double>(total)));
}

bool conflicts(JobKind a, JobKind b) {
  if (a > b) std::swap(a, b);
  // A restore needs every node, the free space that it has measured, and the tables and owners that it has planned with.
  if (a == JobKind::restore) return true;
  // A backup would lack a node that is restarting, and has one format version.
  if (a == JobKind::backup && takes_lock(b)) return true;
  return (is_catalog_job(a) && is_catalog_job(b)) || (takes_lock(a) && takes_lock(b));
}

Status check_no_conflict(JobKind wanted, std::span<const RingJob> running) {
  for (const RingJob& job : running)
    if (conflicts(wanted, job.kind))
      return fail(Errc::busy, std::string("cannot ") + kWords[static_cast<size_t>(wanted)].verb + " during " +
                                  job.description + ": wait until `ringlet job` no longer lists it" +
                                  (job.obstacle.empty() ? ", or run `ringlet job cancel " + job.id + "`"
                                                        : " (" + job.obstacle + ")"));
  return {};
}

void merge_jobs(std::vector<RingJob>& jobs, const NodeId& peer, std::vector<RingJob> reported) {
  for (RingJob& theirs : reported) {
    const auto known = std::ranges::find(jobs, theirs.id, &RingJob::id);
    if (known == jobs.end()) {
      jobs.push_back(std::move(theirs));
      continue;
    }
    const auto from = std::ranges::find(theirs.nodes, peer, &JobNode::id);
    const auto to = std::ranges::find(known->nodes, peer, &JobNode::id);
    if (from != theirs.nodes.end() && to != known->nodes.end()) *to = std::move(*from);
  }
}

Bytes encode_jobs_request() {
  Bytes bytes = begin_envelope(kJobsTag);
  seal_envelope(bytes);
  return bytes;
}

Bytes encode_jobs(const std::vector<RingJob>& jobs) {
  Bytes bytes = begin_envelope(kJobsTag) + encode_record(jobs, jobs_fields);
  seal_envelope(bytes);
  return bytes;
}

Result<std::vector<RingJob>> decode_jobs(BytesView bytes) {
  auto body = open_envelope(bytes, kJobsTag);
  if (!body) return fail(Errc::corrupt, "a peer's list of jobs is malformed");
  return decode_record<std::vector<RingJob>>(body->rest(), jobs_fields, "a peer's list of jobs");
}

}  // namespace ringlet
