// What an answer has to show at least is taken before its request is sent; what it may show at most, after it has come.
#include "tests/sim/storm_clients.h"

#include "tests/sim/cql_client.h"
#include "tests/sim/figures.h"
#include "tests/sim/prepared_client.h"

namespace ringlet::sim {

using std::to_string;

std::vector<Table> StormClients::tables() const {
  const TypeRef number = native_type(TypeKind::int_);
  std::vector<Table> all{table_,
                         table_of(1, "rows", number),
                         table_of(2, "conditions", number),
                         table_of(3, "batches", number),
                         table_of(5, "ordered", number),
                         table_of(4, "counters", native_type(TypeKind::counter))};
  all.back().is_counter = true;
  return all;
}

void StormClients::note(size_t machine, const std::string& what, const Error* error) {
  storm_.tell("CLIENT of node " + to_string(machine) + ": " + what + (error ? "  <- " + error->detail : ""));
  add_figure(error ? "requests failed in rings" : "answers judged in rings");
  if (error && is_calm_) storm_.wrong("no answer though all is well: " + what + ": " + error->detail);
}

Task<Result<StormClients::Cells>> StormClients::ask(std::string text, Consistency level) {
  const size_t machine = storm_.any_member();
  PreparedClient prepared;
  const bool prepares = text.contains("k.rows") && roll(storm_.dice, 3) == 0;
  const auto answer = co_await (prepares ? prepared.run(storm_.cluster, machine, text, level)
                                         : storm_.cluster.query(machine, text, level));
  const Cells cells = answer ? numbers_in(*answer) : Cells{};
  note(machine, text + (cells.empty() ? "" : " = " + to_string(cells.back())), answer ? nullptr : &answer.error());
  if (!answer) co_return fail(answer.error());
  co_return cells;
}

Task<void> StormClients::write_register(int) {
  const size_t machine = storm_.any_member();
  const RegisterOracle::Write write = registers_.draw(storm_.dice);
  const Status done = co_await storm_.cluster.write(machine, registers_.mutation(write));
  note(machine, "write " + to_string(write.number) + " of registers " + to_string(write.partition),
       done ? nullptr : &done.error());
  if (done) registers_.acknowledged(write);
}

Task<void> StormClients::read_registers(int partition) {
  const size_t machine = storm_.any_member();
  const auto floor = registers_.floor(partition);
  ReadRange range = registers_.range(partition);
  range.reversed = roll(storm_.dice, 2) == 0;
  const auto seen = co_await storm_.cluster.read(machine, table_, range);
  note(machine, "read of registers " + to_string(partition), seen ? nullptr : &seen.error());
  if (seen) storm_.wrong(registers_.judge(partition, floor, *seen));
}

Task<void> StormClients::write_row(int) {
  size_t number = roll(storm_.dice, 2 * rows_.size() + 1);
  if (number < rows_.size() && rows_[number] == Row::written) {
    rows_[number] = Row::perhaps_deleted;
    if (co_await ask("DELETE FROM k.rows WHERE k = " + to_string(number))) rows_[number] = Row::deleted;
    co_return;
  }
  number = rows_.size();
  rows_.push_back(Row::perhaps_written);
  if (co_await ask("INSERT INTO k.rows (k, v) VALUES (" + to_string(number) + ", " + to_string(number) + ")"))
    rows_[number] = Row::written;
}

Task<void> StormClients::read_row(int) {
  if (rows_.empty()) co_return;
  const size_t number = roll(storm_.dice, rows_.size());
  const Row before = rows_[number];
  const std::string column = roll(storm_.dice, 32) == 0 ? "v" : "k";
  const auto cells =
      co_await ask("SELECT v FROM k.rows WHERE " + column + " = " + to_string(number) + " ALLOW FILTERING");
  if (cells) judge_row(number, before, !cells->empty());
}

void StormClients::judge_row(size_t number, Row before, bool is_shown) {
  if (is_shown && before == Row::deleted) storm_.wrong("deleted row " + to_string(number) + " is back");
  if (!is_shown && before == Row::written && rows_[number] == Row::written)
    storm_.wrong("row " + to_string(number) + " is lost");
}

Task<void> StormClients::write_if(int partition) {
  Condition& at = conditions_[partition];
  const int64_t expected = at.known, number = ++numbers_;
  const size_t operation = at.history.begin_write(expected, number);
  const auto cells =
      co_await ask("UPDATE k.conditions SET v = " + to_string(number) + " WHERE k = " + to_string(partition) +
                   " IF v = " + (expected == ConditionalHistory::kEmpty ? "null" : to_string(expected)));
  if (!cells) {
    if (cells.error().code == Errc::unavailable) at.history.undone(operation);
  } else if (cells->front() != 0) {
    at.known = number;
    at.history.applied(operation);
  } else {
    at.known = cells->back();
    at.history.shown(operation, at.known);
  }
}

Task<void> StormClients::read_serial(int partition) {
  Condition& at = conditions_[partition];
  const size_t operation = at.history.begin_read();
  const auto cells = co_await ask("SELECT v FROM k.conditions WHERE k = " + to_string(partition), Consistency::serial);
  if (!cells) co_return;
  at.known = cells->empty() ? ConditionalHistory::kEmpty : cells->front();
  at.history.shown(operation, at.known);
}

Task<void> StormClients::increment(int partition) {
  Counter& counter = counters_[partition];
  ++counter.at_most;
  const auto done = co_await ask("UPDATE k.counters SET v = v + 1 WHERE k = " + to_string(partition));
  if (done) ++counter.at_least;
  if (!done && done.error().code == Errc::unavailable) --counter.at_most;
}

Task<void> StormClients::read_counter(int partition) {
  const int64_t at_least = counters_[partition].at_least;
  const auto cells = co_await ask("SELECT v FROM k.counters WHERE k = " + to_string(partition));
  if (!cells) co_return;
  const int64_t sum = cells->empty() ? 0 : cells->front(), at_most = counters_[partition].at_most;
  if (sum < at_least || sum > at_most)
    storm_.wrong("counter " + to_string(partition) + " is " + to_string(sum) + ", not " + to_string(at_least) + " to " +
                 to_string(at_most));
}

Task<void> StormClients::write_batch(int) {
  const size_t number = batches_.size();
  batches_.push_back(false);
  std::string text = "BEGIN BATCH ";
  for (size_t part = 0; part < kBatchPartitions; ++part)
    text += "INSERT INTO k.batches (k, v) VALUES (" + to_string(number * kBatchPartitions + part) + ", " +
            to_string(number) + "); ";
  if (co_await ask(text + "APPLY BATCH")) batches_[number] = true;
}

// The values 1, 2, ... over one connection; only who was acknowledged at a quorum counts.
Task<Status> StormClients::send_together(Node& node, size_t machine, const std::string& key,
                                         int64_t& newest_acknowledged) {
  QueryProcessor& processor = node.processor(ShardId{0});
  const RequestContext context = storm_.cluster.node(machine).context();
  ClientState connection;
  std::vector<Bytes> statements;
  for (uint64_t value = 1, count = 2 + roll(storm_.dice, 4); value <= count; ++value) {
    std::string text = "UPDATE k.ordered SET v = " + to_string(value) + " WHERE k = " + key;
    if (roll(storm_.dice, 8) == 0) text = "BEGIN BATCH " + text + "; DELETE FROM k.ordered WHERE k = -1; APPLY BATCH";
    CO_TRY(Bytes id, co_await PreparedClient::prepare(processor, text, connection, context));
    statements.push_back(std::move(id));
  }
  const auto slow_us = static_cast<int64_t>(roll(storm_.dice, 2'000'000) >> roll(storm_.dice, 16));
  const auto send = [&](size_t number) -> Task<void> {
    constexpr Consistency kLevels[] = {Consistency::one, Consistency::quorum, Consistency::quorum, Consistency::all};
    const Consistency level = kLevels[roll(storm_.dice, std::size(kLevels))];
    const auto value = static_cast<int64_t>(number + 1);
    PreparedClient client;
    client.timestamp = epoch_us_ + storm_.cluster.scheduler.now().nanos / 1000 - slow_us + value;
    const auto done = co_await client.execute(processor, statements[number], level, connection, context);
    note(
        machine,
        "k.ordered " + key + " = " + to_string(value) + " at " + to_string(*client.timestamp) + ", " + to_string(level),
        done ? nullptr : &done.error());
    if (done && level != Consistency::one) newest_acknowledged = std::max(newest_acknowledged, value);
  };
  TaskGroup under_way;
  for (size_t number = 0; number < statements.size(); ++number) {
    under_way.spawn(send(number));
    if (roll(storm_.dice, 2) == 0) co_await storm_.sleep_up_to(micros(400));
  }
  co_await under_way.join();
  co_return Status{};
}

// What a node has stamped just before makes replicas call the driver's writes late; at ONE not all of them have it.
Task<void> StormClients::write_in_order(int) {
  const std::string key = to_string(++numbers_);
  (void)co_await ask("UPDATE k.ordered SET v = 0 WHERE k = " + key, Consistency::one);
  const size_t machine = storm_.any_member();
  int64_t newest = 0;
  const auto work = [&](Node& node) { return send_together(node, machine, key, newest); };
  (void)co_await storm_.cluster.ask(machine, work);
  const auto cells = co_await ask("SELECT v FROM k.ordered WHERE k = " + key);
  if (cells && newest > 0 && (cells->empty() || (cells->front() > 0 && cells->front() < newest)))
    storm_.wrong("write " + to_string(newest) + " of ordered row " + key + " has lost to an earlier one");
}

Task<void> StormClients::be_one() {
  using C = StormClients;
  static constexpr Task<void> (C::* kRequests[])(int) = {
      &C::write_register, &C::write_register, &C::read_registers, &C::read_registers, &C::write_row,
      &C::read_row,       &C::read_row,       &C::read_row,       &C::write_if,       &C::read_serial,
      &C::increment,      &C::read_counter,   &C::read_counter,   &C::write_batch,    &C::write_in_order};
  for (; !storm_.ending; co_await storm_.sleep_up_to(millis(150))) {
    const auto request = kRequests[roll(storm_.dice, std::size(kRequests))];
    co_await (this->*request)(static_cast<int>(roll(storm_.dice, kPartitions)));
  }
}

Task<void> StormClients::judge_all() {
  is_calm_ = true;
  for (int partition = 0; partition < kPartitions; ++partition) {
    co_await write_register(partition);
    co_await read_registers(partition);
    co_await read_counter(partition);
    co_await read_serial(partition);
    if (const std::string wrong = conditions_[partition].history.judge(); !wrong.empty())
      storm_.wrong("condition " + to_string(partition) + ": " + wrong);
  }
  if (const auto rows = co_await ask("SELECT v FROM k.rows"))
    for (size_t number = 0; number < rows_.size(); ++number)
      judge_row(number, rows_[number], std::ranges::count(*rows, static_cast<int64_t>(number)) > 0);
  if (const auto parts = co_await ask("SELECT v FROM k.batches", Consistency::all))
    for (size_t number = 0; number < batches_.size(); ++number) {
      const auto there = std::ranges::count(*parts, static_cast<int64_t>(number));
      if (there != kBatchPartitions && (there > 0 || batches_[number]))
        storm_.wrong("batch " + to_string(number) + " has " + to_string(there) + " of its partitions");
    }
  is_calm_ = false;
}

}  // namespace ringlet::sim
