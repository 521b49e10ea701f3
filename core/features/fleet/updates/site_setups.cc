// A setup is small, so it stays in memory, and a site that must wait for its turn asks again within seconds.
#include "core/features/fleet/updates/site_setups.h"

#include <algorithm>
#include <cstddef>
#include <tuple>
#include <utility>
#include <vector>

#include "core/base/numbers.h"
#include "core/catalog/catalog_retry.h"
#include "core/env/run_on.h"
#include "core/features/fleet/updates/signing_keys.h"
#include "core/features/setup/applier.h"

namespace ringlet {
namespace {

constexpr int kSetupTriesPerOffer = 8;  // over about four minutes
constexpr uint32_t kSetupReportsADay = 100, kSetupChunksADay = 200;
constexpr size_t kShownDifferencesMax = 3, kDifferenceBytesMax = 90;
static_assert((kShownDifferencesMax * (kDifferenceBytesMax + 2)) + 20 <= kUpdateDetailBytesMax);

}  // namespace

SiteSetups::SiteSetups(Node& node, const std::string& named_key, std::string offline_key)
    : PeriodicService(node.env().clock, PeriodicTask::kOnDemand, PeriodicTask::FirstRun::after_pause),
      node_(node),
      client_(node.service<fleet::HubClient>()),
      trial_(node.service<SetupTrial>()),
      named_key_(line_of_public_key(named_key)),
      offline_key_(std::move(offline_key)),
      early_reports_{kSetupReportsADay},
      downloaded_chunks_{kSetupChunksADay} {}

bool SiteSetups::has_keys_format() const { return node_.catalog().format() >= kSigningKeysFormat; }

SiteSetupRecord SiteSetups::record() const {
  return with_owners_key(fleet::entry_or_empty<SiteSetupRecord>(*node_.catalog().entries(), kSiteSetupEntry),
                         named_key_);
}

// Another node of the site may have gone on to a later revision or key.
Task<Status> SiteSetups::store(SiteSetupRecord expected, SiteSetupRecord changed) {
  if (!has_keys_format()) changed.keys = {};
  EntryPlan plan = [this, expected = std::move(expected), changed = std::move(changed)](
                       const Schema&, const CatalogEntries&) -> Result<SetEntry> {
    if (record() != expected) return fail(Errc::busy, "another node has applied a setup meanwhile");
    return SetEntry{kSiteSetupEntry, fleet::to_bytes(changed)};
  };
  return change_entry(node_.catalog(), "a setup from the hub", std::move(plan));
}

// A setup is done only once it has passed its trial.
UpdateStatus SiteSetups::status() const {
  UpdateStatus status = status_;
  if (const auto tried = trial_.status();
      tried && (status.id.empty() || (status.id == tried->id && status.state == UpdateState::done)))
    status = *tried;
  status.boards[kSetupBoard] = record().applied;
  return status;
}

UpdateStatus SiteSetups::report() {
  UpdateStatus reported = status();
  has_reported_trial_ = reported.state == UpdateState::installing;
  return reported;
}

SetupDetails SiteSetups::details() const {
  const std::optional<UpdateStatus> tried = trial_.status();
  const UpdateStatus shown_status = status();
  SetupDetails details{.is_on_trial = tried && tried->id == shown_status.id && tried->state == shown_status.state,
                       .key = key_fingerprint(record().keys.current),
                       .has_offline_key = !offline_key_.empty()};
  auto* const applier = node_.find_service<setup::Applier>();
  if (applier == nullptr) return details;
  const std::vector<std::string> all = applier->differences();
  const size_t shown = std::min(all.size(), kShownDifferencesMax);
  for (size_t i = 0; i < shown; ++i)
    details.differences += (i == 0 ? "" : "; ") + fleet::limited_text(all[i], kDifferenceBytesMax);
  if (shown < all.size()) details.differences += "; and " + std::to_string(all.size() - shown) + " more";
  return details;
}

void SiteSetups::take_offer(UpdateOffer offer, TrialOrders orders) {
  trial_.take_orders(orders);
  offered_ = std::move(offer);
  orders_ = std::move(orders);
  tries_ = 0;
  task().wake();
}

Task<void> SiteSetups::run() {
  // The revisions of an earlier release get their key now, so that they do not count for the owner's next one.
  if (const auto stored = fleet::entry_or_empty<SiteSetupRecord>(*node_.catalog().entries(), kSiteSetupEntry);
      stored.begun > 0 && stored.keys.current.empty() && has_keys_format())
    std::ignore = co_await store(record(), record());
  if (offered_.text.empty() || !client_.is_joined() || !client_.is_reporter()) {
    if (!has_ended(status_.state)) status_ = {};
    Bytes().swap(file_);
    co_return;
  }
  const UpdateOffer offer = offered_;
  const std::string id = id_of(offer);
  if (id == status_.id && status_.state == UpdateState::rejected) co_return;
  // After a failed trial, an offer counts only if the hub knew of the failure when it made it.
  if (const SiteTrial tried = trial_.stored();
      tried.id == id && (tried.failure.empty() ? tried.revision == record().applied : has_reported_trial_))
    co_return;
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

// Errc::busy may pass by itself.
Task<Result<UpdateManifest>> SiteSetups::verify(const UpdateOffer& offer) {
  const SiteSetupRecord before = record();
  const std::string site = client_.site();
  const bool may_replace_key = has_keys_format();
  SiteSetupRecord after = before;
  const auto check = [&]() -> Result<UpdateManifest> {
    const Bytes head = head_of(offer);
    if (const auto claimed = read_unverified_update_head(head, UpdateKind::setup); claimed && claimed->endorsement) {
      TRY(after, with_endorsed_key(before, *claimed->endorsement, offline_key_, site));
    }
    if (!may_replace_key && after.keys.current != before.keys.current)
      TRY_STATUS(require_format(fleet::kManagedSitesFormat, kSigningKeysFormat, "replacing the signing key"));
    return read_update_head(head, public_key_pem(after.keys.current).value_or(""), UpdateKind::setup);
  };
  Result<UpdateManifest> manifest = co_await run_on(node_.env().asked, check);
  if (!manifest || after == before || !may_replace_key) co_return manifest;
  if (const Status stored = co_await store(before, after); !stored) co_return fail(Errc::busy, stored.error().detail);
  if (after.keys.current != before.keys.current)
    node_.env().log.info("setup", "the offline key has replaced the signing key " +
                                      key_fingerprint(before.keys.current) + " with " +
                                      key_fingerprint(after.keys.current));
  co_return manifest;
}

Task<Result<InstallStep>> SiteSetups::advance(const UpdateOffer& offer) {
  const Result<UpdateManifest> manifest = co_await verify(offer);
  if (!manifest && manifest.error().code == Errc::busy) co_return fail(manifest.error());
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
  co_await trial_.turn.acquire();
  Result<InstallStep> step = judge();
  if (!has_ended(step->state)) step = co_await apply(*manifest);
  trial_.turn.release();
  co_return step;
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
  SiteSetupRecord begun = before;
  begun.begun = revision;
  CO_TRY_STATUS(co_await store(before, begun));
  setup::HubSetup wanted{file_.substr(kUpdateHeadBytes), client_.site(), revision, before.applied == 0};
  if (const auto order = orders_.find(status_.id); order != orders_.end() && order->second.seconds != uint64_t{0})
    wanted.trial = trial_.prepare({status_.id, revision, order->second.seconds}, before);
  const Result<setup::Outcome> outcome = co_await applier->apply_from_hub(std::move(wanted));
  if (!outcome) {
    if (outcome.error().code != Errc::invalid) co_return fail(outcome.error());
    CO_TRY_STATUS(co_await store(begun, before));  // it has changed nothing
    co_return InstallStep{UpdateState::failed, "revision " + manifest.version + ": " + outcome.error().detail};
  }
  std::vector<UplinkHost> hosts;
  for (const auto& [host, port] : outcome->hub_addresses) hosts.push_back({host, port});
  if (!hosts.empty()) CO_TRY_STATUS(co_await client_.move_to(std::move(hosts)));
  CO_TRY_STATUS(co_await store(begun, {revision, revision, manifest.parts.front().sha256, begun.keys}));
  node_.env().log.info("setup", "applied revision " + manifest.version + " of the hub's setup, with " +
                                    counted(outcome->changes.size(), "change"));
  InstallStep step{UpdateState::done};
  for (const std::string& note : outcome->notes) step.detail += (step.detail.empty() ? "" : "; ") + note;
  if (!step.detail.empty()) node_.env().log.info("setup", step.detail);
  co_return step;
}

}  // namespace ringlet
