// Undoing mistakes: a restore up to a time, and a restore into a table that was created again after a DROP.
#include <doctest/doctest.h>

#include "core/data/retention_limits.h"
#include "core/snapshot/ring_snapshots.h"
#include "core/snapshot/snapshot_folder.h"
#include "tests/sim/cql_client.h"
#include "tests/sim/ring_scene.h"

namespace ringlet::sim {
namespace {

using UndoStatements = std::vector<std::string>;

constexpr const char* kUndoTable =
    "CREATE TABLE k.t (p int, c int, s int STATIC, v int, w int, m map<int, int>, PRIMARY KEY (p, c))";

Bytes cells_of_answer(const Result<QueryResult>& answer) {
  return answer ? to_hex(std::get<RowsResult>(answer->body).cells) : answer.error().detail;
}

bool has_line_with(const std::vector<std::string>& lines, std::string_view words) {
  return std::ranges::any_of(lines, [words](const std::string& line) { return line.contains(words); });
}

struct UndoNode {
  explicit UndoNode(SimWorld& its_world) : world(its_world), driver(world), client(world, driver) {}

  Task<void> begin(std::string table) {
    driver.options().incremental_backups = true;
    require_ok(co_await driver.start(1));
    UndoStatements tables = {std::move(table)};
    co_await client.make(std::move(tables));
  }
  Task<void> run(UndoStatements statements) {
    for (std::string& statement : statements) co_await client.must(std::move(statement));
  }
  Task<void> insert(int from, int to) {
    for (int n = from; n < to; ++n)
      co_await client.must("INSERT INTO k.t (p, c, s, v, m) VALUES (" + std::to_string(n % 7) + ", " +
                           std::to_string(n) + ", " + std::to_string(n % 7) + ", 1, {1: 1, 2: 2})");
  }
  Task<void> snapshot(std::string name) { MUST(co_await driver.node().snapshots().take(std::move(name), {})); }
  Task<void> flush() { require_ok(co_await driver.flush(*table())); }
  Task<Timestamp> mark_time() {
    co_await Executor::current()->sleep_until(world.clock.now() + seconds(1));
    const Timestamp now = world.clock.wall();
    co_await Executor::current()->sleep_until(world.clock.now() + seconds(1));
    co_return now;
  }
  Task<Bytes> rows(std::string name) { co_return cells_of_answer(co_await client.run("SELECT * FROM k." + name)); }
  Task<Result<RestoreReport>> restore(RestoreRequest request) {
    return driver.node().snapshots().restore(std::move(request));
  }
  TableRef table() { return driver.node().catalog().schema()->table("k", "t"); }

