// SimTarget: the far end of an uplink, a simulated node of its own, behind a link that fails as its `weather` says.
//
//   SimTarget cloud(seed, scheduler, network);
//   co_await cloud.site.start();                         // then create the tables with cloud.site.cql
//   co_await node.service<Uplinks>().begin(cloud.dialer());       // or ServiceOptions::dial_uplink; again after each start of the node
//   cloud.weather.rejection = SimTarget::full_disk();
#pragma once

#include <algorithm>
#include <optional>
#include <set>
#include <string>

#include "core/features/uplink/records.h"
#include "core/features/uplink/site_progress.h"
#include "core/features/uplink/target_schema.h"
#include "core/features/uplink/targets/cql_target.h"
#include "core/features/uplink/uplinks.h"
#include "tests/sim/site.h"

namespace ringlet::sim {

struct Weather {
  unsigned cut_percent = 0, deaf_percent = 0, twice_percent = 0;  // of batches: lost, answer lost, applied twice
  bool is_down = false;
  std::optional<Error> rejection = {};  // of every batch
  std::string refused = {};             // a value that the target takes no row with
  Error refusal{Errc::invalid, "no such value"};
  bool refusal_breaks_link = false;
  std::set<int> cut_off = {};  // callers that cannot reach the target, by their argument of dialer()
  bool denies_alter = false;   // the uplink's role may not change the schema
  bool rejects_login = false;
  bool rejects_future = false;  // over an hour ahead, as a hub does
  Duration latency = {};        // of each exchange
};

class SimTarget {
 public:
  SimTarget(uint64_t seed, SimScheduler& scheduler, SimNetwork& network)
      : site(seed, scheduler, network, "target"), dice_(seed) {}

  static Error full_disk() {
    return {Errc::invalid, "Write request failed because disk usage exceeds failure threshold"};
  }
  UplinkDialer dialer(int caller = 0) {
    return [this, caller](const UplinkSettings&, ShardId) { return std::make_unique<Link>(*this, caller); };
  }
  Task<int64_t> rows(std::string table) { co_return (co_await site.numbers("SELECT count(*) FROM " + table)).at(0); }

  Site site;
  Weather weather;
  uint64_t accepted_statements = 0;  // duplicates included
  uint64_t batches = 0, history_batches = 0, exchanges = 0, dials = 0;
  std::optional<SiteProgress> progress;  // if it is set, the target asks for the progress of sites every five seconds

 private:
  // Its batches are carried out by the target's own processor.
  class Link final : public CqlTarget {
   public:
    Link(SimTarget& target, int caller) : target_(target), site_(target.site), caller_(caller), dice_(target.dice_()) {}

    Task<Status> connect() override {
      if (!is_connected_) co_await site_.sleep(millis(20));
      dials_ += is_connected_ ? 0 : 1;
      target_.dials += is_connected_ ? 0 : 1;
      if (!is_connected_ && target_.weather.rejects_login) co_return fail(Errc::bad_credentials, "wrong password");
      is_connected_ = is_connected_ || is_reachable();
      co_return is_connected_ ? Status{} : fail(Errc::io, "the link is down");
    }
    uint64_t connections() const override { return dials_; }
    Task<Status> send(std::vector<UplinkBatch>& batches, Instant) override {
      MUST(is_connected_);
      ++target_.exchanges;
      const Weather& weather = target_.weather;
      if (weather.latency > Duration{}) co_await site_.sleep(weather.latency);
      for (UplinkBatch& batch : batches) {
        co_await site_.sleep(micros(static_cast<int64_t>(roll(dice_, 2000))));
        wire_bytes_ += batch.bytes;
        ++target_.batches;
        target_.history_batches += batch.is_history ? 1 : 0;
        if (!is_reachable() || roll(dice_, 100) < weather.cut_percent) co_return broken("the link is cut");
        if (weather.refusal_breaks_link && has_refused_value(batch))
          co_return broken("the target closed the connection");
        const int times = roll(dice_, 100) < weather.twice_percent ? 2 : 1;
        Status answer;
        for (int i = 0; i < times; ++i) answer = co_await carry_out(batch);
        if (!site_.up || roll(dice_, 100) < weather.deaf_percent) co_return broken("the answer is lost");
        batch.answer = answer;
      }
      co_return Status{};
    }
    Task<Status> check(TableRef table) override {
      if (!is_reachable()) co_return broken("the link is cut");
      if (!has(*table)) co_return fail(Errc::not_found, "table " + table->name + " does not exist");
      if (lacks_column_of(*table)) co_return fail(Errc::config, "table " + table->name + " lacks a column");
      const std::optional<Error>& rejection = target_.weather.rejection;
      co_return rejection && rejection->code == Errc::unauthorized ? fail(*rejection) : Status{};
    }
    Task<Result<std::vector<TargetColumn>>> columns(TableRef table) override {
      if (!is_reachable()) co_return fail(broken("the link is cut").error());
      std::vector<TargetColumn> all;
      if (const TableRef there = find(*table))
        for (const Column* column : there->star())
          all.push_back({column->name, column->kind <= ColumnKind::clustering});
      co_return all;
    }
    Task<Status> alter(std::string statement) override {
      if (!is_reachable()) co_return broken("the link is cut");
      if (target_.weather.denies_alter) co_return fail(Errc::config, "no ALTER permission");
      co_return co_await site_.run(statement) ? Status{} : fail(Errc::invalid, "the target rejected " + statement);
    }
    Task<Status> create(TableRef table) override {
      std::vector<std::string> statements = create_table_statements(*table);
      statements.insert(statements.begin(), create_keyspace_statement(*table, "datacenter1", 1));
      for (const std::string& statement : statements)
        if (!co_await site_.run(statement)) co_return fail(Errc::invalid, "the target rejected " + statement);
      co_return Status{};
    }
    bool takes_progress() const override { return is_connected_ && target_.progress; }
    Task<Result<Bytes>> call(CallKind /*kind*/, Bytes payload, Instant /*deadline*/) override {
      CO_TRY(target_.progress, decode_site_progress(payload));
      co_return encode_progress_request({5, 5});
    }
    uint64_t wire_bytes() const override { return wire_bytes_; }
    void stop() override { is_stopped_ = true; }

