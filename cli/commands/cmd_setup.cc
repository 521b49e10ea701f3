// ringlet setup: exports a ring's schema, rules and roles as one file, and applies such a file.
#include <cstdio>
#include <memory>
#include <string>
#include <utility>

#include "cli/client/setup_files.h"
#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/commands/answer.h"
#include "core/base/json.h"
#include "core/base/numbers.h"
#include "core/base/utf8.h"
#include "core/catalog/logins/api_tokens.h"
#include "core/features/fleet/updates/update_file.h"
#include "core/os/os_rng.h"
#include "net/admin/setup/setup_export.h"
#include "net/client/whole_file.h"

namespace ringlet::cli {
namespace {

struct SetupWork {
  AdminOptions admin;
  std::string action, file, secrets, site;
  bool is_dry_run = false, prunes = false;
};

int export_setup_file(const SetupWork& work) {
  return print_answer(ask_admin(work.admin.address, "GET", "/api/v1/setup"), work.admin.json,
                      [](const Json& json) { std::fputs(json.at("file").get<std::string>().c_str(), stdout); });
}

Status show_site_values(const SetupWork& work, const http::SetupTemplate& read) {
  if (work.site.ends_with('*') || !check_site_patterns({work.site}))
    return invalid("--site must be the name of one site, as `ringlet site list` shows it");
  if (!read.values || !work.is_dry_run || work.admin.json) return {};
  for (const std::string& name : read.values->used)
    if (const http::SetupValue* value = read.values->find(name, work.site))
      std::printf("value %s = %s (line %u)\n", printable(name).c_str(),
                  printable(http::toml_value(*value->json)).c_str(), value->line);
  std::fflush(stdout);
  return {};
}

Result<std::string> send_setup_file(const SetupWork& work) {
  TRY(const std::string text, read_setup_text(work.file));
  TRY(const http::SetupTemplate read, http::read_setup_template(text));
  const http::SetupFile& file = read.file;
  if (!work.site.empty()) TRY_STATUS(show_site_values(work, read));
  if (!work.secrets.empty()) TRY_STATUS(whole_path(work.secrets));
  TRY(const auto secrets, read_setup_secrets(file, work.secrets.empty() ? secrets_beside(work.file) : work.secrets));
  Json body;
  body["file"] = text;
  for (const auto& [name, secret] : secrets) body["secrets"][name] = secret;
  if (!work.site.empty() && read.values) body["site"] = work.site;
  body["dry_run"] = work.is_dry_run;
  body["prune"] = work.prunes;
  return ask_admin(work.admin.address, "POST", "/api/v1/setup", body.dump());
}

int fail_in_setup_file(const SetupWork& work, Error error) {
  error.detail = http::with_file_name(error.detail, work.file);
  return fail_with(error);
}

int apply_setup_file(const SetupWork& work) {
  const Result<std::string> answer = send_setup_file(work);
  if (!answer) return fail_in_setup_file(work, answer.error());
  int code = print_answer(answer, work.admin.json, [&work](const Json& json) {
    for (const Json& change : json.at("changes")) std::puts(printable(change.get<std::string>()).c_str());
    for (const Json& note : json.at("notes")) std::printf("note: %s\n", printable(note.get<std::string>()).c_str());
    if (const size_t count = json.at("changes").size(); count == 0)
      std::puts("nothing to change");
    else
      std::printf("%s %s\n", work.is_dry_run ? "would make" : "made", counted(count, "change").c_str());
  });
  if (code != kDone) return code;
  std::fflush(stdout);
  const int read = print_answer(answer, false, [&](const Json& json) {
    for (const Json& missing : json.at("missing_consents"))
      code = fail_in_setup_file(work, Error(Errc::invalid, printable(missing.get<std::string>())));
  });
  return read == kDone ? code : read;
}

int print_token_secret(const SetupWork& /*work*/) {
  std::puts(token_secret(OsRng().secret(kTokenRandomBytes)).c_str());
  return kDone;
}

}  // namespace

void add_setup(CommandLine& line) {
  Verb* command = line.add_verb("setup", "export the schema, rules and roles as one file, or apply such a file");
  auto work = std::make_shared<SetupWork>();
  command->add_option("file", &work->file, "the setup file")->type_name("FILE");
  command
      ->add_option("--secrets", &work->secrets, "the directory of its secret files; default: secrets, beside the file")
      ->type_name("DIR");
  command->add_option("--site", &work->site, "take the values of this site; default: the node's own name at its hub")
      ->type_name("NAME");
  command->add_flag("--dry-run", work->is_dry_run, "show the differences, and change nothing");
  command->add_flag("--prune", work->prunes, "remove the rules that an earlier file created and this one leaves out");
  add_admin_options(*command, work->admin);
  command->add_examples({{"ringlet setup export", "print this node's setup"},
                         {"ringlet setup apply setup.toml --dry-run", "show what the file would change"}});
  command->add_actions(
      work, {{"export", "", "print the setup as TOML, without its secrets", export_setup_file},
             {"apply", "FILE [--secrets --site --dry-run --prune]", "make the ring match a file", apply_setup_file},
             {"token", "", "print a random secret for a token of a setup file", print_token_secret}});
}

}  // namespace ringlet::cli
