// An exchange keeps a stack of the parts that are still to be posted.
#include "core/features/uplink/url/url_target.h"

#include <algorithm>
#include <utility>

#include "core/base/checksum.h"
#include "core/base/must.h"
#include "core/data/original_names.h"
#include "core/features/uplink/url/feed_encoder.h"

namespace ringlet {
namespace {

constexpr size_t kUrlBodyBytesMax = size_t{1} << 20;
constexpr size_t kUnansweredRowsMax = 16384;
constexpr Duration kEmptyPostWithin = seconds(20);
constexpr Duration kUrlTurn = seconds(5);  // then the other tables get theirs
constexpr Duration kNameLearnedWithin = seconds(5), kNameCheckedEvery = millis(50);

uint64_t row_key_hash(const TargetRow& row) {
  return hash64(row.position, hash64(row.source_key, hash64(row.table->name)));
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
  std::vector<CurrentPartition> partitions = {};
  std::vector<Entry> entries = {};
  std::vector<Entries> parts = {};  // the last one is next
  bool has_answers = false, has_tested_target = false;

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

  void encode_feed() {
    std::vector<CurrentRow>& rows = partitions.emplace_back().rows;
    rows.reserve(batches.size());
    for (size_t i = 0, bytes = 0; i < batches.size() && bytes < kUrlBodyBytesMax; ++i) {
      rows.push_back({batches[i].rows.front(), {}, {i}});
      Result<std::string> text = encode_feed_lines(*rows.back().queued, now);
      entries.push_back(
          {text ? PointLine{*std::move(text)} : PointLine{.fault = "its key cannot be read"}, &rows.back()});
      bytes += entries.back().line.text.size();
    }
  }
};

UrlTarget::UrlTarget(UplinkFormat format, std::unique_ptr<UrlPoster> poster, const Clock& clock, Shards& shards,
                     ShardId shard)
    : format_(format),
      poster_(std::move(poster)),
      clock_(clock),
      shards_(shards),
      shard_(shard),
      body_bytes_max_(kUrlBodyBytesMax) {
  MUST(format != UplinkFormat::cql);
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
  co_return judge_response(*response, format_);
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
  if (verdict->error.code == Errc::unavailable || verdict->error.code == Errc::bad_credentials)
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
  PointLine line = encoder_for(queued).encode(queued, entry.row->cells, entry.statics, now,
                                              {has_unsigned_, entry.separates_siblings, entry.row->shares_time});
  const bool has_changed = line.text != entry.line.text;
  entry.line = std::move(line);
  return has_changed;
}

Task<Status> UrlTarget::encode_points(Exchange& exchange) {
  co_await await_measurement_name(*exchange.batches.back().rows.front());
  encoder_.reset();
  const TargetRow* statics = nullptr;
  for (RowBatch& batch : exchange.batches) {
    const TargetRow& row = *batch.rows.front();
    batch.has_unsent_deletion = encoder_for(row).deletes(row);
    if (row.kind == RowChange::Kind::static_row) statics = &row;
  }
  exchange.partitions = group_by_partition(exchange.batches);
  size_t room = kUrlBodyBytesMax, text_bytes = 0;
  for (CurrentPartition& partition : exchange.partitions) {
    if (partition.rows.empty() || room == 0 || text_bytes >= kUrlBodyBytesMax) continue;
    const TargetRow& any = *partition.queued;
    if (last_statics_ && last_statics_->source_key == any.source_key && last_statics_->source->id == any.source->id)
      merge_into(partition.statics, last_statics_->cells);
    if (Executor::current()->yield_due()) co_await Executor::current()->yield();
    if (is_stopped_) co_return fail(Errc::cancelled, "the uplink is stopping");
    auto read = [&](Shard& shard) { return read_current_rows(shard, clock_, partition, room); };
    if (const Status current = co_await shards_.run_on(shards_.owner_of(any.token), read); !current)
      co_return back_off({Errc::unavailable, "the table cannot be read here: " + current.error().detail}, {});
    for (size_t i = 0; i < partition.rows.size() && text_bytes < kUrlBodyBytesMax; ++i) {
      exchange.entries.push_back({{}, &partition.rows[i], partition.statics});
      encode_point(exchange.entries.back(), exchange.now);
      text_bytes += exchange.entries.back().line.text.size();
    }
  }
  if (statics != nullptr) last_statics_ = *statics;
  co_return Status{};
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
  Exchange exchange{batches, now, deadline - began};
  exchange.entries.reserve(batches.size());
  if (sends_points())
    CO_TRY_STATUS(co_await encode_points(exchange));
  else
    exchange.encode_feed();

  // The first batch may be the scheduler's evidence, which must get its answer before the turn ends.
  const auto first =
      std::ranges::find(exchange.entries, size_t{0}, [](const Entry& one) { return one.row->batches.front(); });
  if (first != exchange.entries.end() && batches.front().rows.front()->origin == RowOrigin::resent)
    std::rotate(exchange.entries.begin(), first, first + 1);
  if (!exchange.entries.empty()) exchange.parts.emplace_back(exchange.entries);
  while (!exchange.parts.empty() && !(exchange.has_answers && clock_.now() > began + kUrlTurn))
    CO_TRY_STATUS(co_await send_next(exchange));

  // What is no point is answered last, so that a static row is still at hand if its rows must be sent again.
  for (RowBatch& batch : batches) {
    const TargetRow& row = *batch.rows.front();
    if (!sends_points() || (row.kind == RowChange::Kind::row && !row.cells.empty())) continue;
    batch.answer = Status{};
    batch.is_omitted = true;
  }
  co_return Status{};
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
  follow_rejection(exchange, sent, *verdict);
  co_return Status{};
}

void UrlTarget::accept(Exchange& exchange, const Entry& entry) const {
  if (entry.line.fault != nullptr) return exchange.answer(entry, invalid(entry.line.fault), Blame::certain_row);
  const auto earlier = unanswered_.empty() ? unanswered_.end() : unanswered_.find(row_key_hash(*entry.row->queued));
  if (earlier == unanswered_.end() || entry.line.text.empty() || earlier->second.text_hash == hash64(entry.line.text))
    return exchange.answer(entry, {}, Blame::unknown);
  exchange.answer(entry, fail(Errc::unavailable, "an unanswered request may still replace it with an older value"),
                  Blame::target);
}

void UrlTarget::follow_rejection(Exchange& exchange, Entries sent, const UrlVerdict& verdict) {
  using Kind = UrlVerdict::Kind;
  if (verdict.has_invalid_number && std::exchange(has_unsigned_, false)) {
    exchange.parts.push_back(sent);
    for (const Entries part : exchange.parts)
      for (Entry& entry : part) encode_point(entry, exchange.now);
    return;
  }
  if (sent.size() > 1 && verdict.dropped != sent.size()) {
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
