// An exchange keeps a stack of the parts that are still to be posted.
#include "core/features/uplink/url/url_target.h"

#include <algorithm>
#include <utility>

#include "core/base/checksum.h"
#include "core/base/must.h"
#include "core/data/original_names.h"
#include "core/features/uplink/url/feed_encoder.h"
#include "core/storage/shard/shard.h"

namespace ringlet {
namespace {

constexpr size_t kUrlBodyBytesMax = size_t{1} << 20;
constexpr size_t kUnansweredRowsMax = 16384;
constexpr Duration kEmptyPostWithin = seconds(20);
constexpr Duration kUrlTurn = seconds(5);         // then the other tables get theirs
constexpr Duration kReadAgainAfter = seconds(2);  // before a peer takes over from a node that does not respond
constexpr size_t kTextColumnsNamedMax = 5;
constexpr const char* kAwaitsQuorum =
    "too few replicas respond to rule out a newer value, which the target would lose. They are sent when a quorum is "
    "back";
constexpr Duration kNameLearnedWithin = seconds(5), kNameCheckedEvery = millis(50);

uint64_t row_key_hash(const TargetRow& row) {
  return hash64(row.position, hash64(row.source_key, hash64(row.table->name)));
}

uint64_t partition_key_hash(const TargetRow& row) { return hash64(row.source_key, hash64(row.source->id.bytes())); }

bool is_point(const TargetRow& row) { return row.kind == RowChange::Kind::row && !row.cells.empty(); }

bool are_of_one_table(const TargetRow& a, const TargetRow& b) {
  return a.source == b.source || (a.source->name == b.source->name && a.source->keyspace == b.source->keyspace);
}

// They are answered last, so that a static row is still at hand if its rows must be sent again.
void answer_what_is_no_point(std::vector<RowBatch>& batches) {
  std::set<uint64_t> unfinished;
  for (const RowBatch& batch : batches)
    if (!batch.answer && is_point(*batch.rows.front())) unfinished.insert(partition_key_hash(*batch.rows.front()));
  for (RowBatch& batch : batches) {
    const TargetRow& row = *batch.rows.front();
    if (is_point(row) || unfinished.contains(partition_key_hash(row))) continue;
    batch.answer = Status{};
    batch.is_omitted = true;
  }
}

// Empty unless the table has one, and keeps its name at the target. The table may have learned it after the row was queued.
std::string original_measurement(const Schema& schema, const TargetRow& row) {
  if (row.table->name != row.source->name) return {};
  const TableRef current = schema.table(row.source->id);
  return original_names(current ? *current : *row.source).measurement;
}

PointEncoder make_point_encoder(const Schema& schema, const TargetRow& row) {
  const std::string original = original_measurement(schema, row);
  return {row, original.empty() ? row.table->name : original};
}

// As ingest names the table of a measurement whose own name CQL cannot hold.
bool ends_with_name_hash(std::string_view name) {
  const size_t last = name.find_last_not_of("0123456789abcdef");
  return last != std::string_view::npos && name[last] == '_' && name.size() - last == 9;
}

}  // namespace

// The text of one row.
struct UrlTarget::Entry {
  PointLine line;
  const CurrentRow* row = nullptr;
  BytesView statics = {};
  bool separates_siblings = false;
};

struct UrlTarget::Exchange {
  std::vector<RowBatch>& batches;
  Seconds now;
  Duration request_within;
  Instant began;
  std::vector<CurrentPartition> partitions = {};
  std::vector<Entry> entries = {};
  std::vector<Entries> parts = {};  // the last one is next
  size_t text_bytes = 0;
  bool has_answers = false, has_tested_target = false;

  bool has_several_tables() const {
    return !are_of_one_table(*batches.front().rows.front(), *batches.back().rows.front());
  }

  // False if it does not fit into the body. A second request for the few lines beyond would halve the rate, but a very
  // large row must not wait for an empty body.
  bool add(Entry entry) {
    const size_t before = std::exchange(text_bytes, text_bytes + entry.line.text.size());
    if (text_bytes > kUrlBodyBytesMax && before > kUrlBodyBytesMax / 2) return false;
    entries.push_back(std::move(entry));
    return true;
  }

