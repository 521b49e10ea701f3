// A busy hub queues nothing: a site that is turned away asks again.
#include "core/features/fleet/updates/rollouts.h"

#include <algorithm>
#include <charconv>

#include "core/base/utf8.h"
#include "core/catalog/catalog_retry.h"
#include "core/catalog/sites/site_access.h"
#include "core/features/fleet/sites/hub.h"
#include "core/node/node.h"
#include "core/node/own_tables.h"

namespace ringlet {
namespace {

constexpr const char *kRolloutPrefix = "rollout/", *kRolloutFeature = "offering an update";
constexpr size_t kUpdateCallsMax = 32;  // at once
constexpr size_t kSetupRolloutsMax = 16;
constexpr Duration kJudgeRolloutsEvery = seconds(30), kUploadPauseMax = seconds(120);

using Blobs = std::vector<Bytes>;

// The @ stands for the hub's keyspace.
Task<Result<Blobs>> run_in_fleet(Node& node, std::string statement, Blobs values = {}) {
  statement.replace(statement.find('@'), 1, fleet::kFleetKeyspace);
  return run_as_node(node, std::move(statement), std::move(values));
}

Bytes chunk_key(uint64_t number) {
  Bytes key;
  ByteWriter(key).big(static_cast<uint32_t>(number));
  return key;
}

Task<Result<Blobs>> read_chunk(Node& node, const std::string& id, uint64_t number) {
  return run_in_fleet(node, "SELECT data FROM @.update_chunks WHERE id = ? AND chunk = ?", {id, chunk_key(number)});
}

Task<Result<Blobs>> write_chunk(Node& node, const std::string& id, uint64_t number, BytesView data) {
  return run_in_fleet(node, "INSERT INTO @.update_chunks (id, chunk, data) VALUES (?, ?, ?)",
                      {id, chunk_key(number), Bytes(data)});
}

Task<Result<Blobs>> read_progress(Node& node, const std::string& id, const std::string& site) {
  return run_in_fleet(node, "SELECT progress FROM @.update_sites WHERE id = ? AND name = ?", {id, site});
}

Task<Status> write_progress(Node& node, const std::string& id, const RolloutSite& site) {
  return replace_own_row(node, {std::string(fleet::kFleetKeyspace) + ".update_sites", {"id", "name"}, {"progress"}},
                         {id, site.name, encode_record(site, rollout_site_fields)});
}

RolloutSite progress_of(const std::string& name, BytesView cell) {
  RolloutSite site = decode_record<RolloutSite>(cell, rollout_site_fields, "").value_or(RolloutSite{});
  site.name = name;
  return site;
}

Result<ListedRollout> find_rollout(const Catalog& catalog, const std::string& id) {
  for (ListedRollout& rollout : list_rollouts(catalog))
    if (rollout.id == id) return std::move(rollout);
  return fail(Errc::not_found, "the hub offers no update with this ID; `ringlet rollout` lists its updates");
}

Result<ListedRollout> rollout_of_file(BytesView start) {
  const BytesView head = start.substr(0, kUpdateHeadBytes);
  auto update = read_unverified_update_head(head, kind_of_update(head));
  if (!update)
    return invalid(update.error().detail +
                   "; use the file ringlet-BOARD.update, or a setup from `ringlet rollout sign`");
  if (!update->is_setup() && update->board.starts_with(kSetupBoard))
    return invalid("a board's name must not begin with 'setup'; build the update again");
  for (const std::string& name : {update->board, update->version})
    if (name.empty() || name.size() > kUpdateNameBytesMax || printable(name) != name)
      return invalid("the update's manifest has no valid board or version; build it again");
  ListedRollout rollout;
  rollout.offer = offer_of(head);
  if (rollout.offer.signature.empty()) return invalid("the update is not signed, so no site would install it");
  rollout.id = id_of(rollout.offer);
  rollout.update = *std::move(update);
  rollout.entry = rollout.update.board;
  return rollout;
}

// The numbers have one length, so that the catalog sorts them.
std::string next_setup_entry(const std::vector<ListedRollout>& all) {
  const std::string prefix = std::string(kSetupBoard) + "/";
  uint64_t last = 1'000'000'000;
  if (!all.empty() && all.front().entry.starts_with(prefix))
    std::from_chars(all.front().entry.data() + prefix.size(), std::to_address(all.front().entry.end()), last);
  return prefix + std::to_string(last + 1);
}

Result<CatalogCommand> edited_entries(const Schema& schema, const std::vector<ListedRollout>& all,
                                      const ListedRollout& before, const Rollouts::Edit& edit, FormatVersion format) {
  CatalogCommand command{schema.version, {}};
  if (!edit) {
    command.changes.emplace_back(SetEntry{kRolloutPrefix + before.entry, std::nullopt});
    return command;
  }
  ListedRollout after = before;
  const bool is_new_setup = after.entry == kSetupBoard;
  if (is_new_setup) after.entry = next_setup_entry(all);
  edit(after);
  TRY_STATUS(check_rollout(after));
  if (after.trial_s) TRY_STATUS(require_format(format, fleet::kTrialsFormat, "a rollout's trial"));
  for (const std::string& site : after.listed) {
    if (!before.listed.contains(site) && !find_site(schema, site))
      return invalid("this hub has no site '" + printable(site) + "'; `ringlet site list` shows its sites");
    if (!after.update.is_for(site))
      return invalid("the setup is not signed for the site " + site + "; sign it again with that name in --sites");
  }
  size_t setups = 0;
  for (const ListedRollout& other : all) {
    const bool is_superseded = other.entry < after.entry && supersedes(after, other);
    if (is_superseded && is_new_setup && other.stopped.empty() && age_of(other.update) == age_of(after.update) &&
        other.update.parts.front().sha256 != after.update.parts.front().sha256)
      return invalid("the hub offers another file as revision " + other.update.version +
                     ", and sites that have applied it would reject this one; sign it with a higher revision");
    if (is_superseded && age_of(other.update) <= age_of(after.update))
      command.changes.emplace_back(SetEntry{kRolloutPrefix + other.entry, std::nullopt});
    else if (is_superseded && is_new_setup && age_of(other.update).first > age_of(after.update).first)
      return invalid(
          "the hub offers these sites a setup with a newer endorsement of its key; sign this one with that "
          "key and --endorsement, or remove that one first");
    else if (is_superseded && is_new_setup)
      return invalid(
          "this setup is older than revision " + other.update.version +
          ", which the hub offers to the same sites; sign it with a higher revision, or remove that one first");
    else if (other.update.is_setup())
      ++setups;
  }
  if (is_new_setup && setups >= kSetupRolloutsMax)
    return invalid("a hub offers at most 16 setups at once; remove one with `ringlet rollout remove`");
  command.changes.emplace_back(SetEntry{kRolloutPrefix + after.entry, encode_record<Rollout>(after, rollout_fields)});
  return command;
}

size_t enrolled_sites(const Catalog& catalog, const UpdateManifest& update) {
  size_t count = 0;
  if (const auto access = catalog.schema()->access)
    for (const SiteRoleRef& site : access->sites)
      count += site->secret_hash.empty() || !update.is_for(site->name) ? 0 : 1;
  return count;
}

}  // namespace

std::vector<ListedRollout> list_rollouts(const Catalog& catalog) {
  std::vector<ListedRollout> all;
  for (const auto& [entry, value] : entries_under(*catalog.entries(), kRolloutPrefix)) {
    const auto rollout = decode_record<Rollout>(value, rollout_fields, "");
    if (!rollout) continue;
    if (const auto update = read_unverified_update_head(head_of(rollout->offer), kind_of_update(rollout->offer.text)))
      all.insert(update->is_setup() ? all.begin() : all.end(),
                 {*rollout, id_of(rollout->offer), *update, std::string(entry)});
  }
  return all;
}

std::vector<std::string> stopped_rollouts(const Catalog& catalog) {
  std::vector<std::string> stopped;
  for (const ListedRollout& rollout : list_rollouts(catalog))
    if (!rollout.stopped.empty())
      stopped.push_back((rollout.update.is_setup()
                             ? "Setup revision " + rollout.update.version
                             : "Version " + rollout.update.version + " for " + rollout.update.board) +
                        ": " + without_site(rollout.stopped));
  return stopped;
}

Rollouts::Rollouts(Node& node)
    : PeriodicService(node.env().clock, kJudgeRolloutsEvery, PeriodicTask::FirstRun::after_pause), node_(node) {
  node.calls().handle(CallKind::update_chunk, [this](const Call& call) { return answer(call); });
}

Task<Result<std::string>> Rollouts::store(std::string id, uint64_t at, BytesView piece) {
  CO_TRY_STATUS(require_format(node_.catalog().format(), kHubUpdatesFormat, kRolloutFeature));
  if (at % kUpdateChunkBytes != 0 || at > kUpdateBytesMax || piece.size() > kUpdateBytesMax - at)
    co_return invalid("each part of an update must begin at a multiple of 64 KiB, and end within 128 MiB");
  if (at == 0) {
    CO_TRY(const ListedRollout rollout, rollout_of_file(piece));
    if (rollout.update.is_setup())
      CO_TRY_STATUS(require_format(node_.catalog().format(), fleet::kManagedSitesFormat, "offering a setup"));
    id = rollout.id;
    note_upload(id);
    CO_TRY_STATUS(co_await ensure_own_keyspace(node_, fleet::kFleetKeyspace));
    for (const char* statement :
         {"CREATE TABLE IF NOT EXISTS @.update_chunks (id text, chunk int, data blob, PRIMARY KEY (id, chunk))",
          "CREATE TABLE IF NOT EXISTS @.update_sites (id text, name text, progress blob, PRIMARY KEY (id, name))"})
      CO_TRY_STATUS(co_await run_in_fleet(node_, statement));
    CO_TRY(const Blobs stored, co_await run_in_fleet(node_, "SELECT DISTINCT id FROM @.update_chunks LIMIT 100"));
    for (const Bytes& other : stored)
      if (!find_rollout(node_.catalog(), other) && other != id && !uploads_.contains(other))
        CO_TRY_STATUS(co_await erase(other));
  }
  if (id.size() != 16) co_return invalid("'id' must be the ID that the hub returned for the first part");
  if (find_rollout(node_.catalog(), id)) co_return id;  // a damaged copy must not replace the checked one
  note_upload(id);
  for (size_t i = 0; i < piece.size(); i += kUpdateChunkBytes)
    CO_TRY_STATUS(co_await write_chunk(node_, id, (at + i) / kUpdateChunkBytes, piece.substr(i, kUpdateChunkBytes)));
  co_return id;
}

void Rollouts::note_upload(const std::string& id) {
  const Instant now = node_.env().clock.now();
  std::erase_if(uploads_, [&](const auto& one) {
    return now - one.second > kUploadPauseMax || find_rollout(node_.catalog(), one.first);
  });
  if (uploads_.contains(id) || uploads_.size() < kSetupRolloutsMax) uploads_[id] = now;
}

Task<Status> Rollouts::erase(std::string id) {
  seen_.erase(id);
  for (const char* statement : {"DELETE FROM @.update_sites WHERE id = ?", "DELETE FROM @.update_chunks WHERE id = ?"})
    CO_TRY_STATUS(co_await run_in_fleet(node_, statement, Blobs(1, id)));
  co_return Status{};
}

Task<Status> Rollouts::offer(std::string id, Edit edit) {
  Catalog& catalog = node_.catalog();
  CO_TRY_STATUS(require_format(catalog.format(), kHubUpdatesFormat, kRolloutFeature));
  if (find_rollout(catalog, id)) co_return co_await change(id, std::move(edit));
  Result<Blobs> chunk = co_await read_chunk(node_, id, 0);
  if (!chunk && chunk.error().code != Errc::invalid) co_return fail(chunk.error());
  if (!chunk || chunk->empty()) co_return fail(Errc::not_found, "the hub has no update with this ID; upload it first");
  CO_TRY(const ListedRollout rollout, rollout_of_file(chunk->front()));
  UpdateChecker checker(rollout.offer);
  for (uint64_t next = 1; chunk && !chunk->empty(); ++next) {
    checker.add(chunk->front());
    if (chunk->front().size() < kUpdateChunkBytes) break;
    chunk = co_await read_chunk(node_, id, next);
  }
  if (!chunk) co_return fail(chunk.error());
  if (!checker.is_whole()) co_return invalid("the update is truncated or corrupt (checksum mismatch); copy it again");
  co_return co_await propose(rollout, id, std::move(edit));
}

Task<Status> Rollouts::propose(std::optional<ListedRollout> added, std::string id, Edit edit) {
  Catalog& catalog = node_.catalog();
  const std::vector<ListedRollout> before = list_rollouts(catalog);
  CommandPlan plan = [&](const Schema& schema) -> Result<CatalogCommand> {
    const Result<ListedRollout> known = find_rollout(catalog, id);
    if (!known && !added) return fail(known.error());
    return edited_entries(schema, list_rollouts(catalog), known ? *known : *added, edit, catalog.format());
  };
  CO_TRY_STATUS(co_await propose_with_retry(catalog, std::move(plan)));
  for (const ListedRollout& earlier : before)
    if (!find_rollout(catalog, earlier.id)) std::ignore = co_await erase(earlier.id);  // or the next upload does it
  co_return Status{};
}

Task<Status> Rollouts::change(std::string id, Edit edit) {
  return propose(std::nullopt, std::move(id), std::move(edit));
}

// If the sites call for a stop, this also stores it.
Task<Result<std::vector<RolloutSite>>> Rollouts::sites(const ListedRollout& rollout) {
  CO_TRY(const Blobs cells,
         co_await run_in_fleet(node_, "SELECT name, progress FROM @.update_sites WHERE id = ? LIMIT 10000",
                               Blobs(1, rollout.id)));
  const Instant now = node_.env().clock.now();
  Seen before = std::exchange(seen_[rollout.id], {cells.size() / 2, {}});
  std::vector<RolloutSite> sites;
  for (size_t i = 0; i + 1 < cells.size(); i += 2) {
    RolloutSite& site = sites.emplace_back(progress_of(cells[i], cells[i + 1]));
    if (site.round == 0 || site.state != UpdateState::installing) continue;
    auto& since = seen_[rollout.id].installing[site.name] = before.installing[site.name];
    const std::pair mark(site.round, site.trial.reports);
    if (since.first != mark) since = {mark, now};
    const uint64_t silence_s = site.is_on_trial() ? site.trial.silence_s : rollout.silent_s;
    site.is_silent = now - since.second > seconds(static_cast<int64_t>(silence_s));
  }
  for (RolloutSite& site : sites) {
    if (!site.is_silent || !site.is_on_trial()) continue;
    site.round = rollout.round;
    site = after_silence(std::move(site));
    CO_TRY_STATUS(co_await write_progress(node_, rollout.id, site));
  }
  Edit stop = [&sites](Rollout& newest) { newest.stopped = reason_to_stop(newest, sites); };
  if (reason_to_stop(rollout, sites) != rollout.stopped) CO_TRY_STATUS(co_await change(rollout.id, std::move(stop)));
  co_return sites;
}

Task<void> Rollouts::run() {
  std::erase_if(seen_, [this](const auto& seen) { return !find_rollout(node_.catalog(), seen.first); });
  std::erase_if(reporters_, [this](const auto& one) { return !find_site(*node_.catalog().schema(), one.first); });
  for (const ListedRollout& rollout : list_rollouts(node_.catalog()))
    if (rollout.stopped.empty() && !task().is_stopping()) std::ignore = co_await sites(rollout);
}

bool Rollouts::has_trials() const { return node_.catalog().format() >= fleet::kTrialsFormat; }

void Rollouts::note_report(const std::string& site, const fleet::SiteReport& report) {
  const Instant now = node_.env().clock.now();
  Reporter& reporter = reporters_[site];
  reporter.failed_id.clear();
  reporter.readings.note(static_cast<uint64_t>(report.newest.raw), now);
  const int64_t clock_s = std::clamp<int64_t>(report.clock.raw, 0, UINT32_MAX);
  const int64_t lag_s = report.backlog_rows > 0 ? 0 : clock_s - to_seconds(report.newest).raw;
  reporter.condition = {report.version,
                        report.findings,
                        report.next_seconds,
                        static_cast<uint64_t>(std::max<int64_t>(lag_s, 0)),
                        reporter.readings.usual_pause_s(now),
                        report.setup_details ? std::optional(report.setup_details->is_on_trial) : std::nullopt};
}

TrialOrders Rollouts::trial_orders(const std::string& site, const UpdateStatus& setup, const UpdateOffer& offer) const {
  TrialOrders orders;
  const auto reporter = reporters_.find(site);
  for (const ListedRollout& rollout : list_rollouts(node_.catalog()))
    if (rollout.offer == offer || (rollout.id == setup.id && setup.state == UpdateState::installing))
      orders[rollout.id] = {rollout.trial_s, reporter != reporters_.end() && reporter->second.failed_id == rollout.id};
  return orders;
}

RolloutSite Rollouts::with_report(RolloutSite site, const ListedRollout& rollout, const UpdateStatus& status) {
  const auto reporter = reporters_.find(site.name);
  if (reporter == reporters_.end() || !has_trials())
    return status.id == rollout.id ? after_report(std::move(site), status) : site;
  const auto now_s = static_cast<uint64_t>(std::max<int64_t>(to_seconds(node_.env().clock.wall()).raw, 0));
  site = after_report_with_trial(std::move(site), rollout, status, reporter->second.condition, now_s);
  if (site.trial.phase == HubTrial::Phase::failed && site.round == rollout.round && status.id == rollout.id)
    reporter->second.failed_id = rollout.id;
  return site;
}

// A site with several boards gets their updates one after the other.
Task<UpdateOffer> Rollouts::take_status(std::string site, UpdateStatus status) {
  std::optional<UpdateOffer> first;
  bool is_first = true;
  for (const ListedRollout& rollout : list_rollouts(node_.catalog())) {
    const bool is_setup = rollout.update.is_setup();
    if (!status.boards.contains(rollout.update.board) || !rollout.update.is_for(site)) continue;
    if (is_setup && first && status.id != rollout.id && !seen_[rollout.id].installing.contains(site)) continue;
    const Reach reach =
        (co_await follow(rollout, site, status, std::exchange(is_first, false))).value_or(Reach::settled);
    if (!first && reach != Reach::none) first = reach == Reach::due ? rollout.offer : UpdateOffer{};
  }
  co_return first.value_or(UpdateOffer{});
}

// Stores the site's progress. A site also gets the last setup if its revision is not newer, so that the rejection shows.
Task<Result<Rollouts::Reach>> Rollouts::follow(const ListedRollout& rollout, const std::string& site,
                                               const UpdateStatus& status, bool is_first) {
  const bool is_setup = rollout.update.is_setup();
  const bool is_older = status.boards.at(rollout.update.board) < rollout.update.built_s;
  const bool is_listed = rollout.listed.contains(site);
  const bool is_open = rollout.stopped.empty() && (is_listed || rollout.share > 0);
  CO_TRY(const Blobs row, co_await read_progress(node_, rollout.id, site));
  if (row.empty() && !(is_open && (is_older || (is_setup && is_first)))) co_return Reach::none;
  // Such a site would fail, and stop the rollout for the others.
  if (const auto known = reporters_.find(site); known != reporters_.end()) {
    if (const std::string why = why_too_old(rollout.update, known->second.condition.version); !why.empty()) {
      const RolloutSite rejecting{UpdateState::rejected, 0, why, 0, site};
      if (row.empty() ? is_listed || rollout.share == 100 : progress_of(site, row.front()) != rejecting)
        CO_TRY_STATUS(co_await write_progress(node_, rollout.id, rejecting));
      co_return Reach::none;
    }
  }
  if (row.empty() && !is_listed && rollout.share < 100) {
    if (!has_place(rollout, seen_[rollout.id].sites, enrolled_sites(node_.catalog(), rollout.update)))
      co_return Reach::none;
    CO_TRY(const bool is_admitted, co_await admit(rollout, with_report(progress_of(site, ""), rollout, status)));
    co_return is_admitted ? Reach::due : Reach::none;
  }
  const RolloutSite before = progress_of(site, row.empty() ? "" : row.front());
  const RolloutSite after = with_report(before, rollout, status);
  if (row.empty() || after != before) CO_TRY_STATUS(co_await write_progress(node_, rollout.id, after));
  if (after.has_failed() && !before.has_failed()) task().wake();
  // A site that has restarted may now accept the key that it had rejected.
  const bool may_reconsider = is_setup && after.state == UpdateState::rejected && status.id.empty();
  if (!is_open || (!is_older && has_ended(after.state) && !may_reconsider))
    co_return is_setup&& is_open ? Reach::settled : Reach::none;
  const bool is_retried = is_setup && status.state == UpdateState::failed && after.round != rollout.round;
  co_return status.id == rollout.id&& has_ended(status.state) && !is_retried ? Reach::settled : Reach::due;
}

// Stores the site's row if there is a place for it in the share or, for one that begins to install, in the wave.
Task<Result<bool>> Rollouts::admit(const ListedRollout& rollout, RolloutSite site) {
  if (std::exchange(is_admitting_, true)) co_return false;
  const auto all = co_await sites(rollout);
  bool admits =
      all && (site.round > 0 ? may_begin(rollout, *all)
                             : has_place(rollout, all->size(), enrolled_sites(node_.catalog(), rollout.update)));
  if (admits) admits = (co_await write_progress(node_, rollout.id, site)).has_value();
  is_admitting_ = false;
  if (!all) co_return fail(all.error());
  co_return admits;
}

Task<Result<Bytes>> Rollouts::answer(const Call& call) {
  const auto login = call.client.identity.site;
  if (!login) co_return fail(Errc::unauthorized, "only a site may download an update");
  CO_TRY_STATUS(authorize_site(*node_.catalog().schema(), *login, {SiteRequest::Action::call}));
  auto request = decode_record<UpdateCall>(call.payload, update_call_fields, "the request for an update");
  if (!request) co_return invalid(request.error().detail);
  if (serving_ == kUpdateCallsMax) co_return fail(Errc::overloaded, "the hub is busy with other downloads");
  ++serving_;
  Result<Bytes> response = co_await serve(login->name, *std::move(request));
  --serving_;
  co_return response;
}

Task<Result<Bytes>> Rollouts::serve(std::string site, UpdateCall call) {
  const auto rollout = find_rollout(node_.catalog(), call.id);
  if (!rollout || !rollout->stopped.empty()) co_return invalid("the hub has stopped offering this update");
  CO_TRY(const Blobs row, co_await read_progress(node_, call.id, site));
  if (row.empty() || (rollout->share == 0 && !rollout->listed.contains(site)))
    co_return invalid("the hub does not offer this update to this site");
  if (call.chunk) {
    CO_TRY(Blobs chunk, co_await read_chunk(node_, call.id, *call.chunk));
    if (chunk.empty())
      co_return invalid("the hub lacks this part of the update; remove the rollout, and offer it again");
    co_return std::move(chunk.front());
  }
  const RolloutSite progress = progress_of(site, row.front());
  if (progress.round == rollout->round && progress.state == UpdateState::installing) co_return Bytes("\1");
  RolloutSite beginning{UpdateState::installing, 100, "", rollout->round, site};
  if (progress.trial.phase != HubTrial::Phase::failed) beginning.trial = progress.trial;
  CO_TRY(const bool begins, co_await admit(*rollout, std::move(beginning)));
  co_return Bytes(1, begins ? '\1' : '\0');
}

}  // namespace ringlet
