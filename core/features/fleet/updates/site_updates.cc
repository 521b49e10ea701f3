// The file is opened for each use, so deleting it frees its space at once. A download that finds it shorter than recorded starts again.
#include "core/features/fleet/updates/site_updates.h"

#include "core/base/utf8.h"
#include "core/catalog/catalog.h"
#include "core/env/run_on.h"
#include "core/features/fleet/sites/records.h"
#include "core/features/uplink/uplinks.h"
#include "core/replication/rules/node_info.h"

namespace ringlet {
namespace {

constexpr const char* kDownloadSetting = "update-download";
constexpr size_t kUpdatePieceBytes = 4 * kUpdateChunkBytes;  // written, synced and recorded together
constexpr Duration kSurveyWhenIdle = seconds(60), kSurveyWhenBusy = seconds(3), kSpaceWatchEvery = seconds(1);
constexpr Duration kInstallLockLasts = seconds(900), kUnofferedFileLasts = seconds(int64_t{7} * 86400);
constexpr int kTriesPerOffer = 3;
constexpr int kEarlyReportsMax = 8;  // per start or installation, so that changing offers cannot cause a flood

Status read_download(Disk& disk, uint64_t at, Bytes& piece) {
  TRY(const auto file, disk.open(kUpdateDownloadFile, OpenMode::read));
  piece.resize(kUpdatePieceBytes);
  TRY(const size_t bytes, file->read_now(at, piece));
  piece.resize(bytes);
  return {};
}

// Appends `piece` to the first `bytes` of the file, and sets `bytes` to what the file then holds.
Status append_download(Disk& disk, uint64_t& bytes, BytesView piece, uint64_t total_bytes) {
  TRY(const auto file, disk.open(kUpdateDownloadFile, OpenMode::create_or_open));
  TRY(const uint64_t size, file->size_now());
  if (size < bytes) {
    bytes = 0;
    piece = {};
  }
  if (size > bytes) TRY_STATUS(file->truncate_now(bytes));
  if (bytes >= total_bytes) return {};
  TRY(const DiskSpace space, disk.space());
  TRY_STATUS(check_room_for_download(space, total_bytes - bytes));
  if (piece.empty()) return {};
  TRY_STATUS(file->write_now(bytes, piece));
  TRY_STATUS(file->sync_now());
  if (bytes == 0) TRY_STATUS(disk.sync_directory(""));
  bytes += piece.size();
  return {};
}

Status verify_download(Disk& disk, const UpdateOffer& offer) {
  UpdateChecker checker(offer);
  Bytes piece;
  for (uint64_t at = 0; read_download(disk, at, piece) && !piece.empty(); at += piece.size()) checker.add(piece);
  if (checker.is_whole()) return {};
  TRY_STATUS(disk.remove(kUpdateDownloadFile));
  return fail(Errc::corrupt, "the download does not match its signed checksums, and starts again");
}

Status check_uplink_budget(const std::vector<Uplinks::Line>& uplinks, const Ring& ring, uint64_t missing_bytes) {
  const size_t data_nodes = ring.nodes().size() - (ring.witness() ? 1 : 0);
  for (const Uplinks::Line& line : uplinks)
    if (line.settings->name == fleet::kHubUplink && line.settings->bytes_per_month > 0)
      return check_budget_for_download(line.settings->bytes_per_month / data_nodes, line.report.month_bytes,
                                       missing_bytes);
  return {};
}

RingRef ring_of_one(const NodeId& id) {
  RingNode self;
  self.id = id;
  self.address = "localhost";
  self.tokens.emplace_back();
  const auto ring = Ring::make(RingVersion{1}, {self});
  MUST(ring.has_value());
  return *ring;
}

std::map<std::string, uint64_t> oldest_builds(std::span<const InstallResponse> nodes) {
  std::map<std::string, uint64_t> boards;
  for (const InstallResponse& node : nodes) {
    if (node.board.empty() || node.board.size() > kUpdateNameBytesMax || boards.size() == kUpdateBoardsMax) continue;
    uint64_t& oldest = boards.try_emplace(node.board, node.built_s).first->second;
    oldest = std::min(oldest, node.built_s);
  }
  return boards;
}

}  // namespace

SiteUpdates::SiteUpdates(Node& node, Link link)
    : node_(node),
      link_(std::move(link)),
      work_(node.env().clock, PeriodicTask::kOnDemand, [this] { return run(); }),
      space_watch_(node.env().clock, PeriodicTask::kOnDemand, [this] { return free_space(); }),
      early_reports_left_(kEarlyReportsMax) {}

Task<Status> SiteUpdates::start() {
  CO_TRY(const auto stored, co_await node_.local().setting(kDownloadSetting));
  if (auto record = decode_record<DownloadRecord>(stored.value_or(""), download_record_fields, ""))
    record_ = *std::move(record);
  adopt(record_.offer);
  offered_at_ = node_.env().clock.now();
  is_allowed_ = allows_hub_updates(node_.catalog());
  work_.start(PeriodicTask::FirstRun::now);
  space_watch_.start(stored ? PeriodicTask::FirstRun::now : PeriodicTask::FirstRun::after_pause);
  co_return Status{};
}

Task<void> SiteUpdates::stop() {
  work_.stop();
  space_watch_.stop();
  co_return;
}

Task<Status> SiteUpdates::join() {
  co_await work_.join();
  co_await space_watch_.join();
  co_return Status{};
}

Task<void> SiteUpdates::on_catalog_change(const CatalogState& /*before*/, const CatalogState& /*after*/) {
  if (is_allowed_ == allows_hub_updates(node_.catalog())) co_return;
  is_allowed_ = !is_allowed_;
  work_.wake();
}

void SiteUpdates::take_offer(UpdateOffer offer) {
  tries_left_ = offer.text.empty() ? 0 : kTriesPerOffer;
  if (!offer.text.empty()) offered_at_ = node_.env().clock.now();
  newest_offer_ = std::move(offer);
  work_.wake();
}

void SiteUpdates::adopt(UpdateOffer offer) {
  auto update = read_unverified_update_head(head_of(offer));
  if (!update || offer == offer_) return;
  offer_ = std::move(offer);
  update_ = *std::move(update);
  obstacle_.clear();
}

bool SiteUpdates::may_continue() const {
  return is_allowed_ && tries_left_ > 0 && newest_offer_ == offer_ && !work_.is_stopping() && link_.is_reporter();
}

void SiteUpdates::publish(const InstallStep& step) {
  if (offer_.text.empty()) return;
  const std::string id = id_of(offer_);
  const bool is_news = has_ended(step.state) && (status_.state != step.state || status_.id != id);
  status_.id = id;
  status_.state = step.state;
  status_.detail = printable(step.detail).substr(0, kUpdateDetailBytesMax);
  const uint64_t bytes = record_.offer == offer_ ? std::min(record_.bytes, update_.file_bytes()) : 0;
  status_.percent = static_cast<uint8_t>(bytes * 100 / update_.file_bytes());
  if (!is_news || early_reports_left_ == 0) return;
  --early_reports_left_;
  if (step.state != UpdateState::done)
    node_.env().log.warning("update", "the hub's update is not installed: " + status_.detail);
  link_.report_soon();
}

Task<void> SiteUpdates::run() {
  using enum UpdateState;
  const Clock& clock = node_.env().clock;
  if (!is_allowed_ || !link_.is_reporter()) {
    status_ = {};
    co_return;
  }
  adopt(newest_offer_);
  InstallStep step =
      co_await survey(clock.now() < locks_until_ ? InstallRequest::Action::lock : InstallRequest::Action::survey);
  if (step.state != installing && step.state != waiting) locks_until_ = {};
  bool is_busy = step.state == installing ||
                 (step.state == waiting && clock.now() < std::max(locks_until_, offered_at_ + kSurveyWhenIdle));
  const bool has_file = record_.offer == offer_ && record_.bytes == update_.file_bytes();
  if (step.state == offered && !has_file && !record_.may_request(update_))
    step = {rejected, "the download has failed too often; offer a newer update"};
  if (step.state == offered && may_continue()) {
    Status begun = co_await download();
    if (begun) begun = co_await install(ring_->node(step.node).id);
    obstacle_ = begun ? "" : begun.error().detail;
    is_busy = begun.has_value();
    if (begun)
      step = {installing};
    else
      --tries_left_;
  }
  if (step.state == offered && !obstacle_.empty()) step = {waiting, obstacle_};
  publish(step);
  work_.run_by(clock.now() + (is_busy ? kSurveyWhenBusy : kSurveyWhenIdle));
}

// Locks are taken in the order of the ring, as `ringlet ring update` takes them.
Task<InstallStep> SiteUpdates::survey(InstallRequest::Action action) {
  const NodeId self = node_.info().host_id;
  ring_ = co_await node_.catalog().ring();
  if (!ring_) ring_ = ring_of_one(self);
  const auto own_index = ring_->find(self);
  if (!own_index) co_return InstallStep{UpdateState::waiting, "this node has left its ring"};
  InstallRequest request{action, offer_};
  std::vector<InstallResponse> nodes;
  bool all_respond = true;
  for (const RingNode& member : ring_->nodes()) {
    nodes.push_back(co_await node_.service<UpdateInstaller>().ask(member.id, request));
    NodeCondition& condition = nodes.back().condition;
    condition.moving = member.is_moving();
    condition.is_current = member.copy == RingNode::Copy::current;
    all_respond = all_respond && condition.up;
    if (!condition.up && locks_until_ == Instant{}) request.action = InstallRequest::Action::survey;
    if (work_.is_stopping()) co_return InstallStep{UpdateState::waiting, "the node is stopping"};
  }
  if (auto boards = oldest_builds(nodes); boards != status_.boards && (all_respond || status_.boards.empty())) {
    status_.boards = std::move(boards);
    link_.report_soon();
  }
  if (offer_.text.empty()) co_return InstallStep{all_respond ? UpdateState::done : UpdateState::waiting};
  co_return next_install_step(update_.board, *ring_, *own_index, nodes);
}

Task<Status> SiteUpdates::download() {
  Env& env = node_.env();
  if (std::exchange(record_.offer, offer_) != offer_) record_.bytes = 0;
  const uint64_t total = update_.file_bytes();
  Bytes piece;
  const auto append = [&] { return append_download(env.disk, record_.bytes, piece, total); };
  CO_TRY_STATUS(co_await run_on(env.asked, append));
  CO_TRY(const auto uplinks, co_await node_.service<Uplinks>().report());
  Status done = check_uplink_budget(uplinks, *ring_, total - record_.bytes);
  while (done && record_.bytes < total) {
    publish({UpdateState::downloading});
    is_verified_ = false;
    piece.clear();
    for (uint64_t at = record_.bytes; done && at < total && piece.size() < kUpdatePieceBytes; at += kUpdateChunkBytes) {
      if (!may_continue() || !record_.may_request(update_)) {
        done = fail(Errc::cancelled, "the download is paused");
        break;
      }
      const UpdateCall call{status_.id, static_cast<uint32_t>(at / kUpdateChunkBytes)};
      const Result<Bytes> chunk = co_await link_.call(encode_record(call, update_call_fields));
      record_.count_request(update_, std::max(kUpdateChunkBytes, chunk ? chunk->size() : 0));
      if (chunk && chunk->size() == std::min<uint64_t>(kUpdateChunkBytes, total - at))
        piece += *chunk;
      else
        done = fail(Errc::io,
                    "the download was interrupted: " + (chunk ? "a chunk has the wrong size" : chunk.error().detail));
    }
    if (Status written = co_await run_on(env.asked, append); !written)
      done = std::move(written);
    else if (!piece.empty())
      tries_left_ = kTriesPerOffer;
    space_watch_.run_by(env.clock.now() + kSpaceWatchEvery);
    CO_TRY_STATUS(co_await node_.local().set_setting(kDownloadSetting, encode_record(record_, download_record_fields)));
  }
  if (!done || is_verified_) co_return done;
  const auto verify = [&] { return verify_download(env.disk, offer_); };
  done = co_await run_on(env.asked, verify);
  is_verified_ = done.has_value();
  co_return done;
}

// The ring is checked before the hub is asked, and again after the copy, which takes a while.
Task<Status> SiteUpdates::install(NodeId node) {
  Env& env = node_.env();
  const auto check = [this, node](const InstallStep& step) -> Status {
    if (step.state == UpdateState::offered && ring_->node(step.node).id == node && may_continue()) return {};
    return fail(Errc::busy, step.detail);
  };
  CO_TRY_STATUS(check(co_await survey(InstallRequest::Action::lock)));
  CO_TRY(const Bytes turn, co_await link_.call(encode_record(UpdateCall{status_.id, {}}, update_call_fields)));
  if (turn != "\1") co_return fail(Errc::busy, "the hub waits for other sites to finish");
  InstallRequest request{InstallRequest::Action::write};
  const auto read = [&] { return read_download(env.disk, request.at, request.piece); };
  for (; request.action != InstallRequest::Action::install; request.at += kUpdatePieceBytes) {
    if (request.at < record_.bytes && may_continue()) {
      CO_TRY_STATUS(co_await run_on(env.asked, read));
    } else {
      CO_TRY_STATUS(check(co_await survey(InstallRequest::Action::lock)));
      if (request.at < record_.bytes) co_return fail(Errc::cancelled, "");
      request = {InstallRequest::Action::install, offer_};
    }
    const InstallResponse response = co_await node_.service<UpdateInstaller>().ask(node, request);
    if (response.state != UpdateState::offered) co_return fail(Errc::busy, response.detail);
  }
  locks_until_ = env.clock.now() + kInstallLockLasts;
  early_reports_left_ = kEarlyReportsMax;
  co_return Status{};
}

// Readings come first. This runs on Env::local, where no long work delays it.
Task<void> SiteUpdates::free_space() {
  Env& env = node_.env();
  const bool is_needed = is_allowed_ && !has_ended(status_.state) && !node_.local().reserve().full() &&
                         env.clock.now() < offered_at_ + kUnofferedFileLasts;
  const auto keep_or_remove = [&env, is_needed] {
    if (!env.disk.exists(kUpdateDownloadFile).value_or(true)) return false;
    const DiskSpace space = env.disk.space().value_or(DiskSpace{});
    return (is_needed && space.free_bytes >= free_bytes_to_keep_download(space)) ||
           !env.disk.remove(kUpdateDownloadFile);
  };
  if (co_await run_on(env.local, keep_or_remove)) space_watch_.run_by(env.clock.now() + kSpaceWatchEvery);
}

}  // namespace ringlet