  SimWorld& world;
  NodeDriver driver;
  CqlClient client;
};

RestoreRequest copy_until(Timestamp until) {
  return {.snapshot = "base",
          .keyspace = "k",
          .table = "t",
          .as_keyspace = "k",
          .as_table = "copy",
          .backups = true,
          .until = until};
}

RestoreRequest replace_until(Timestamp until) {
  return {.snapshot = "base", .backups = true, .replace = true, .until = until};
}

// The rows from 40 on and the mistakes are flushed together, into one file.
Task<void> undo_mistakes(SimWorld& world, UndoStatements mistakes, bool replaces) {
  UndoNode node(world);
  co_await node.begin(kUndoTable);
  co_await node.insert(0, 28);
  co_await node.snapshot("base");
  co_await node.insert(28, 40);
  co_await node.flush();
  co_await node.insert(40, 45);
  co_await node.client.must("DELETE FROM k.t WHERE p = 6 AND c < 10");
  co_await node.client.must("UPDATE k.t SET w = 5 WHERE p = 3 AND c = 3");
  const Bytes wanted = co_await node.rows("t");
  const Timestamp until = co_await node.mark_time();
  co_await node.run(std::move(mistakes));
  CHECK_NE(co_await node.rows("t"), wanted);
  const auto restored = co_await node.restore(replaces ? replace_until(until) : copy_until(until));
  CHECK_EQ(restored ? "" : restored.error().detail, "");
  CHECK_EQ(co_await node.rows(replaces ? "t" : "copy"), wanted);
  require_ok(co_await node.driver.stop());
}

Task<void> refuse_until(SimWorld& world) {
  UndoNode node(world);
  co_await node.begin(kUndoTable);
  co_await node.insert(0, 14);
  const Bytes wanted = co_await node.rows("t");
  const Timestamp until = co_await node.mark_time();
  co_await node.client.must("DELETE FROM k.t WHERE p = 1");
  co_await node.snapshot("base");
  RestoreRequest merge = copy_until(until);
  merge.as_table = "t";
  const auto merged = co_await node.restore(merge);
  CHECK((!merged && merged.error().detail.contains("--replace")));
  RestoreRequest late = copy_until(until);
  const auto refused = co_await node.restore(late);
  CHECK((!refused && refused.error().detail.contains("use an earlier one")));
  late.incomplete = true;
  const auto accepted = co_await node.restore(late);
  CHECK((accepted && has_line_with(accepted->missing, "deleted or overwritten")));
  CHECK_EQ(co_await node.rows("copy"), wanted);
  RestoreRequest too_early = replace_until(Timestamp{1});
  too_early.incomplete = true;
  const auto emptied = co_await node.restore(too_early);
  CHECK((!emptied && emptied.error().detail.contains("would leave the table empty")));
  require_ok(co_await node.driver.stop());
}

Task<void> undo_counter(SimWorld& world) {
  UndoNode node(world);
  co_await node.begin("CREATE TABLE k.t (p int PRIMARY KEY, n counter)");
  co_await node.snapshot("base");
  co_await node.client.must("UPDATE k.t SET n = n + 5 WHERE p = 1");
  co_await node.flush();
  const Timestamp until = co_await node.mark_time();
  co_await node.client.must("UPDATE k.t SET n = n + 100 WHERE p = 1");
  const auto restored = co_await node.restore(replace_until(until));
  CHECK((restored && has_line_with(restored->notes, "A counter that changed later")));
  co_await node.client.must("UPDATE k.t SET n = n + 1 WHERE p = 1");
  CHECK_EQ(to_hex(co_await node.client.cell("SELECT n FROM k.t")), "0000000000000006");
  require_ok(co_await node.driver.stop());
}

// The flipped bit is in the footer, so the file is read from its beginning.
Task<void> undo_with_corrupt_file(SimWorld& world) {
  UndoNode node(world);
  co_await node.begin(kUndoTable);
  co_await node.insert(0, 14);
  const Bytes wanted = co_await node.rows("t");
  co_await node.client.must("DELETE FROM k.t USING TIMESTAMP " + std::to_string(world.clock.wall().raw + 60'000'000) +
                            " WHERE p = 1");
  co_await node.snapshot("base");
  const SnapshotFile file = read_snapshot(world.disk, "base").value().files.at(0);
  co_await node.client.must("TRUNCATE k.t");
  world.disk.flip_bit(snapshot_file_path("base", file.table, file.id), file.bytes - 20, 1);
  RestoreRequest request = copy_until(co_await node.mark_time());
  request.backups = false;
  request.incomplete = true;
  CHECK(co_await node.restore(request));
  CHECK_EQ(co_await node.rows("copy"), wanted);
  require_ok(co_await node.driver.stop());
}

Task<void> undo_drop(SimWorld& world, bool from_earlier_snapshot) {
  UndoNode node(world);
  co_await node.begin(std::string(kUndoTable) + " WITH retention = {'max_bytes': '8M'} AND comment = 'old'");
  co_await node.insert(0, 14);
  const Bytes wanted = co_await node.rows("t");
  co_await node.snapshot("base");
  co_await node.client.must("DROP TABLE k.t");
  co_await node.client.must("CREATE TABLE k.t (p int, c int, w int, PRIMARY KEY (p, c)) WITH comment = 'new'");
  co_await node.client.must("INSERT INTO k.t (p, c, w) VALUES (100, 1, 7)");
  const RestoreRequest request{.snapshot = from_earlier_snapshot ? "base" : snapshot_names(world.disk).value().back()};
  const auto restored = co_await node.restore(request);
  require_ok(restored ? Status{} : fail(restored.error()));
  CHECK_EQ(retention_limits(node.table()->options).max_bytes, 8U << 20U);
  CHECK(has_line_with(restored->notes, "has its options back: retention = "));
  CHECK(has_line_with(restored->notes, "only it has comment = 'new'; only the saved table has comment = 'old'"));
  CHECK_EQ(to_hex(co_await node.client.cell("SELECT w FROM k.t WHERE p = 100")), "00000007");
  co_await node.client.must("DELETE FROM k.t WHERE p = 100");
  CHECK_EQ(co_await node.rows("t"), wanted);
  require_ok(co_await node.driver.stop());
}

Task<void> refuse_to_skip_dropped_rows(SimWorld& world) {
  UndoNode node(world);
  co_await node.begin(kUndoTable);
  co_await node.snapshot("base");
  co_await node.insert(0, 14);
  const Bytes wanted = co_await node.rows("t");
  const Timestamp until = co_await node.mark_time();
  co_await node.client.must("DROP TABLE k.t");
  co_await node.client.must(kUndoTable);
  co_await node.insert(20, 21);
  co_await node.flush();
  const RestoreRequest request{.snapshot = "base", .backups = true, .undo_losses = true};
  const auto refused = co_await node.restore(request);
  CHECK((!refused && refused.error().detail.contains("use --until with a time before the DROP and --as")));
  CHECK(co_await node.restore(copy_until(until)));
  CHECK_EQ(co_await node.rows("copy"), wanted);
  require_ok(co_await node.driver.stop());
}

Task<void> keep_altered_options(SimWorld& world) {
  UndoNode node(world);
  co_await node.begin(std::string(kUndoTable) + " WITH default_time_to_live = 600");
  co_await node.snapshot("base");
  co_await node.client.must("ALTER TABLE k.t WITH default_time_to_live = 0");
  const RestoreRequest request{.snapshot = "base"};
  const auto restored = co_await node.restore(request);
  CHECK((restored && has_line_with(restored->notes, "only the saved table has default_time_to_live = 600")));
  CHECK_EQ(node.table()->options.default_time_to_live, 0);
  require_ok(co_await node.driver.stop());
}

Task<void> count_hidden_partition(SimWorld& world) {
  UndoNode node(world);
  co_await node.begin(kUndoTable);
  co_await node.insert(0, 14);
  co_await node.client.must("UPDATE k.t SET s = 1 WHERE p = 50");
  co_await node.snapshot("base");
  co_await node.client.must("DELETE FROM k.t WHERE p IN (1, 50)");
  const RestoreRequest request{.snapshot = "base"};
  const auto restored = co_await node.restore(request);
  CHECK_EQ(restored ? restored->tables.at(0).hidden_rows : 0, 3);
  require_ok(co_await node.driver.stop());
}

Task<Status> take_base_of_ring(Node& node) {
  CO_TRY_STATUS(co_await node.ring_snapshots().take("base", {}));
  co_return Status{};
}

Task<Status> restore_in_ring(Node& node, RestoreRequest request, RestoreReport& report) {
  CO_TRY(const RestoredRing restored, co_await node.ring_snapshots().restore(std::move(request)));
  report = restored.report;
  co_return Status{};
}

Task<void> undo_in_ring(SimCluster& cluster) {
  for (size_t machine = 0; machine < 3; ++machine) cluster.node(machine).options().incremental_backups = true;
  std::vector<Table> tables = {table_of(1, "t", native_type(TypeKind::int_))};
  co_await cluster.found(std::move(tables));
  for (size_t machine = 1; machine < 3; ++machine) co_await cluster.join(machine);
  co_await settle(cluster, 3);
  for (int k = 0; k < 30; ++k) {
    if (k == 20) require_ok(co_await cluster.ask(0, take_base_of_ring));
    MUST(co_await cluster.query(0, "INSERT INTO k.t (k, v) VALUES (" + std::to_string(k) + ", 1)", Consistency::all));
  }
  const Bytes wanted = cells_of_answer(co_await cluster.query(0, "SELECT * FROM k.t"));
  co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(10));
  const Timestamp until = cluster.world(0).clock.wall();
  co_await Executor::current()->sleep_until(cluster.scheduler.now() + seconds(10));
  MUST(co_await cluster.query(1, "DELETE FROM k.t WHERE k IN (1, 2, 3, 25)", Consistency::all));

