// One loop polls the peers, counts a lone node's running time, and watches the free space while a copy of the directory exists.
//
// The setting "running-time-before-finalize" is text: the build, a space, and seconds. Another build starts counting at zero.
#include "core/membership/version_gate.h"

#include <charconv>

#include "core/base/planted.h"
#include "core/catalog/data_format.h"
#include "core/env/run_on.h"
#include "core/replication/rpc/earlier_releases.h"

namespace ringlet {
namespace {

constexpr const char* kComponent = "upgrade";
constexpr const char* kRunningTimeSetting = "running-time-before-finalize";
constexpr Duration kPollEvery = seconds(3), kPollTimeout = seconds(2);
constexpr Duration kStoreRunningTimeEvery = seconds(600);
constexpr Duration kSlotTimeout = seconds(10), kCheckSlotEvery = millis(200), kPrepareTimeout = seconds(15);
constexpr int kFinalizeAttemptsMax = 5;  // each is void if the catalog changes during it

std::string build_of(const NodeInfo& info) { return info.version + "+" + std::to_string(info.built.raw); }

Duration decode_running_time(const std::string& stored, const std::string& build) {
  int64_t elapsed_s = 0;
  if (stored.starts_with(build + " "))
    std::from_chars(stored.data() + build.size() + 1, stored.data() + stored.size(), elapsed_s);
  return seconds(std::clamp<int64_t>(elapsed_s, 0, INT32_MAX));
}

std::unexpected<Error> blocked(const FinalizePlan& plan) {
  std::string message = "cannot finalize format version " + to_string(plan.target);
  for (const FinalizeBlocker& blocker : plan.blockers)
    message += (&blocker == plan.blockers.data() ? ", because " : "; ") + describe(blocker, plan.target);
  return fail(Errc::invalid, std::move(message));
}

}  // namespace

VersionGate::VersionGate(Env& env, LocalStore& local, Catalog& catalog, const NodeInfo& info, VersionOptions options,
                         bool joins)
    : PeriodicService(env.clock, PeriodicTask::kOnDemand, PeriodicTask::FirstRun::after_pause),
      env_(env),
      local_(local),
      catalog_(catalog),
      info_(info),
      options_(std::move(options)),
      joins_(joins),
      home_(*Executor::current()),
      own_{.release = info.version, .supported = options_.supported} {}

// --- start and stop --------------------------------------------------------------------------------------------------

// A new node that joins a ring gets its version from that ring. One that founds a ring starts at the newest.
Status VersionGate::open_directory(Env& env, const NodeInfo& info, FormatVersion supported, bool joins) {
  TRY_STATUS(check_data_format(env.disk, supported));
  TRY(const auto stored, read_data_format(env.disk));
  if (!stored) env.log.warning(kComponent, "the file FORMAT is corrupt: the node rewrites it from its catalog");
  TRY(const bool has_data, env.disk.exists("sstables"));
  if (!has_data && !joins) return raise_data_format(env.disk, supported);
  const auto copy = keep_previous_format(env.disk, supported, build_of(info));
  if (!copy)
    env.log.warning(kComponent, "cannot keep a copy of the data directory from before this release: " +
                                    copy.error().detail + ". The node starts without it, and its data is unchanged");
  else if (!copy->empty())
    env.log.info(kComponent, "the folder " + *copy +
                                 " keeps the data directory as this release found it; the node deletes that copy when "
                                 "the disk is nearly full");
  return {};
}

Task<Status> VersionGate::open() {
  CO_TRY_STATUS(co_await raise_directory(catalog_.format()));
  catalog_.found_at(own_.stored);
  CO_TRY(copy_, previous_format_copy(env_.disk));
  CO_TRY(const auto stored, co_await local_.setting(kRunningTimeSetting));
  if (stored) earlier_running_time_ = decode_running_time(*stored, build_of(info_));
  lone_since_ = running_time_stored_at_ = env_.clock.now();
  ring_ = co_await catalog_.ring();
  catalog_.before_format([this](FormatVersion version) { return raise_directory(version); });
  co_return Status{};
}

Task<Status> VersionGate::start() {
  co_await finalize_if_due();
  if (catalog_.format() < options_.supported && (ring_ || !joins_)) {
    const std::optional<Duration> left = finalizes_in();
    const auto hours = left ? (left->nanos + seconds(3599).nanos) / seconds(3600).nanos : 0;
    env_.log.info(
        kComponent,
        "format version " + to_string(catalog_.format()) +
            " is active, so this node can still go back to any release that supports it; `ringlet ring finalize` "
            "raises it to " +
            to_string(options_.supported) +
            (left ? ", which this node does by itself after " + std::to_string(hours) + " h of running time" : ""));
  }
  task().wake();
  co_return co_await PeriodicService::start();
}

void VersionGate::ring_changed(RingRef ring) {
  if (!ring || (ring_ && ring->version() <= ring_->version())) return;
  const bool was_lone = is_lone();
  ring_ = std::move(ring);
  std::erase_if(reports_, [this](const auto& report) { return !ring_->find(report.first); });
  if (is_lone() != was_lone) {
    earlier_running_time_ = Duration{};
    lone_since_ = env_.clock.now();
  }
  task().wake();
}

Task<Status> VersionGate::join() {
  co_await task().join();
  co_await store_running_time();
  co_return Status{};
}

Task<void> VersionGate::run() {
  if (is_lone() && copy_.empty() && catalog_.format() == options_.supported) co_return;  // until the ring changes
  co_await drop_copy_if_space_is_short();
  co_await update_reports(false);
  co_await finalize_if_due();
  if (env_.clock.now() >= running_time_stored_at_ + kStoreRunningTimeEvery) co_await store_running_time();
  task().run_by(env_.clock.now() + kPollEvery);
}

Task<void> VersionGate::drop_copy_if_space_is_short() {
  if (copy_.empty()) co_return;
  const auto drop = [&]() -> Result<bool> {
    TRY(const DiskSpace space, env_.disk.space());
    if (space.free_bytes >= free_bytes_to_keep_copy(space) && !local_.reserve().full()) return false;
    TRY_STATUS(drop_previous_format_copy(env_.disk));
    return true;
  };
  const Result<bool> dropped = co_await run_on(env_.asked, drop);
  if (!dropped.value_or(false)) co_return;  // a failure is retried at the next poll
  env_.log.warning(kComponent,
                   "deleted " + std::exchange(copy_, "") +
                       ", the copy of the data directory from before the upgrade, because the disk is nearly full");
  co_await local_.look_for_space(env_);
}

Task<Status> VersionGate::drop_copy() {
  if (copy_.empty()) co_return Status{};
  const auto drop = [&] { return drop_previous_format_copy(env_.disk); };
  CO_TRY_STATUS(co_await run_on(env_.asked, drop));
  copy_.clear();
  co_return Status{};
}

// --- what the nodes run ----------------------------------------------------------------------------------------------

RingVersions VersionGate::versions() const {
  RingVersions versions{.active = catalog_.format(), .members = {{info_.host_id, info_.address, true, own_}}};
  if (!ring_) return versions;
  for (const RingNode& node : ring_->nodes()) {
    if (node.id == info_.host_id) continue;
    const auto found = reports_.find(node.id);
    const Report report = found == reports_.end() ? Report{} : found->second;
    versions.members.push_back({node.id, node.address, report.responds, report.version});
  }
  return versions;
}

Task<RingVersions> VersionGate::poll() {
  co_await update_reports(true);
  co_return versions();
}

Task<void> VersionGate::update_reports(bool asks_all) {
  TaskGroup polls;
  const RingRef ring = ring_;
  for (const RingNode& node : ring ? ring->nodes() : std::span<const RingNode>()) {
    if (node.id == info_.host_id) continue;
    if (auto version = asks_all || !status_source_ ? std::nullopt : status_source_(node.id))
      reports_[node.id] = {true, std::move(version)};
    else if (asks_all || !all_send_status(catalog_.format()))
      polls.spawn(poll_peer(node.id));
    else
      reports_[node.id].responds = false;
  }
  (void)co_await slot_state();
  co_await polls.join();
}

Task<void> VersionGate::poll_peer(NodeId node) {
  const auto answer = co_await ask(node, DescribeVersion{}, kPollTimeout);
  if (!ring_->find(node)) co_return;
  const NodeVersion* version = answer ? std::get_if<NodeVersion>(&*answer) : nullptr;
  Report& report = reports_[node];
  report.responds = version != nullptr;
  if (version != nullptr) report.version = *version;
}

Task<Result<VersionMessage>> VersionGate::ask(NodeId node, VersionMessage question, Duration timeout) {
  Bytes request = encode_version_message(question);
  CO_TRY(const Bytes answer,
         co_await env_.net.call(node, Traffic::data, std::move(request), env_.clock.now() + timeout));
  co_return decode_version_response(answer);
}

Task<Bytes> VersionGate::answer(PeerRequest request) {
  auto question = decode_version_message(request.bytes);
  if (!question) co_return encode_version_message(VersionRejection{question.error().detail});
  const auto respond = [&] { return answer_here(request.from, *std::move(question)); };
  const VersionMessage response = co_await run_on(home_, respond);
  co_return encode_version_message(response);
}

Task<VersionMessage> VersionGate::answer_here(NodeId from, VersionMessage question) {
  if (const auto* wanted = std::get_if<PrepareFormat>(&question)) {
    if (!ring_ || !ring_->find(from))
      co_return VersionRejection{"it does not know the requesting node as a member yet"};
    const Status prepared = co_await prepare(wanted->version);
    if (!prepared) co_return VersionRejection{prepared.error().detail};
  } else if (!std::holds_alternative<DescribeVersion>(question)) {
    co_return VersionRejection{"the version message is not a request"};
  }
  (void)co_await slot_state();
  co_return own_;
}

// --- giving up the way back ------------------------------------------------------------------------------------------

// Only an upgrade that is not finalized depends on the slots. A gateway whose state cannot be read counts as on trial.
Task<Result<FirmwareSlots::State>> VersionGate::slot_state() {
  Result<FirmwareSlots::State> state = FirmwareSlots::State::no_way_back;
  const auto read = [&] { return options_.slots->state(env_.disk); };
  if (options_.slots && own_.stored < options_.supported) state = co_await run_on(env_.local, read);
  own_.is_on_trial = !state || *state == FirmwareSlots::State::on_trial;
  co_return state;
}

Task<Status> VersionGate::disable_other_slot() {
  CO_TRY(FirmwareSlots::State state, co_await slot_state());
  if (state == FirmwareSlots::State::on_trial)
    co_return fail(Errc::invalid, "the gateway has not kept its new firmware slot yet");
  const auto request = [&] { return options_.slots->request_disabling(env_.disk); };
  if (state == FirmwareSlots::State::can_roll_back) CO_TRY_STATUS(co_await run_on(env_.asked, request));
  const Instant deadline = env_.clock.now() + kSlotTimeout;
  while (state != FirmwareSlots::State::no_way_back) {
    if (task().is_stopping() || env_.clock.now() >= deadline)
      co_return fail(Errc::timeout, "the gateway did not disable its previous firmware slot: see `ringlet firmware`");
    (void)co_await task().sleep_until(env_.clock.now() + kCheckSlotEvery);
    CO_TRY(state, co_await slot_state());
  }
  co_return Status{};
}

Task<Status> VersionGate::raise_directory(FormatVersion version) {
  if (version > options_.supported)
    co_return fail(Errc::invalid, "the ring has format version " + to_string(version) +
                                      ", and this release supports versions up to " + to_string(options_.supported) +
                                      ": start a newer release");
  const auto raise = [&]() -> Result<FormatVersion> {
    TRY_STATUS(raise_data_format(env_.disk, version));
    TRY(const auto stored, read_data_format(env_.disk));
    if (!stored) return fail(Errc::corrupt, "the file FORMAT is corrupt right after it was written: check the disk");
    return *stored;
  };
  co_await directory_.acquire();
  const Result<FormatVersion> stored = co_await run_on(env_.local, raise);
  directory_.release();
  CO_TRY(own_.stored, stored);
  MUST(own_.stored >= version);
  co_return Status{};
}

// The slot is disabled first: a gateway must never start a release that rejects its data directory.
Task<Status> VersionGate::prepare(FormatVersion version) {
  if (own_.stored >= version) co_return Status{};
  if (version <= options_.supported) CO_TRY_STATUS(co_await disable_other_slot());
  CO_TRY_STATUS(co_await raise_directory(version));
  env_.log.info(kComponent, "the data directory has format " + to_string(version) +
                                " now, and releases that do not support it cannot open it");
  co_return Status{};
}

Task<Status> VersionGate::prepare_member(MemberVersion member, FormatVersion version) {
  if (member.id == info_.host_id) co_return co_await prepare(version);
  if (PLANTED(finalize_without_preparing)) co_return Status{};
  CO_TRY(const VersionMessage answer, co_await ask(member.id, PrepareFormat{version}, kPrepareTimeout));
  if (const auto* rejection = std::get_if<VersionRejection>(&answer)) co_return fail(Errc::invalid, rejection->reason);
  const auto* prepared = std::get_if<NodeVersion>(&answer);
  if (prepared == nullptr || prepared->stored < version)
    co_return fail(Errc::invalid, "it has gone back to a release that does not support the version");
  co_return Status{};
}

Task<Result<FormatVersion>> VersionGate::finalize() {
  for (int attempt = 1;; ++attempt) {
    const SchemaVersion base = catalog_.schema()->version;
    ring_changed(co_await catalog_.ring());
    if (!ring_ && joins_)
      co_return fail(Errc::invalid, "cannot finalize, because this node has not joined its ring yet");
    const RingVersions ring = co_await poll();
    const FinalizePlan plan = plan_finalize(ring);
    if (!plan.is_pending) co_return ring.active;
    if (!plan.blockers.empty()) co_return blocked(plan);
    for (const MemberVersion& member : ring.members)
      if (const Status prepared = co_await prepare_member(member, plan.target); !prepared)
        co_return fail(prepared.error().code, "cannot finalize format version " + to_string(plan.target) + " on node " +
                                                  member.address + ": " + prepared.error().detail +
                                                  ". Run `ringlet ring finalize` again when that is fixed");
    CatalogCommand command{base, {RaiseFormat{plan.target}}};
    const auto done = co_await catalog_.propose(std::move(command));
    if (done) break;
    if (done.error().code != Errc::schema_conflict || attempt == kFinalizeAttemptsMax) co_return fail(done.error());
  }
  co_return catalog_.format();
}

// --- a lone node -----------------------------------------------------------------------------------------------------

Duration VersionGate::running_time() const {
  return Duration{earlier_running_time_.nanos + (env_.clock.now() - lone_since_).nanos};
}

std::optional<Duration> VersionGate::finalizes_in() const {
  if (!is_lone() || catalog_.format() >= options_.supported) return std::nullopt;
  if (own_.stored >= options_.supported) return Duration{};  // a finalize was interrupted
  if (options_.finalize_after_hours == 0) return std::nullopt;
  return Duration{
      std::max<int64_t>(0, seconds(int64_t{3600} * options_.finalize_after_hours).nanos - running_time().nanos)};
}

Task<void> VersionGate::finalize_if_due() {
  if (task().is_stopping() || finalizes_in() != Duration{} || own_.is_on_trial) co_return;
  const auto active = co_await finalize();
  if (active)
    env_.log.info(kComponent,
                  "this node has finalized its upgrade: format version " + to_string(*active) + " is active");
  if (!active && !task().is_stopping() && !std::exchange(has_logged_failure_, true))
    env_.log.warning(kComponent,
                     "this node could not finalize its upgrade, and keeps trying: " + active.error().detail);
}

// A power cut loses at most the time since the last call, which only delays the finalize.
Task<void> VersionGate::store_running_time() {
  running_time_stored_at_ = env_.clock.now();
  if (finalizes_in().value_or(Duration{}) == Duration{}) co_return;
  Bytes text = build_of(info_) + " " + std::to_string(running_time().nanos / seconds(1).nanos);
  (void)co_await local_.set_setting(kRunningTimeSetting, std::move(text));
}

}  // namespace ringlet
