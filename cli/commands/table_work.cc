// One request for each table, but a flush asks for whole keyspaces, so that their tables share commits. The first request that fails ends
// the run, and what was done before stays done. Damaged files are told on stderr, and the run goes on.
#include "cli/commands/table_work.h"

#include <unistd.h>

#include <atomic>
#include <chrono>
#include <cstdio>
#include <thread>

#include "cli/client/task_lines.h"
#include "cli/client/text_table.h"
#include "cli/commands/answer.h"
#include "cli/rolling/ring_maintenance.h"
#include "cli/sizes.h"
#include "core/base/json.h"
#include "core/base/numbers.h"

namespace ringlet::cli {
namespace {

struct Name {
  std::string keyspace, table;
};

struct TableWork {
  AdminOptions admin;
  std::string target;  // "", "ks" or "ks.table"
  TableVerb verb;
  bool all = false, cancel = false, on_ring = false;
  std::string rate, budget, nodes;
};

// What runs on the node meanwhile, asked for twice a second and shown on the terminal's last line.
class Watch {
 public:
  Watch(const AdminAddress& address, std::string head, bool show) : address_(address), head_(std::move(head)) {
    if (show) thread_ = std::thread([this] { run(); });
  }
  ~Watch() {
    ended_ = true;
    if (!thread_.joinable()) return;
    thread_.join();
    std::fputs("\r\033[K", stderr);
  }

 private:
  void run() {
    for (int tick = 0; !ended_; ++tick) {
      if (tick % 10 == 0) print();
      std::this_thread::sleep_for(std::chrono::milliseconds(50));
    }
  }
  void print() const {
    std::string line = head_;
    const auto answer = ask_admin(address_, "GET", "/api/v1/compaction");
    if (const auto view = answer ? read_compaction(*answer) : std::nullopt; view && !view->tasks.empty())
      line += ": " + printable(view->tasks.front());
    std::fprintf(stderr, "\r\033[K%s", line.c_str());
  }

