// ringlet rollout: offers a firmware update or a setup to a hub's sites, signs setups, and gives or withdraws a site's permission.
#include <cstdio>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/commands/answer.h"
#include "cli/commands/setup_signing.h"
#include "cli/gateway/firmware_client.h"
#include "cli/sizes.h"
#include "core/base/json.h"
#include "core/base/numbers.h"

namespace ringlet::cli {
namespace {

constexpr const char *kRolloutsPath = "/api/v1/rollouts", *kHubUpdatesPath = "/api/v1/hub/updates";

struct RolloutWork {
  AdminOptions admin;
  std::string action = "list", what, sites, silent, trial;
  std::optional<uint32_t> share, max_failed;
  SetupSigning signing;
};

std::string rollout_word(const Json& json, const char* name) {
  const Json& value = json.at(name);
  return printable(value.is_string() ? value.get<std::string>() : value.dump());
}

void print_rollouts(const Json& json) {
  if (json.at("rollouts").empty()) std::puts("this node offers no update");
  for (const Json& rollout : json.at("rollouts")) {
    std::string to = rollout.at("share") == 0 ? "" : rollout_word(rollout, "share") + "% of the sites";
    for (const Json& site : rollout.at("listed")) to += (to.empty() ? "" : ", ") + printable(site.get<std::string>());
    const std::string stopped = rollout_word(rollout, "stopped");
    const bool is_setup = rollout.at("board") == "setup";
    std::string name = "version " + rollout_word(rollout, "version") + " for " + rollout_word(rollout, "board");
    if (is_setup)
      name = "setup revision " + rollout_word(rollout, "version") + " (ID " + rollout_word(rollout, "id") + ")";
    if (is_setup && rollout.at("share") != 0 && rollout.at("signed_for") != Json::array({"*"}))
      to += ", as far as it is signed for them: " + rollout_word(rollout, "signed_for");
    std::printf("%s %s%s\n", name.c_str(),
                stopped.empty() ? "is offered to " : "is STOPPED: ", (stopped.empty() ? to : stopped).c_str());
    std::vector<std::vector<std::string>> rows;
    for (const Json& site : rollout.at("sites")) {
      rows.emplace_back();
      for (const char* name : {"site", "state", "percent", "detail"}) rows.back().push_back(rollout_word(site, name));
      if (site.value("on_trial", false)) rows.back()[1] = "on trial";
    }
    if (!rows.empty())
      std::fputs(text_table({"site", "state", "% downloaded", "detail"}, rows).c_str(), stdout);
    else if (stopped.empty())
      std::puts(
          is_setup
              ? "a site gets it with its next report, if it runs with --hub-setup-key"
              : "a site gets it with its next report, if it allows updates and runs an older system on that board");
  }
}

void print_hub_updates(const Json& json) {
  std::printf("this site's gateways %s updates from its hub\n",
              json.at("allowed") == true ? "install" : "do not install");
  if (json.at("version") != "")
    std::printf("version %s: %s, %s%% downloaded. %s\n", rollout_word(json, "version").c_str(),
                rollout_word(json, "state").c_str(), rollout_word(json, "percent").c_str(),
                rollout_word(json, "detail").c_str());
}

Result<std::string> upload_to_hub(const RolloutWork& work) {
  std::string id;
  const FirmwareClient hub([&](const char* method, const std::string& path, const std::string& piece) {
    auto answer = ask_admin(work.admin.address, method, "/api/v1" + path + "&id=" + id, piece);
    if (answer) id = rollout_word(Json::parse(*answer), "id");
    return answer;
  });
  TRY_STATUS(hub.upload(work.what, "/rollouts/file", true));
  return id;
}

Result<std::string> rollout_id(const RolloutWork& work) {
  TRY(const std::string text, ask_admin(work.admin.address, "GET", kRolloutsPath));
  if (work.action == "add") return upload_to_hub(work);
  const Json rollouts = Json::parse(text).at("rollouts");
  std::vector<std::string> ids;
  for (const Json& rollout : rollouts)
    if (work.what.empty() || rollout.at("board") == work.what || rollout.at("id") == work.what)
      ids.push_back(rollout_word(rollout, "id"));
  if (ids.size() == 1) return ids.front();
  if (!ids.empty())
    return invalid("the hub offers several updates; name the board, or a setup's ID: ringlet rollout " + work.action +
                   " BOARD");
  return fail(Errc::not_found, "the hub offers no such update; `ringlet rollout list` lists its updates");
}

int list(const RolloutWork& work) {
  return print_answer(ask_admin(work.admin.address, "GET", kRolloutsPath), work.admin.json, print_rollouts);
}

int show_permission(const RolloutWork& work) {
  return print_answer(ask_admin(work.admin.address, "GET", kHubUpdatesPath), work.admin.json, print_hub_updates);
}

int set_permission(const RolloutWork& work) {
  const Json body = {{"allowed", work.action == "allow"}};
  return print_answer(ask_admin(work.admin.address, "POST", kHubUpdatesPath, body.dump()), work.admin.json,
                      print_hub_updates);
}

// A hub without trials would ignore the member, or call it unknown after the upload.
Status check_hub_has_trials(const RolloutWork& work) {
  TRY(const std::string routes, ask_admin(work.admin.address, "GET", "/api/v1/openapi.json"));
  if (routes.contains("\"trial_s\"")) return {};
  return invalid("the hub's release is too old for trials; upgrade the hub, or leave out --trial");
}

int change(const RolloutWork& work) {
  const Result<uint64_t> trial_s = work.trial == "off" || work.trial == "0" ? uint64_t{0} : parse_seconds(work.trial);
  if (!work.trial.empty() && !trial_s) return wrong_usage("--trial must be a time such as 5m or 2h, or off");
  if (const Status known = work.trial.empty() ? Status{} : check_hub_has_trials(work); !known)
    return fail_with(known.error());
  const auto id = rollout_id(work);
  if (!id) return fail_with(id.error());
  Json body = {{"action", work.action == "add" ? "offer" : work.action}, {"id", *id}};
  if (work.share) body["share"] = *work.share;
  if (work.max_failed) body["max_failed"] = *work.max_failed;
  if (!work.silent.empty()) body["silent_s"] = parse_seconds(work.silent).value_or(0);
  if (!work.trial.empty()) body["trial_s"] = *trial_s;
  for (const std::string& site : split_list(work.sites)) body["sites"].push_back(printable(site));
  return print_answer(ask_admin(work.admin.address, "POST", kRolloutsPath, body.dump()), work.admin.json,
                      print_rollouts);
}

int add(const RolloutWork& work) {
  if (!work.share && work.sites.empty())
    return wrong_usage("rollout add requires --share or --sites: ringlet rollout add FILE --share 10");
  if (!work.silent.empty() && !parse_seconds(work.silent))
    return wrong_usage("--silent must be a time such as 30m or 2h");
  return change(work);
}

int print_signing_key(const RolloutWork& work) {
  const auto key = ensure_signing_key(work.what);
  if (!key) return fail_with(key.error());
  std::puts((work.admin.json ? Json{{"public_key", *key}}.dump() : *key).c_str());
  return kDone;
}

SetupSigning signing_of(const RolloutWork& work) {
  SetupSigning signing = work.signing;
  signing.file = work.what;
  signing.sites = split_list(work.sites);
  return signing;
}

std::string sites_text(const RolloutWork& work) { return work.sites == "*" ? "all sites" : work.sites; }

int sign_for_sites(const RolloutWork& work) {
  const auto setup = sign_setup_file(signing_of(work));
  if (!setup) return fail_with(setup.error());
  for (const std::string& note : setup->notes) std::fprintf(stderr, "note: %s\n", printable(note).c_str());
  const std::string text = "signed revision " + std::to_string(setup->revision) + " for " + sites_text(work) +
                           (setup->variants > 1 ? ", and checked " + counted(setup->variants, "variant") : "");
  const Json json = {{"revision", setup->revision}, {"variants", setup->variants}};
  std::puts((work.admin.json ? json.dump() : text).c_str());
  return kDone;
}

int endorse_for_sites(const RolloutWork& work) {
  const auto key = endorse_key_file(signing_of(work));
  if (!key) return fail_with(key.error());
  const std::string text = "endorsed the key " + *key + " for " + sites_text(work);
  std::puts((work.admin.json ? Json{{"key", *key}}.dump() : text).c_str());
  return kDone;
}

}  // namespace

void add_rollout(CommandLine& line) {
  Verb* command = line.add_verb("rollout", "update the firmware or the setup of a hub's sites");
  auto work = std::make_shared<RolloutWork>();
  command->add_option(
      "file", &work->what,
      "the file; for set, remove, stop and resume, the board or a setup's ID, if the hub offers several");
  command->add_option("--share", &work->share, "offer it to this share of the sites")
      ->type_name("PERCENT")
      ->between(1, 100);
  command
      ->add_option(
          "--sites", &work->sites,
          "offer it to these sites, separated by commas; for sign and endorse, also patterns such as store-* or *")
      ->type_name("NAMES");
  command
      ->add_option("--max-failed", &work->max_failed,
                   "stop when more than this share of the sites that began to install have failed")
      ->type_name("PERCENT")
      ->between(0, 100)
      ->preset("10");
  command->add_option("--silent", &work->silent, "a site that has not finished after this time has failed")
      ->type_name("TIME")
      ->preset("1h");
  command
      ->add_option("--trial", &work->trial,
                   "how long a site must work before it counts as done, or off; default: the time between its reports")
      ->type_name("TIME");
  command
      ->add_option("--signing-key", &work->signing.key_file,
                   "the private key from `ringlet rollout key`; for endorse, the offline one")
      ->type_name("FILE");
  command
      ->add_option("--endorsement", &work->signing.endorsement_file,
                   "from `ringlet rollout endorse`: lets sites replace their key with the one that signs")
      ->type_name("FILE");
  command->add_option("--out", &work->signing.out, "where to write the signed setup or the endorsement")
      ->type_name("FILE");
  command
      ->add_option("--revision", &work->signing.revision,
                   "the setup's revision, instead of the one in its file, or that of the endorsement")
      ->type_name("N");
  add_admin_options(*command, work->admin);
  command->add_examples({{"ringlet rollout add ringlet-x86-64.update --share 10", "update a tenth of the sites"},
                         {"ringlet rollout allow", "let the hub update and reboot this site's gateways"}});
  command->add_actions(
      work,
      {{"list", "", "on a hub: list the updates and their sites", list},
       {"add", "FILE [--share --sites --max-failed --silent --trial]",
        "on a hub: offer an update or a signed setup, or change who gets it", add, "offer"},
       {"set", "[BOARD] --trial", "on a hub: change the length of the trial, also for sites that are on it", change},
       {"remove", "[BOARD]", "on a hub: delete an update", change},
       {"stop", "[BOARD]", "on a hub: stop offering an update", change},
       {"resume", "[BOARD] [--trial]", "on a hub: offer a stopped update again", change},
       {"key", "FILE", "print the public half of a key for signing setups, and create the key if it is missing",
        print_signing_key},
       {"sign", "FILE --signing-key --sites --out [--revision --endorsement]", "sign a setup file for these sites",
        sign_for_sites},
       {"endorse", "FILE --signing-key --sites --revision --out",
        "with the offline key, let the public key in FILE replace the signing key of these sites", endorse_for_sites},
       {"allow", "", "on a site: install the hub's updates", set_permission},
       {"forbid", "", "on a site: do not install the hub's updates", set_permission},
       {"status", "", "on a site: show the permission and an update's progress", show_permission}});
}

}  // namespace ringlet::cli
