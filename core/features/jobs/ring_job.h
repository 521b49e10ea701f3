// RingJob: what every long operation of the whole ring has in common, and which of them exclude each other. Pure.
//
// Messages, from format version 3 on, in an envelope (core/peer/peer_envelope.h). A request has no body. A response, version 1: u8 version,
// then the jobs with their fields in order (core/base/fields.h).
#pragma once

#include <span>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/catalog/format_version.h"
#include "core/env/net.h"
#include "core/peer/peer_envelope.h"

namespace ringlet {

inline constexpr FormatVersion kRingJobFormat{3};
inline constexpr PeerTag kJobsTag = PeerTag::backups;
inline constexpr uint16_t kJobDone = 1000;  // per mille

enum class JobKind : uint8_t { restore, backup, verify, delete_backup, load, finalize, rolling_restart, topology };

struct JobNode {
  NodeId id;
  std::string address;
  std::string step = "wait";
  uint16_t per_mille = 0;  // of that step
  std::string problem{};
};

struct RingJob {
  std::string id;  // what `ringlet job cancel` takes
  JobKind kind = JobKind::restore;
  std::string description;  // such as "the restore of the snapshot monday"
  std::string obstacle{};   // why it cannot be cancelled, or how else it ends; empty: it can be cancelled
  std::vector<JobNode> nodes{};

  double percent() const;  // the mean of its nodes
};

const char* name_of(JobKind kind);
uint16_t per_mille_of(uint64_t done, uint64_t total);

bool conflicts(JobKind a, JobKind b);  // symmetric
// Errc::busy names the first running job that excludes `wanted`, and says how to end it.
Status check_no_conflict(JobKind wanted, std::span<const RingJob> running);

// Takes the peer's word for its own progress, and adds the jobs that only it knows.
void merge_jobs(std::vector<RingJob>& jobs, const NodeId& peer, std::vector<RingJob> reported);

Bytes encode_jobs_request();
Bytes encode_jobs(const std::vector<RingJob>& jobs);
Result<std::vector<RingJob>> decode_jobs(BytesView bytes);

}  // namespace ringlet