   private:
    bool is_reachable() const {
      return !is_stopped_ && site_.up && !target_.weather.is_down && !target_.weather.cut_off.contains(caller_);
    }
    TableRef find(const Table& table) const {
      return site_.node.node().catalog().schema()->table(table.keyspace, table.name);
    }
    bool has(const Table& table) const { return find(table) != nullptr; }
    bool lacks_column_of(const Table& table) const {
      const TableRef there = find(table);
      for (const Column* column : table.star())
        if (!there || there->find(column->name) == nullptr) return true;
      return false;
    }
    Status broken(const char* why) {
      is_connected_ = false;
      return fail(Errc::io, why);
    }
    bool has_refused_value(const UplinkBatch& batch) const {
      for (const cassandra::Statement& statement : batch.statements)
        for (const std::optional<Bytes>& value : statement.values)
          if (!target_.weather.refused.empty() && value == target_.weather.refused) return true;
      return false;
    }
    bool is_ahead(const UplinkBatch& batch) const {
      return std::ranges::any_of(batch.statements, [this](const cassandra::Statement& statement) {
        const Bytes& written = *statement.values[std::max<size_t>(statement.ttl, 1) - 1];
        return ByteReader(written).big<int64_t>() > site_.world.clock.wall().raw + 3'600'000'000;
      });
    }
    Task<Status> carry_out(const UplinkBatch& batch) {
      if (!site_.up) co_return fail(Errc::io, "the target has no power");
      if (!has(*batch.table)) co_return fail(Errc::config, "table " + batch.table->name + " does not exist");
      if (const std::optional<Error>& rejection = target_.weather.rejection) co_return fail(*rejection);
      if (has_refused_value(batch)) co_return fail(target_.weather.refusal);
      if (target_.weather.rejects_future && is_ahead(batch))
        co_return fail(Errc::overloaded, "a timestamp is ahead of the clock");
      BatchRequest request;
      request.kind = BatchRequest::Kind::unlogged;
      for (const cassandra::Statement& statement : batch.statements) {
        BatchStatement& one = request.statements.emplace_back();
        one.what = statement.text;
        for (const std::optional<Bytes>& value : statement.values)
          one.values.push_back(value ? BoundValue{BoundValue::Kind::bytes, *value} : BoundValue{});
      }
      Executor& home = *Executor::current();
      site_.clients.enter();
      co_await site_.world.shards.front()->hop();
      ClientState client;
      const RequestContext context{site_.world.clock};
      const auto done = co_await site_.node.node().processor(ShardId{0}).batch(request, client, context);
      co_await home.hop();
      // A real target cannot prepare such a statement.
      const bool is_unknown_column = !done && done.error().code == Errc::invalid && lacks_column_of(*batch.table);
      site_.clients.leave();
      if (is_unknown_column) co_return fail(Errc::config, done.error().detail);
      if (!done) co_return fail(done.error());
      target_.accepted_statements += batch.statements.size();
      co_return Status{};
    }

    SimTarget& target_;
    Site& site_;
    const int caller_;
    Dice dice_;
    uint64_t wire_bytes_ = 0, dials_ = 0;
    bool is_connected_ = false, is_stopped_ = false;
  };

  Dice dice_;
};

}  // namespace ringlet::sim