  const AdminAddress address_;
  const std::string head_;
  std::atomic<bool> ended_ = false;
  std::thread thread_;
};

// What is to be worked on, as the node has it now. A table that was named goes as it is: the node judges it.
Result<std::vector<Name>> names_of(const TableWork& work) {
  const auto [keyspace, table] = split_name(work.target);
  const Name wanted{keyspace, table};
  TRY_STATUS(whole_name(work.target));
  if (!wanted.table.empty()) return std::vector<Name>{wanted};
  TRY(const std::string answer, ask_admin(work.admin.address, "GET", "/api/v1/tables"));
  const Json json = Json::parse(answer, nullptr, false);
  std::vector<Name> names;
  const bool by_keyspace = std::string_view(work.verb.path) == "flush";
  if (json.is_object() && json.contains("tables"))
    for (const Json& t : json["tables"]) {
      const Name name{t.value("keyspace", ""), by_keyspace ? "" : t.value("table", "")};
      if (by_keyspace && !names.empty() && names.back().keyspace == name.keyspace) continue;
      if (wanted.keyspace.empty() || wanted.keyspace == name.keyspace) names.push_back(name);
    }
  if (names.empty() && !wanted.keyspace.empty())
    return fail(Errc::not_found, "there is no keyspace " + wanted.keyspace + ", or it has no tables");
  return names;
}

int set_bounds(const TableWork& work) {
  Json body;
  std::string told;
  const auto add = [&](const std::string& text, const char* name, const char* verb, const char* every) -> Status {
    if (text.empty()) return {};
    TRY(const uint64_t bound, parse_rate(text));
    body[name] = bound;
    told += verb + (bound == 0 ? std::string("no limit\n") : "at most " + byte_size(bound) + every);
    return {};
  };
  Status read = add(work.rate, "bytes_per_second", "compaction rate: ", " per second\n");
  if (read) read = add(work.budget, "flash_write_budget", "flash write budget: ", " per day\n");
  if (!read) return fail_with(read.error());
  const auto answer = ask_admin(work.admin.address, "POST", "/api/v1/compaction", body.dump());
  if (!answer) return fail_with(answer.error());
  std::fputs((work.admin.json ? *answer : told).c_str(), stdout);
  return kDone;
}

int cancel(const TableWork& work) {
  const auto answer = work.on_ring
                          ? cancel_ring_maintenance(work.admin.address, work.nodes)
                          : ask_admin(work.admin.address, "POST", "/api/v1/compaction", Json{{"cancel", true}}.dump());
  return print_answer(answer, work.admin.json, [](const Json& json) {
    for (const Json& one : json.at("cancelled"))
      std::printf("cancelled %s\n", printable(one.get<std::string>()).c_str());
    if (json.at("cancelled").empty()) std::puts("nothing was running");
  });
}

// What the node found damaged in the tables of one answer.
size_t print_damage(const Json& tables) {
  size_t count = 0;
  for (const Json& table : tables)
    for (const Json& line : table.value("damage", Json::array())) {
      ++count;
      std::fprintf(stderr, "corrupt: %s: %s\n",
                   printable(table.value("keyspace", "") + "." + table.value("table", "")).c_str(),
                   printable(line.is_string() ? line.get<std::string>() : line.dump()).c_str());
    }
  return count;
}

// Returns the number of tables that were repaired without some replica.
size_t report_incomplete(const Json& tables, bool prints) {
  size_t count = 0;
  for (const Json& table : tables) {
    std::string nodes;
    for (const Json& node : table.value("unreachable", Json::array()))
      if (node.is_string()) nodes += (nodes.empty() ? "" : ", ") + node.get<std::string>();
    if (nodes.empty()) continue;
    ++count;
    if (prints)
      std::printf("%s: %s of %s ranges were not compared with %s\n",
                  printable(table.value("keyspace", "") + "." + table.value("table", "")).c_str(),
                  table.value("incomplete_parts", Json()).dump().c_str(), table.value("parts", Json()).dump().c_str(),
                  printable(nodes).c_str());
  }
  return count;
}

int exit_code_of(const TableWork& work, size_t tables, size_t incomplete, size_t damaged) {
  const std::string scrub = work.on_ring ? "ringlet scrub --ring" : "ringlet scrub";
  if (incomplete > 0)
    return fail_with({Errc::unavailable,
                      "the repair of " + std::to_string(incomplete) + " of " + counted(tables, "table") +
                          " is incomplete, because replicas are unreachable. The other replicas were synchronized. Run "
                          "it again when all are up",
                      {}});
  if (damaged > 0 && std::string_view(work.verb.path) == "scrub")
    std::fprintf(stderr, "warning: %s corrupt. The lines above say what became of the rows\n",
                 (counted(damaged, "file") + (damaged == 1 ? " was" : " were")).c_str());
  if (damaged == 0 || !work.verb.fails_on_damage) return kDone;
  return fail_with({Errc::corrupt,
                    counted(damaged, "file") + (damaged == 1 ? " is" : " are") + " corrupt: run `" + scrub +
                        "` to recover the readable data",
                    {}});
}

// Each node's tables count separately.
int run_on_ring(const TableWork& work) {
  if (const Status named = whole_name(work.target); !named) return fail_with(named.error());
  const auto [keyspace, table] = split_name(work.target);
  const auto began = std::chrono::steady_clock::now();
  size_t tables = 0, incomplete = 0, damaged = 0, finished = 0;
  Json nodes = Json::array();
  const Json request = {{"action", work.verb.path}, {"keyspace", keyspace}, {"table", table}, {"all", work.all}};
  const Status rolled = maintain_ring(work.admin.address, work.nodes, request, nodes, [&](const Json& done) {
    ++finished;
    tables += done.size();
    damaged += print_damage(done);
    incomplete += report_incomplete(done, !work.admin.json);
    std::fflush(stdout);
  });
  const double seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count();
  if (work.admin.json) {
    const Json result = {
        {"nodes", nodes}, {"seconds", seconds}, {"error", rolled ? Json() : Json(rolled.error().detail)}};
    std::printf("%s\n", result.dump(-1, ' ', false, Json::error_handler_t::replace).c_str());
  } else if (rolled && incomplete == 0) {
    std::printf("%s %s in %s\n", work.verb.done, counted(finished, "node").c_str(), time_span(seconds).c_str());
  }
  std::fflush(stdout);
  return rolled ? exit_code_of(work, tables, incomplete, damaged) : fail_with(rolled.error());
}

int run(const TableWork& work) {
  if (*work.verb.note != '\0' && isatty(STDERR_FILENO) == 1) std::fprintf(stderr, "%s\n", work.verb.note);
  if (work.cancel) return cancel(work);
  if (work.on_ring) return run_on_ring(work);
  if (!work.rate.empty() || !work.budget.empty()) return set_bounds(work);
  const auto began = std::chrono::steady_clock::now();
  const auto names = names_of(work);
  if (!names) return fail_with(names.error());
  const bool show = isatty(STDERR_FILENO) == 1 && !work.admin.json;
  const bool is_named = !split_name(work.target).second.empty();
  Json done = Json::array();
  size_t damaged = 0;
  for (size_t i = 0; i < names->size(); ++i) {
    Json body = {{"keyspace", (*names)[i].keyspace}, {"table", (*names)[i].table}};
    const std::string full =
        printable((*names)[i].keyspace + ((*names)[i].table.empty() ? "" : ".") + (*names)[i].table);
    if (std::string_view(work.verb.path) == "repair") body["allow_incomplete"] = true;
    if (work.all) body["all"] = true;
    if (i == 0 && !is_named) body["goes_on_with"] = Json{{"keyspace", split_name(work.target).first}};
    const auto answer = [&] {
      const Watch watch(work.admin.address,
                        "[" + std::to_string(i + 1) + "/" + std::to_string(names->size()) + "] " + full, show);
      return ask_admin(work.admin.address, "POST", std::string("/api/v1/") + work.verb.path, body.dump());
    }();
    if (!answer && !is_named && answer.error().code == Errc::not_found) continue;  // dropped meanwhile
    if (!answer) return fail_with(answer.error());
    const Json told = Json::parse(*answer, nullptr, false);
    if (!told.is_object() || !told.contains("done") || !told["done"].is_array())
      return fail_with({Errc::protocol, "this version of ringlet cannot interpret the node's response", {}});
    damaged += print_damage(told["done"]);
    for (const Json& table : told["done"]) done.push_back(table);
  }
  const double seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count();
  const size_t incomplete = report_incomplete(done, !work.admin.json);
  if (work.admin.json)
    std::printf("%s\n", Json{{"done", done}, {"seconds", seconds}}.dump().c_str());
  else if (incomplete == 0)
    std::printf("%s %s in %s\n", work.verb.done, counted(done.size(), "table").c_str(), time_span(seconds).c_str());
  std::fflush(stdout);
  return exit_code_of(work, done.size(), incomplete, damaged);
}

}  // namespace

int work_on_tables(const AdminOptions& admin, const TableVerb& verb) {
  TableWork work;
  work.admin = admin;
  work.verb = verb;
  return run(work);
}

void add_table_work(CommandLine& line, TableVerb verb) {
  Verb* command = line.add_verb(verb.verb, verb.description);
  auto work = std::make_shared<TableWork>();
  work->verb = verb;
  auto* target = command->add_option("table", &work->target, "KEYSPACE.TABLE or KEYSPACE (default: all tables)")
                     ->type_name("TABLE");
  if (verb.takes_all)
    command->add_flag("--all", work->all, "also rewrite sstables that are already in the current format");
  Argument* ring = nullptr;
  if (verb.takes_ring) {
    ring = command->add_flag("--ring", work->on_ring, "do this on every node of the ring, one at a time");
    const Argument* nodes =
        command
            ->add_option("--nodes", &work->nodes,
                         "with --ring, only these nodes: addresses or host IDs, separated by commas")
            ->type_name("LIST")
            ->needs(ring);
    command->checks([nodes]() -> Status {  // an unset shell variable must not select every node
      if (nodes->is_given() && !nodes->is_set()) return fail(Errc::config, "--nodes names no node");
      return {};
    });
  }
  if (verb.takes_rate) {
    auto* rate = command->add_option(
        "--rate", &work->rate,
        "instead of compacting, set the limit on compaction bytes per second, such as 64M; 0 means no limit");
    auto* budget = command->add_option("--flash-write-budget", &work->budget,
                                       "instead of compacting, set the daily write budget beyond which compaction is "
                                       "postponed, such as 2G; 0 means no limit");
    auto* cancel =
        command->add_flag("--cancel", work->cancel,
                          "instead of compacting, cancel any running compact, repair, cleanup, scrub, verify or "
                          "upgradesstables; completed work is not undone");
    for (auto* option : {rate, budget, cancel}) option->excludes(target);
    for (auto* option : {cancel, ring}) option->excludes(rate)->excludes(budget);
  }
  add_admin_options(*command, work->admin);
  command->runs([work] { return run(*work); });
}

}  // namespace ringlet::cli