  void answer(const Entry& entry, const Status& status, Blame blame) {
    for (const size_t i : entry.row->batches) {
      batches[i].answer = status;
      batches[i].blame = blame;
      batches[i].is_omitted =
          entry.line.text.empty() || (!batches[i].rows.front()->times.has_values && batches[i].has_unsent_deletion);
    }
    has_answers = true;
  }

  void split(Entries part, size_t at) {
    parts.push_back(part.subspan(at));
    parts.push_back(part.first(at));
  }

  // At the first change of table from the middle on, or else at the last one before it. False if there is none.
  bool split_between_tables(Entries part) {
    size_t at = 0;
    for (size_t i = 1; i < part.size() && at < part.size() / 2; ++i)
      if (!are_of_one_table(*part[i - 1].row->queued, *part[i].row->queued)) at = i;
    if (at > 0) split(part, at);
    return at > 0;
  }

  void encode_feed() {
    std::vector<CurrentRow>& rows = partitions.emplace_back().rows;
    rows.reserve(batches.size());
    for (size_t i = 0; i < batches.size(); ++i) {
      rows.push_back({batches[i].rows.front(), {}, {i}});
      Result<std::string> text = encode_feed_lines(*rows.back().queued, now);
      if (!add({text ? PointLine{*std::move(text)} : PointLine{.fault = "its key cannot be read"}, &rows.back()}))
        break;
    }
  }
};

UrlTarget::UrlTarget(UplinkSettings settings, std::unique_ptr<UrlPoster> poster, Node& node, ShardId shard)
    : settings_(std::move(settings)),
      poster_(std::move(poster)),
      clock_(node.env().clock),
      shards_(node.shards()),
      shard_(shard),
      current_(node, shard),
      body_bytes_max_(kUrlBodyBytesMax) {
  MUST(settings_.format != UplinkFormat::cql);
}

void UrlTarget::stop() {
  is_stopped_ = true;
  poster_->stop();
}

// --- the connection ---------------------------------------------------------------------------------------------------

Task<Result<UrlVerdict>> UrlTarget::post(std::string body, Duration within) {
  retry_after_.reset();
  const Result<UrlResponse> response = co_await poster_->post(std::move(body), clock_.now() + within);
  is_connected_ = response.has_value();
  if (!response) co_return fail(Errc::unavailable, response.error().detail);
  const UrlVerdict verdict = judge_response(*response, settings_);
  if (verdict.server != UrlServer::unknown) server_ = verdict.server;
  if (verdict.kind == UrlVerdict::Kind::accepted) {
    if (!has_refused_rows_) last_refusal_.clear();
  } else if (!verdict.objects_to_empty_body) {
    last_refusal_ = refusal_excerpt(*response, settings_);
    has_refused_rows_ = verdict.error.code == Errc::invalid;
  }
  co_return verdict;
}

Status UrlTarget::back_off(const Error& error, Duration least) {
  is_connected_ = false;
  retry_after_ = least;
  return fail(error);
}

// A receiver that objects only to an empty body still gets its rows.
Task<Status> UrlTarget::connect() {
  if (is_connected_) co_return Status{};
  const Result<UrlVerdict> verdict = co_await post({}, kEmptyPostWithin);
  if (!verdict) co_return back_off(verdict.error(), {});
  objection_.reset();
  if (verdict->kind == UrlVerdict::Kind::accepted || verdict->objects_to_empty_body) co_return Status{};
  if (const Errc code = verdict->error.code;
      code == Errc::unavailable || code == Errc::bad_credentials || code == Errc::protocol)
    co_return back_off(verdict->error, verdict->retry_after);
  objection_ = verdict->error;
  co_return Status{};
}

Task<Status> UrlTarget::check(TableRef /*table*/) {
  if (!objection_) co_return Status{};
  is_connected_ = false;  // so that the next check asks again
  co_return fail(Errc::config, "to a test without rows, " + objection_->detail);
}

// Such a target has no tables to create.
Task<Status> UrlTarget::create(TableRef table) { return check(std::move(table)); }

std::vector<std::string> UrlTarget::notes(const Table* table) const {
  std::vector<std::string> notes;
  if (!sends_points()) return notes;
  if (!has_known_write_path(settings_.url) && !settings_.accepts_any_2xx)
    notes.emplace_back(
        "the URL's path is not a known one for line protocol, such as /write: check at the target that rows arrive");
  if (server_ == UrlServer::questdb)
    notes.emplace_back(
        "the target is QuestDB, which keeps a row twice if it is overwritten, or sent again after an outage: enable "
        "deduplication there with ALTER TABLE ... DEDUP ENABLE UPSERT KEYS(timestamp, TAG, ...)");
  const std::vector<std::string> text = table != nullptr ? text_columns(*table) : std::vector<std::string>{};
  if (text.empty()) return notes;
  std::string columns;
  for (size_t i = 0; i < text.size() && i <= kTextColumnsNamedMax; ++i)
    columns += (i == 0 ? "" : ", ") + (i < kTextColumnsNamedMax ? text[i] : std::string("..."));
  const std::string what = "the text of " + table->keyspace + "." + table->name + " (" + columns + ")";
  if (settings_.omits_text)
    notes.push_back(what + " is left out, unless it is a number");
  else if (server_ == UrlServer::victoria_metrics)
    notes.push_back("VictoriaMetrics stores " + what + " as 0; `ringlet uplink set " + settings_.name +
                    " --omit-text` leaves it out");
  return notes;
}

std::string UrlTarget::distortion() const {
  if (server_ != UrlServer::victoria_metrics || table_with_text_.empty()) return {};
  return "VictoriaMetrics has stored text of " + table_with_text_ + " as 0";
}

// --- line protocol ----------------------------------------------------------------------------------------------------

// A table learns its measurement's name just after its first write.
Task<void> UrlTarget::await_measurement_name(const TargetRow& row) {
  const SchemaRef& schema = shards_[shard_].schema;
  if (!ends_with_name_hash(row.table->name) || unnamed_tables_.contains(row.source->id)) co_return;
  for (const Instant end = clock_.now() + kNameLearnedWithin; clock_.now() < end && !is_stopped_;) {
    if (!original_measurement(*schema, row).empty()) co_return;
    co_await Executor::current()->sleep_until(clock_.now() + kNameCheckedEvery);
  }
  std::erase_if(unnamed_tables_, [&schema](const TableId& id) { return !schema->table(id); });
  unnamed_tables_.insert(row.source->id);
}

PointEncoder& UrlTarget::encoder_for(const TargetRow& row) {
  if (!encoder_ || !encoder_->fits(row)) encoder_ = make_point_encoder(*shards_[shard_].schema, row);
  return *encoder_;
}

bool UrlTarget::encode_point(Entry& entry, Seconds now) {
  const TargetRow& queued = *entry.row->queued;
  // QuestDB does not say how many lines have a type conflict, so finding them would take a request for each.
  const bool is_questdb = server_ == UrlServer::questdb;
  const PointStyle style{has_unsigned_ && !is_questdb, entry.separates_siblings || is_questdb, entry.row->shares_time,
                         settings_.omits_text, !is_questdb};
  PointLine line = encoder_for(queued).encode(queued, entry.row->cells, entry.statics, now, style);
  if (entry.row->may_be_stale) line = {};
  const bool has_changed = line.text != entry.line.text;
  entry.line = std::move(line);
  return has_changed;
}

Task<Status> UrlTarget::encode_points(Exchange& exchange) {
  std::vector<RowBatch>& batches = exchange.batches;
  for (size_t i = 0; i < batches.size(); ++i)
    if (i + 1 == batches.size() || !are_of_one_table(*batches[i].rows.front(), *batches[i + 1].rows.front()))
      co_await await_measurement_name(*batches[i].rows.front());
  encoder_.reset();
  for (RowBatch& batch : batches)
    batch.has_unsent_deletion = encoder_for(*batch.rows.front()).deletes(*batch.rows.front());
  exchange.partitions = group_by_partition(batches);
  std::erase_if(exchange.partitions, [](const CurrentPartition& one) { return one.rows.empty(); });
  for (CurrentPartition& partition : exchange.partitions)
    if (const auto last = last_statics_.find(partition.queued->source->id);
        last != last_statics_.end() && last->second.source_key == partition.queued->source_key)
      merge_into(partition.statics, last->second.cells);

  size_t room = kUrlBodyBytesMax;
  const Instant read_until = clock_.now() + kUrlTurn;
  for (std::span unread(exchange.partitions); !unread.empty() && room > 0 && clock_.now() <= read_until;) {
    co_await Executor::current()->yield_if_due();
    if (is_stopped_) co_return fail(Errc::cancelled, "the uplink is stopping");
    const Result<size_t> read = co_await current_.read(unread, room);
    if (!read) co_return back_off({Errc::unavailable, "the table cannot be read here: " + read.error().detail}, {});
    for (const CurrentPartition& partition : unread.first(*read))
      for (const CurrentRow& row : partition.rows) {
        Entry entry{{}, &row, partition.statics};
        encode_point(entry, exchange.now);
        if (!exchange.add(std::move(entry))) co_return Status{};
      }
    unread = unread.subspan(*read);
  }
  co_return Status{};
}

void UrlTarget::remember_statics(const std::vector<RowBatch>& batches) {
  size_t bytes = 0;
  for (const auto& [table, row] : last_statics_) bytes += sizeof(row) + row.bytes;
  if (bytes > kUrlBodyBytesMax) last_statics_.clear();
  std::map<TableId, const TargetRow*> last;
  for (const RowBatch& batch : batches)
    if (const TargetRow* row = batch.rows.front(); row->kind == RowChange::Kind::static_row)
      last[row->source->id] = row;
  for (const auto& [table, row] : last) last_statics_.insert_or_assign(table, *row);
}

void UrlTarget::note_unanswered(Entries sent) {
  if (!sends_points()) return;
  for (const Entry& entry : sent) {
    if (unanswered_.size() >= kUnansweredRowsMax) return;
    const Unanswered now{hash64(entry.line.text), clock_.now() + kLateRequestWindow};
    Unanswered& known = unanswered_.try_emplace(row_key_hash(*entry.row->queued), now).first->second;
    known = {known.text_hash == now.text_hash ? now.text_hash : 0, now.until};
  }
}

// --- an exchange ------------------------------------------------------------------------------------------------------

Task<Status> UrlTarget::write(std::vector<RowBatch>& batches, Seconds now, Instant deadline) {
  MUST(!batches.empty() && std::ranges::all_of(batches, [](const RowBatch& one) { return one.rows.size() == 1; }));
  const Instant began = clock_.now();
  std::erase_if(unanswered_, [began](const auto& one) { return one.second.until <= began; });
  Exchange exchange{batches, now, deadline - began, began};
  exchange.entries.reserve(batches.size());
  if (sends_points())
    CO_TRY_STATUS(co_await encode_points(exchange));
  else
    exchange.encode_feed();

  // The first batch may be the scheduler's evidence, which must get its answer before the turn ends.
  const auto first =
      std::ranges::find(exchange.entries, size_t{0}, [](const Entry& one) { return one.row->batches.front(); });
  if (first != exchange.entries.end() && !exchange.has_several_tables() &&
      batches.front().rows.front()->origin == RowOrigin::resent)
    std::rotate(exchange.entries.begin(), first, first + 1);
  CO_TRY_STATUS(co_await send_all(exchange));
  if (!sends_points()) co_return Status{};
  if (clock_.now() > began + kReadAgainAfter &&
      std::ranges::any_of(exchange.partitions, &CurrentPartition::is_replicated))
    CO_TRY_STATUS(co_await send_changed(exchange));
  answer_what_is_no_point(batches);
  remember_statics(batches);
  co_return Status{};
}

Task<Status> UrlTarget::send_all(Exchange& exchange) {
  if (!exchange.entries.empty()) exchange.parts.emplace_back(exchange.entries);
  while (!exchange.parts.empty() && !(exchange.has_answers && clock_.now() > exchange.began + kUrlTurn))
    CO_TRY_STATUS(co_await send_next(exchange));
  co_return Status{};
}

// This node may have been paused between reading a row and posting it, while another sent a correction. So it reads the accepted rows again,
// and posts those that have changed.
Task<Status> UrlTarget::send_changed(Exchange& first) {
  std::vector<RowBatch>& batches = first.batches;
  std::map<size_t, std::pair<uint64_t, bool>> accepted;  // by batch: a hash of the text, and Entry::separates_siblings
  for (const Entry& entry : first.entries)
    if (const size_t i = entry.row->batches.front();
        batches[i].answer && *batches[i].answer && !entry.line.text.empty())
      accepted[i] = {hash64(entry.line.text), entry.separates_siblings};
  if (accepted.empty()) co_return Status{};
  first.parts.clear();
  first.entries.clear();
  first.partitions.clear();

  Exchange second{batches, first.now, first.request_within, clock_.now()};
  CO_TRY_STATUS(co_await encode_points(second));
  for (Entry& entry : std::exchange(second.entries, {})) {
    const auto sent = accepted.find(entry.row->batches.front());
    if (sent == accepted.end()) continue;
    entry.separates_siblings = sent->second.second;
    if (entry.separates_siblings) encode_point(entry, second.now);
    if (!entry.row->may_be_stale && (entry.line.text.empty() || hash64(entry.line.text) == sent->second.first))
      continue;
    for (const size_t i : entry.row->batches) batches[i].answer.reset();
    second.entries.push_back(std::move(entry));
  }
  co_return co_await send_all(second);
}

Task<Status> UrlTarget::send_next(Exchange& exchange) {
  using Kind = UrlVerdict::Kind;
  const Entries part = exchange.parts.back();
  exchange.parts.pop_back();
  std::string body;
  size_t taken = 0, lines = 0;
  for (; taken < part.size(); ++taken) {
    const std::string& text = part[taken].line.text;
    if (!body.empty() && body.size() + text.size() > body_bytes_max_) break;
    body += text;
    if (text.empty())
      accept(exchange, part[taken]);
    else if (lines++ != taken)
      std::swap(part[lines - 1], part[taken]);
  }
  if (taken < part.size()) exchange.parts.push_back(part.subspan(taken));
  const Entries sent = part.first(lines);
  if (sent.empty()) co_return Status{};

  const size_t bytes = body.size();
  const Instant deadline = clock_.now() + exchange.request_within;
  const UrlServer known_server = server_;
  const Result<UrlVerdict> verdict = co_await post(std::move(body), exchange.request_within);
  if (!verdict || verdict->may_apply_later) note_unanswered(sent);
  if (!verdict) {
    // An application may drop the connection over one row. The scheduler looks for rows that make it hang or exit.
    if (clock_.now() >= deadline) co_return fail(verdict.error());
    const Result<UrlVerdict> test = co_await post({}, kEmptyPostWithin);
    is_connected_ = test && test->kind == Kind::accepted;
    if (!is_connected_) co_return fail(verdict.error());
    follow_rejection(exchange, sent, {.kind = Kind::failed, .error = verdict.error()});
    co_return Status{};
  }
  if (verdict->kind == Kind::accepted) {
    body_bytes_max_ = std::min(kUrlBodyBytesMax, body_bytes_max_ + body_bytes_max_ / 32 + 1);
    for (const Entry& entry : sent) accept(exchange, entry);
    co_return Status{};
  }
  if (verdict->kind == Kind::wait) co_return back_off(verdict->error, verdict->retry_after);
  if (verdict->kind == Kind::failed && !std::exchange(exchange.has_tested_target, true)) {
    is_connected_ = false;
    CO_TRY_STATUS(co_await connect());
    if (objection_ && objection_->code == verdict->error.code) co_return back_off(verdict->error, verdict->retry_after);
  }
  if (verdict->kind == Kind::too_large && sent.size() > 1) body_bytes_max_ = std::min(body_bytes_max_, bytes / 2);
  const bool is_new_dialect = (verdict->has_invalid_number && std::exchange(has_unsigned_, false)) ||
                              (sends_points() && server_ == UrlServer::questdb && known_server != server_);
  if (!is_new_dialect) {
    follow_rejection(exchange, sent, *verdict);
    co_return Status{};
  }
  exchange.parts.push_back(sent);
  for (const Entries unsent : exchange.parts)
    for (Entry& entry : unsent) encode_point(entry, exchange.now);
  co_return Status{};
}

void UrlTarget::accept(Exchange& exchange, const Entry& entry) {
  if (entry.row->may_be_stale) return exchange.answer(entry, fail(Errc::unavailable, kAwaitsQuorum), Blame::replicas);
  if (entry.line.has_text && table_with_text_.empty())
    table_with_text_ = entry.row->queued->source->keyspace + "." + entry.row->queued->source->name;
  if (entry.line.fault != nullptr) return exchange.answer(entry, invalid(entry.line.fault), Blame::certain_row);
  const auto earlier = unanswered_.empty() ? unanswered_.end() : unanswered_.find(row_key_hash(*entry.row->queued));
  if (earlier == unanswered_.end() || entry.line.text.empty() || earlier->second.text_hash == hash64(entry.line.text))
    return exchange.answer(entry, {}, Blame::unknown);
  exchange.answer(entry, fail(Errc::unavailable, "an unanswered request may still replace it with an older value"),
                  Blame::target);
}

void UrlTarget::follow_rejection(Exchange& exchange, Entries sent, const UrlVerdict& verdict) {
  using Kind = UrlVerdict::Kind;
  const bool is_settled = sent.size() == 1 || verdict.dropped == sent.size();
  if (!is_settled && exchange.split_between_tables(sent)) return;
  for (const Entry& entry : sent)
    for (const size_t i : entry.row->batches) exchange.batches[i].is_suspect = true;
  // The search for its rows would hold up the other tables, so this one does that in a request of its own.
  if (!is_settled && exchange.has_several_tables()) {
    exchange.has_answers = true;
    return;
  }
  if (!is_settled) {
    // A type conflict usually hits all lines of one shape, so one more request settles them together.
    const auto is_like_first = [shape = sent.front().line.shape](const Entry& one) { return one.line.shape == shape; };
    const size_t others = verdict.has_type_conflict ? std::ranges::partition(sent, is_like_first).size() : 0;
    return exchange.split(sent, others > 0 ? sent.size() - others : sent.size() / 2);
  }
  const Blame doubted = verdict.kind == Kind::failed ? Blame::unknown : Blame::row;
  size_t retried = 0;
  for (Entry& entry : sent) {
    if (verdict.has_type_conflict && !std::exchange(entry.separates_siblings, true) &&
        encode_point(entry, exchange.now))
      std::swap(sent[retried++], entry);
    else
      exchange.answer(entry, fail(verdict.error), verdict.kind == Kind::bad_points ? Blame::certain_row : doubted);
  }
  if (retried > 0) exchange.parts.push_back(sent.first(retried));
}

// A row that line protocol cannot express is shown as JSON, in a comment.
std::string UrlTarget::describe(const TargetRow& row, Seconds now, std::string remark) const {
  std::ranges::replace_if(remark, [](char c) { return c == '\n' || c == '\r'; }, ' ');
  const std::string comment = "# " + remark + '\n';
  std::string json = encode_feed_lines(row, now).value_or("");
  if (!sends_points()) return comment + json;
  const std::string original = original_names(*row.table).measurement;
  const PointLine line =
      PointEncoder(row, original.empty() ? row.table->name : original).encode(row, row.cells, {}, now, {});
  if (line.fault == nullptr && !line.text.empty()) return comment + line.text;
  std::ranges::replace(json, '\n', ' ');
  return comment + "# " + json + '\n';
}

}  // namespace ringlet
