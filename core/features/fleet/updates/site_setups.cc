// A setup is small, so it stays in memory, and a site that must wait for its turn asks again within seconds.
#include "core/features/fleet/updates/site_setups.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/numbers.h"
#include "core/catalog/catalog_retry.h"
#include "core/env/run_on.h"
#include "core/features/setup/applier.h"

namespace ringlet {
namespace {

constexpr int kSetupTriesPerOffer = 8;  // over about four minutes
constexpr uint32_t kSetupReportsADay = 100, kSetupChunksADay = 200;

}  // namespace

SiteSetups::SiteSetups(Node& node, std::string trusted_key)
    : PeriodicService(node.env().clock, PeriodicTask::kOnDemand, PeriodicTask::FirstRun::after_pause),
      node_(node),
      client_(node.service<fleet::HubClient>()),
      trusted_key_(std::move(trusted_key)),
      early_reports_{kSetupReportsADay},
      downloaded_chunks_{kSetupChunksADay} {}

SiteSetupRecord SiteSetups::record() const {
  return fleet::entry_or_empty<SiteSetupRecord>(*node_.catalog().entries(), kSiteSetupEntry);
}

// Another node of the site may have gone on to a later revision.
Task<Status> SiteSetups::store(SiteSetupRecord changed) {
  EntryPlan plan = [this, changed = std::move(changed)](const Schema&, const CatalogEntries&) -> Result<SetEntry> {
    if (record().applied > changed.applied) return fail(Errc::busy, "another node has applied a setup meanwhile");
    return SetEntry{kSiteSetupEntry, fleet::to_bytes(changed)};
  };
  return change_entry(node_.catalog(), "a setup from the hub", std::move(plan));
}

UpdateStatus SiteSetups::status() const {
  UpdateStatus status = status_;
  status.boards[kSetupBoard] = record().applied;
  return status;
}

void SiteSetups::take_offer(UpdateOffer offer) {
  offered_ = std::move(offer);
  tries_ = 0;
  task().wake();
}

Task<void> SiteSetups::run() {
  if (offered_.text.empty() || !client_.is_joined() || !client_.is_reporter()) {
    if (!has_ended(status_.state)) status_ = {};
    Bytes().swap(file_);
    co_return;
  }
  const UpdateOffer offer = offered_;
  const std::string id = id_of(offer);
  if (id == status_.id && status_.state == UpdateState::rejected) co_return;
  if (id != status_.id) file_.clear();
  if (id != status_.id || has_ended(status_.state)) status_ = {.id = id};
  const Result<InstallStep> step = co_await advance(offer);
  status_.detail = fleet::limited_text(step ? step->detail : step.error().detail, kUpdateDetailBytesMax);
  if (step) {
    if (offered_ == offer) offered_ = {};
    co_return finish(*step);
  }
  status_.state = UpdateState::waiting;
  if (++tries_ < kSetupTriesPerOffer) task().run_by(node_.env().clock.now() + seconds(int64_t{1} << tries_));
}

void SiteSetups::finish(const InstallStep& step) {
  status_.state = step.state;
  Bytes().swap(file_);
  if (!early_reports_.take(node_.env().clock.now())) return;
  if (step.state != UpdateState::done)
    node_.env().log.warning("setup", "the hub's setup is not applied: " + status_.detail);
  client_.report_soon();
}

Task<Result<InstallStep>> SiteSetups::advance(const UpdateOffer& offer) {
  const auto verify = [&] { return read_update_head(head_of(offer), trusted_key_, UpdateKind::setup); };
  const Result<UpdateManifest> manifest = co_await run_on(node_.env().asked, verify);
  const auto judge = [&] { return judge_setup(manifest, client_.site(), record()); };
  if (has_ended(judge().state)) co_return judge();
  CO_TRY_STATUS(co_await download(manifest->file_bytes()));
  UpdateChecker checker(offer);
  checker.add(file_);
  if (!checker.is_whole())
    co_return InstallStep{UpdateState::rejected, "the setup was altered: it does not match its signed checksum"};
  status_.percent = 100;
  CO_TRY(const Bytes turn,
         co_await client_.call(CallKind::update_chunk, encode_record(UpdateCall{status_.id, {}}, update_call_fields)));
  if (turn != "\1") co_return fail(Errc::busy, "the hub waits for other sites to finish");
  if (has_ended(judge().state)) co_return judge();
  co_return co_await apply(*manifest);
}

Task<Status> SiteSetups::download(uint64_t file_bytes) {
  while (file_.size() < file_bytes) {
    const UpdateCall call{status_.id, static_cast<uint32_t>(file_.size() / kUpdateChunkBytes)};
    if (!downloaded_chunks_.take(node_.env().clock.now()))
      co_return fail(Errc::overloaded, "the site has asked for too many downloads today, and continues tomorrow");
    CO_TRY(const Bytes chunk, co_await client_.call(CallKind::update_chunk, encode_record(call, update_call_fields)));
    if (chunk.size() != std::min<uint64_t>(kUpdateChunkBytes, file_bytes - file_.size()))
      co_return fail(Errc::io, "the download was interrupted: a chunk has the wrong size");
    file_ += chunk;
  }
  co_return Status{};
}

Task<Result<InstallStep>> SiteSetups::apply(const UpdateManifest& manifest) {
  auto* const applier = node_.find_service<setup::Applier>();
  if (applier == nullptr) co_return fail(Errc::busy, "the node cannot apply a setup yet");
  const uint64_t revision = manifest.built_s;
  const SiteSetupRecord before = record();
  CO_TRY_STATUS(co_await store({before.applied, revision, before.sha256}));
  const Result<setup::Outcome> outcome = co_await applier->apply_from_hub(file_.substr(kUpdateHeadBytes), revision);
  if (!outcome) {
    if (outcome.error().code != Errc::invalid) co_return fail(outcome.error());
    CO_TRY_STATUS(co_await store(before));  // it has changed nothing
    co_return InstallStep{UpdateState::failed, "revision " + manifest.version + ": " + outcome.error().detail};
  }
  std::vector<UplinkHost> hosts;
  for (const auto& [host, port] : outcome->hub_addresses) hosts.push_back({host, port});
  if (!hosts.empty()) CO_TRY_STATUS(co_await client_.move_to(std::move(hosts)));
  CO_TRY_STATUS(co_await store({revision, revision, manifest.parts.front().sha256}));
  node_.env().log.info("setup", "applied revision " + manifest.version + " of the hub's setup, with " +
                                    counted(outcome->changes.size(), "change"));
  InstallStep step{UpdateState::done};
  for (const std::string& note : outcome->notes) step.detail += (step.detail.empty() ? "" : "; ") + note;
  co_return step;
}

}  // namespace ringlet