  RestoreReport report;
  RestoreRequest request{.snapshot = "base"};
  const auto restore = [&](Node& node) { return restore_in_ring(node, request, report); };
  require_ok(co_await cluster.ask(1, restore));
  CHECK_EQ(report.tables.at(0).hidden_rows, 3);

  MUST(co_await cluster.query(2, "TRUNCATE k.t"));
  request = replace_until(until);
  require_ok(co_await cluster.ask(2, restore));
  CHECK(has_line_with(report.notes, "ignored the writes and deletions in k.t"));
  for (size_t machine = 0; machine < 3; ++machine)
    CHECK_EQ(cells_of_answer(co_await cluster.query(machine, "SELECT * FROM k.t", Consistency::one)), wanted);
  co_await cluster.stop();
}

}  // namespace

TEST_SUITE("restore_until_sim") {
  TEST_CASE("sim: a restore until a time undoes later writes and every kind of deletion") {
    const UndoStatements cases[] = {
        {"DELETE FROM k.t WHERE p = 5"},
        {"DELETE FROM k.t WHERE p = 0 AND c > 3 AND c < 50", "DELETE FROM k.t WHERE p = 6 AND c >= 10"},
        {"DELETE FROM k.t WHERE p = 1 AND c = 29", "DELETE v FROM k.t WHERE p = 3 AND c = 3"},
        {"DELETE s FROM k.t WHERE p = 3", "UPDATE k.t SET s = 99 WHERE p = 4"},
        {"UPDATE k.t SET m = {9: 9} WHERE p = 2 AND c = 2", "DELETE m[1] FROM k.t WHERE p = 4 AND c = 4",
         "UPDATE k.t SET m = m + {3: 3} WHERE p = 5 AND c = 40", "INSERT INTO k.t (p, c) VALUES (9, 9)"},
        {"TRUNCATE k.t", "INSERT INTO k.t (p, c) VALUES (9, 9)"},
        {"DROP TABLE k.t", "CREATE TABLE k.t (p int, c int, w int, PRIMARY KEY (p, c))"}};
    for (const UndoStatements& mistakes : cases)
      for (const bool replaces : {false, true}) {
        INFO(mistakes.front() << (replaces ? " with --replace" : " with --as"));
        run_sim(1, [&](SimWorld& world) { return undo_mistakes(world, mistakes, replaces); });
      }
  }

  TEST_CASE("sim: a restore until a time brings back a column that was dropped later") {
    run_sim(1, [](SimWorld& world) { return undo_mistakes(world, {"ALTER TABLE k.t DROP v"}, false); });
  }

  TEST_CASE("sim: a restore that cannot undo a DROP fails, and names a way that does") {
    run_sim(1, refuse_to_skip_dropped_rows);
  }

  TEST_CASE("sim: a restore until a time refuses a merge, a later snapshot, and to empty a table") {
    run_sim(1, refuse_until);
  }

  TEST_CASE("sim: a counter returns to its last flushed value, and counts on from there") { run_sim(1, undo_counter); }

  TEST_CASE("sim: a later deletion in a corrupt file hides none of the rows that are salvaged") {
    run_sim(1, undo_with_corrupt_file);
  }

  TEST_CASE("sim: a table that was created again after a DROP gets its rows, columns and options back") {
    for (const bool from_earlier_snapshot : {false, true})
      run_sim(1, [=](SimWorld& world) { return undo_drop(world, from_earlier_snapshot); });
  }

  TEST_CASE("sim: a restore names the options that were altered since, and leaves them") {
    run_sim(1, keep_altered_options);
  }

  TEST_CASE("sim: hidden rows are counted as SELECT shows them") { run_sim(1, count_hidden_partition); }

  TEST_CASE("sim: a ring counts each hidden row once, and undoes a DELETE and a TRUNCATE on every replica") {
    run_cluster(1, {.machines = 3, .factor = 2}, undo_in_ring);
  }
}

}  // namespace ringlet::sim
