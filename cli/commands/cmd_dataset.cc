// ringlet dataset: tables that are built elsewhere, and replaced as a whole while they are read.
#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <thread>

#include "cli/client/progress.h"
#include "cli/client/table_facts.h"
#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/commands/answer.h"
#include "cli/commands/file_options.h"
#include "cli/commands/store_options.h"
#include "cli/sizes.h"
#include "cli/transfer/dataset/builder.h"
#include "cli/transfer/dataset/places.h"
#include "core/base/json.h"
#include "core/base/numbers.h"
#include "core/data/data_set.h"

namespace ringlet::cli {
namespace {

struct DatasetCommand {
  AdminOptions admin;
  std::string action, what, where;
  StoreOptions store;
  std::string sha256, rate = "0", every = "10m";
  std::vector<std::string> without;
  bool then_switch = false;
  BuildOptions build;
  std::string memory = "256M", part = "1/1", written = "0";
};

std::string counts_of(const DataSetManifest& manifest) {
  return counted(manifest.rows, "row") + " in " + counted(manifest.partitions, "partition") + ", " +
         counted(manifest.files.size(), "file") + ", " + byte_size(manifest.bytes());
}

int print_sealed(const Result<SealedDataSet>& sealed, bool json) {
  if (!sealed) return fail_with(sealed.error());
  const std::string name = set_name(sealed->id());
  if (json)
    std::printf(
        "{\"name\": \"%s\", \"sha256\": \"%s\", \"rows\": %llu, \"partitions\": %llu, \"files\": %zu, \"bytes\": "
        "%llu}\n",
        name.c_str(), sealed->sha256.c_str(), static_cast<unsigned long long>(sealed->manifest.rows),
        static_cast<unsigned long long>(sealed->manifest.partitions), sealed->manifest.files.size(),
        static_cast<unsigned long long>(sealed->manifest.bytes()));
  else
    std::printf("data set %s: %s\nsha256 %s\n", name.c_str(), counts_of(sealed->manifest).c_str(),
                sealed->sha256.c_str());
  return kDone;
}

int build(const DatasetCommand& command) {
  BuildOptions options = command.build;
  options.table = command.what;
  options.quiet = command.admin.json;
  const auto part = parse_part(command.part);
  if (!part) return fail_with(part.error());
  options.part = part->part;
  options.parts = part->parts;
  const auto memory = parse_size(command.memory);
  if (!memory) return fail_with(memory.error());
  options.memory_bytes = *memory;
  const char* end = command.written.data() + command.written.size();
  if (const auto at = std::from_chars(command.written.data(), end, options.written.raw);
      at.ec != std::errc{} || at.ptr != end)
    return wrong_usage("--timestamp must be a number of microseconds, not '" + command.written + "'");
  const auto built = build_data_set(options);
  if (!built) return fail_with(built.error());
  if (built->replaced > 0)
    std::fprintf(stderr, "dataset build: %s replaced by a later row with the same key\n",
                 counted(built->replaced, "row").c_str());
  if (built->refused > 0) std::fprintf(stderr, "dataset build: %s rejected\n", counted(built->refused, "row").c_str());
  if (options.parts == 1) return print_sealed(seal_data_set(options.out), command.admin.json);
  if (!command.admin.json)
    std::printf("part %u of %u: %s\n", options.part, options.parts, counts_of(built->manifest).c_str());
  return kDone;
}

int publish(const DatasetCommand& command) {
  const auto address = store_address(command.where, command.store);
  if (!address) return fail_with(address.error());
  const Status published = publish_data_set(command.what, *address, command.admin.json);
  return published ? print_sealed(seal_data_set(command.what), command.admin.json) : fail_with(published.error());
}

// --- what a node does with them -----------------------------------------------------------------------------------------

constexpr const char* kPath = "/api/v1/datasets";

Json body_of(const DatasetCommand& command) {
  const auto [keyspace, table] = split_name(command.what);
  return {{"keyspace", keyspace}, {"table", table}};
}

std::string text(const Json& json, const char* name) { return printable(json.at(name).get<std::string>()); }

void print_sets(const Json& answer, const std::string& wanted) {
  std::vector<std::vector<std::string>> rows;
  std::string problems;
  for (const Json& set : answer.at("sets")) {
    const std::string table = text(set, "keyspace") + "." + text(set, "table");
    if (!wanted.empty() && table != wanted) continue;
    std::string state = text(set, "state");
    const auto bytes = set.at("bytes").get<uint64_t>(), done = set.at("bytes_done").get<uint64_t>();
    if (state == "loading" && bytes > 0) state += " " + std::to_string(done * 100 / bytes) + " %";
    std::string behind;
    for (const Json& node : set.at("behind"))
      behind += (behind.empty() ? "" : ", ") + printable(node.get<std::string>());
    rows.push_back({table, text(set, "name"), state, behind, text(set, "source")});
    if (const std::string problem = text(set, "problem"); !problem.empty() && !behind.empty())
      problems += text(set, "name") + ": " + problem + "; the node will retry\n";
  }
  std::fputs(text_table({"table", "data set", "state", "waiting for", "source"}, rows).c_str(), stdout);
  for (const Json& follow : answer.value("follows", Json::array())) {
    const std::string table = text(follow, "keyspace") + "." + text(follow, "table"), problem = text(follow, "problem");
    if (!wanted.empty() && table != wanted) continue;
    std::printf("%s follows %s, checking every %s\n", table.c_str(), text(follow, "source").c_str(),
                rough_span(follow.at("every_seconds").get<double>()).c_str());
    if (!problem.empty()) problems.append(table).append(": the last check failed: ").append(problem).append("\n");
  }
  std::fputs(problems.c_str(), stderr);
}

int ask(const DatasetCommand& command, const char* method, const std::string& path, const Json& body,
        const char* done) {
  return print_answer(
      ask_admin(command.admin.address, method, path, body.dump()), command.admin.json,
      [&](const Json& answer) { std::printf(done, command.what.c_str(), text(answer, "name").c_str()); });
}

// Looks until the node has all of it. Ends with the first problem: the node goes on by itself.
Status wait_until_ready(const DatasetCommand& command, const std::string& name) {
  constexpr int kQuietPollsMax = 25;  // after this node has all of it
  Progress progress("dataset load", command.admin.json);
  for (int polls = 0;;) {
    const auto answer = ask_admin(command.admin.address, "GET", kPath);
    progress.clear();
    if (!answer) return fail(answer.error());
    const Json json = Json::parse(*answer, nullptr, false);
    const Json* found = nullptr;
    for (const Json& set : json.at("sets"))
      if (set.at("name") == name) found = &set;
    if (found == nullptr) return fail(Errc::invalid, "the data set " + name + " was removed while it was loading");
    const auto is_named = [&](const Json& node) {
      return std::ranges::count(command.without, node.get<std::string>()) > 0;
    };
    if (found->at("state") != "loading" ||
        std::all_of(found->at("behind").begin(), found->at("behind").end(), is_named))
      return {};
    if (const std::string problem = text(*found, "problem"); !problem.empty())
      return fail(Errc::io, problem + "; the node will retry: see `ringlet dataset list`");
    if (found->at("bytes_done") == found->at("bytes") && ++polls == kQuietPollsMax)
      std::fprintf(stderr,
                   "waiting for the nodes %s; --without ADDRESS goes on without one. If you interrupt this command, "
                   "the load continues, but `ringlet dataset switch` is left to you\n",
                   printable(found->at("behind").dump()).c_str());
    progress.update(found->at("bytes_done").get<uint64_t>(), found->at("bytes").get<uint64_t>(), 0);
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
  }
}

int switch_to(const DatasetCommand& command, const std::string& name) {
  Json body = body_of(command);
  body["name"] = name;
  body["without"] = command.without;
  return ask(command, "POST", std::string(kPath) + "/switch", body, "%s now serves the data set %s\n");
}

int load(const DatasetCommand& command) {
  const auto rate = parse_rate(command.rate);
  if (!rate) return fail_with(rate.error());
  Json body = body_of(command);
  const bool follows = command.action == "follow";  // then a symbolic link stays one, since it may be pointed elsewhere
  char* whole = !follows && !command.where.contains("://") ? realpath(command.where.c_str(), nullptr) : nullptr;
  const Status added = add_store(body, "source", whole != nullptr ? whole : command.where, command.store);
  std::free(whole);
  if (!added) return fail_with(added.error());
  body["bytes_per_second"] = *rate;
  if (follows) {
    const auto every = parse_seconds(command.every);
    if (!every) return wrong_usage("--every must be a time such as 10m or 1h");
    if (!command.sha256.empty()) return wrong_usage("--sha256 names one data set, so it cannot be used with follow");
    body["every_seconds"] = *every;
    return ask(command, "POST", std::string(kPath) + "/follow", body,
               "%s follows the location, which now has the data set %s\n");
  }
  body["sha256"] = command.sha256;
  const auto answer = ask_admin(command.admin.address, "POST", kPath, body.dump());
  if (!answer) return fail_with(answer.error());
  const std::string name = Json::parse(*answer, nullptr, false).at("name").get<std::string>();
  if (const Status ready = wait_until_ready(command, name); !ready) return fail_with(ready.error());
  if (command.then_switch) return switch_to(command, name);
  return print_answer(answer, command.admin.json, [&](const Json&) {
    std::printf("the data set %s is ready: ringlet dataset switch %s\n", name.c_str(), command.what.c_str());
  });
}

Status check(const DatasetCommand& command) {
  if (command.action == "list" || command.action == "seal" || command.action == "publish" ||
      TableName::parse(command.what))
    return {};
  return fail(Errc::config, "the table must be given as KEYSPACE.TABLE, not '" + command.what + "'");
}

int list(const DatasetCommand& command) {
  return print_answer(ask_admin(command.admin.address, "GET", kPath), command.admin.json,
                      [&](const Json& answer) { print_sets(answer, command.what); });
}

int seal(const DatasetCommand& command) { return print_sealed(seal_data_set(command.what), command.admin.json); }
int switch_set(const DatasetCommand& command) { return switch_to(command, command.where); }

int unfollow(const DatasetCommand& command) {
  return print_answer(
      ask_admin(command.admin.address, "DELETE", std::string(kPath) + "/follow", body_of(command).dump()),
      command.admin.json, [&](const Json&) { std::printf("%s follows no location\n", command.what.c_str()); });
}

int roll_back(const DatasetCommand& command) {
  return ask(command, "POST", std::string(kPath) + "/rollback", body_of(command),
             "%s was rolled back to the data set %s\n");
}

int remove(const DatasetCommand& command) {
  Json body = body_of(command);
  body["name"] = command.where;
  return ask(command, "DELETE", kPath, body, "%s: removed the data set %s\n");
}

}  // namespace

void add_dataset(CommandLine& line) {
  Verb* command = line.add_verb("dataset", "build read-only tables offline and replace their contents atomically");
  auto work = std::make_shared<DatasetCommand>();
  command->add_option("what", &work->what, "KEYSPACE.TABLE; for seal and publish, DIR is the data set's directory")
      ->type_name("TABLE");
  command
      ->add_option("where", &work->where,
                   "for publish, load and follow, a directory, s3://BUCKET/PREFIX or https://HOST/PATH; for switch and "
                   "remove, NAME is the data set's name or a prefix of it")
      ->type_name("PLACE");
  command->add_option("--sha256", &work->sha256,
                      "the checksum printed by build or seal; any other data set is rejected");
  command->add_option("--rate", &work->rate,
                      "limit on the bytes per second that each node downloads; 0 means no limit");
  command->add_option("--without", &work->without, "nodes not to wait for; reads avoid them until they have caught up")
      ->type_name("ADDRESS");
  command->add_option("--every", &work->every, "time between checks of the location")->type_name("TIME");
  add_store_options(*command, work->store);
  command->add_flag("--switch", work->then_switch, "switch as soon as the data set is ready");
  command->add_option("--schema", &work->build.schema_file, "file with the table's CREATE TABLE statement")
      ->type_name("FILE");
  command
      ->add_option("--from", &work->build.from,
                   "input as CSV with a header, JSON or Parquet; a comma-separated list of files, or "
                   "a directory")
      ->type_name("FILE");
  command->add_option("--out", &work->build.out, "output directory")->type_name("DIR");
  command
      ->add_option("--part", &work->part,
                   "build only one part; 2/3 is the second of three, and parts can be built on different machines")
      ->type_name("I/N");
  command->add_option("--memory", &work->memory, "memory limit");
  command->add_option("--temp", &work->build.temp, "directory for temporary sort files (default: --out)")
      ->type_name("DIR");
  command->add_option("--timestamp", &work->written,
                      "write time of the rows in microseconds, as returned by writetime()");
  command->add_option("--format-version", &work->build.format_version,
                      "1 makes larger files that nodes of release 0.1.0 can load too");
  command->add_option("--max-errors", &work->build.errors_max, "number of rejected rows to tolerate");
  add_file_flags(*command, work->build.file, "");
  const std::string file = command->flags_after("--max-errors"), store = kStoreFlags;
  add_admin_options(*command, work->admin);
  command->add_examples(
      {{"ringlet dataset build shop.prices --schema shop.cql --from prices.csv --out prices-monday",
        "build a data set on this machine"},
       {"ringlet dataset build shop.prices --schema shop.cql --from prices/ --out /share/monday --part 1/4",
        "build one of four parts; when all are done, run ringlet dataset seal /share/monday"},
       {"ringlet dataset load shop.prices /share/monday --switch",
        "load it and switch atomically, without interrupting reads"},
       {"ringlet dataset rollback shop.prices", "return to the previous data set"}});
  command->checks([work] { return check(*work); });
  command->add_actions(
      work,
      {{"list", "[TABLE]", "list the data sets", list, "status"},
       {"build",
        "TABLE --schema --from --out [--part --memory --temp --timestamp --format-version --max-errors " + file + "]",
        "create a data set from CSV, JSON lines or Parquet, on any machine", build},
       {"seal", "DIR", "finish a data set that was built in parts", seal},
       {"publish", "DIR PLACE [" + store + "]", "copy a data set to a directory, S3 or a web server", publish},
       {"load", "TABLE PLACE [--switch --sha256 --rate --without " + store + "]", "make the nodes download a data set",
        load, "add"},
       {"switch", "TABLE [NAME --without]", "serve a data set as the table's contents", switch_set},
       {"rollback", "TABLE", "switch to the previous data set", roll_back},
       {"follow", "TABLE PLACE [--every --rate " + store + "]", "load and switch to each new data set at a location",
        load},
       {"unfollow", "TABLE", "stop following a location", unfollow},
       {"remove", "TABLE [NAME]", "delete a data set from the nodes", remove}});
  command->tolerate(kEveryArgument);
}

}  // namespace ringlet::cli
