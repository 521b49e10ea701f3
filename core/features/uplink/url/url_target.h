// UrlTarget: an UplinkTarget that posts line protocol or JSON lines. It sends the rows of a call in one body, and splits a rejected body
// until it knows which table, and then which rows, are at fault.
//
// InfluxDB keeps the value that arrives last. The newer value of an overwrite wins all the same, because
//   - each attempt sends a row as a quorum has it at that moment (current_rows.h), and each later write causes a later attempt
//   - after a slow attempt in a ring, the rows are read again, because another node may have sent a newer value meanwhile
//   - the backlog yields rows in write order, which covers those that the table no longer has
//   - a row that has changed since a request went unanswered stays queued until that request can no longer be applied
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "core/features/uplink/url/current_rows.h"
#include "core/features/uplink/url/point_encoder.h"
#include "core/features/uplink/url/verdict.h"

namespace ringlet {

inline constexpr Duration kLateRequestWindow = seconds(30);  // for which InfluxDB queues a write by default

class UrlTarget final : public UplinkTarget {
 public:
  UrlTarget(UplinkSettings settings, std::unique_ptr<UrlPoster> poster, Node& node, ShardId shard);

  TargetTraits traits() const override { return {.answers_each_row = true, .keeps_last_arrival = sends_points()}; }
  Task<Status> connect() override;  // posts an empty body, which tests the URL and the login
  void stop() override;
  Task<Status> write(std::vector<RowBatch>& batches, Seconds now, Instant deadline) override;
  std::string describe(const TargetRow& row, Seconds now, std::string remark) const override;
  std::optional<Duration> retry_after() const override { return retry_after_; }
  std::string last_refusal() const override { return last_refusal_; }
  void watch_peers() override { current_.watch_peers(); }
  std::string distortion() const override;
  Task<Status> check(TableRef table) override;
  Task<Status> create(TableRef table) override;
  std::vector<std::string> notes(const Table* table) const override;
  uint64_t wire_bytes() const override { return poster_->wire_bytes(); }

 private:
  struct Entry;
  struct Exchange;
  using Entries = std::span<Entry>;
  struct Unanswered {
    uint64_t text_hash = 0;  // 0: several texts
    Instant until;
  };

  bool sends_points() const { return settings_.format == UplinkFormat::line_protocol; }
  Task<Result<UrlVerdict>> post(std::string body, Duration within);
  Status back_off(const Error& error, Duration least);

  Task<void> await_measurement_name(const TargetRow& row);
  PointEncoder& encoder_for(const TargetRow& row);
  bool encode_point(Entry& entry, Seconds now);  // returns whether its text has changed
  Task<Status> encode_points(Exchange& exchange);
  void remember_statics(const std::vector<RowBatch>& batches);

  Task<Status> send_all(Exchange& exchange);
  Task<Status> send_changed(Exchange& first);
  Task<Status> send_next(Exchange& exchange);
  void follow_rejection(Exchange& exchange, Entries sent, const UrlVerdict& verdict);
  void accept(Exchange& exchange, const Entry& entry);
  void note_unanswered(Entries sent);

  const UplinkSettings settings_;
  const std::unique_ptr<UrlPoster> poster_;
  const Clock& clock_;
  Shards& shards_;
  const ShardId shard_;
  CurrentRowReader current_;
  UrlServer server_ = UrlServer::unknown;
  bool is_connected_ = false, is_stopped_ = false, has_unsigned_ = true;
  std::string table_with_text_;     // the first whose text was accepted
  std::optional<Error> objection_;  // to the last empty body
  std::optional<Duration> retry_after_;
  std::string last_refusal_;
  bool has_refused_rows_ = false;  // then the refusal still explains something after a success
  size_t body_bytes_max_;
  std::optional<PointEncoder> encoder_;
  std::set<TableId> unnamed_tables_;           // that have been waited for
  std::map<uint64_t, Unanswered> unanswered_;  // by a hash of the row's key
  std::map<TableId, TargetRow> last_statics_;  // a file's static row may come one call before its rows
};

}  // namespace ringlet
