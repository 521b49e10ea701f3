// What every verb's file offers to main: it adds itself to the command line, and what it runs returns the exit code.
#pragma once

#include <string>

#include "cli/words/command_line.h"
#include "core/base/result.h"

namespace ringlet::cli {

inline constexpr int kDone = 0, kFailed = 1, kWrongUsage = 2;

void add_serve(CommandLine& line);
void add_status(CommandLine& line);
void add_alert(CommandLine& line);
void add_ring(CommandLine& line);
void add_invite(CommandLine& line);
void add_decommission(CommandLine& line);
void add_log(CommandLine& line);
void add_tables(CommandLine& line);
void add_flush(CommandLine& line);
void add_compact(CommandLine& line);
void add_cleanup(CommandLine& line);
void add_repair(CommandLine& line);
void add_scrub(CommandLine& line);
void add_upgrade(CommandLine& line);
void add_verify(CommandLine& line);
void add_clock(CommandLine& line);
void add_role(CommandLine& line);
void add_setup(CommandLine& line);
void add_token(CommandLine& line);
void add_site(CommandLine& line);
void add_hub(CommandLine& line);
void add_cert(CommandLine& line);
void add_snapshot(CommandLine& line);
void add_backup(CommandLine& line);
void add_diagnose(CommandLine& line);
void add_rollout(CommandLine& line);
void add_job(CommandLine& line);
void add_dataset(CommandLine& line);
void add_lake(CommandLine& line);
void add_restore(CommandLine& line);
void add_uplink(CommandLine& line);
void add_rollup(CommandLine& line);
void add_retention(CommandLine& line);
void add_grant(CommandLine& line);
void add_tile(CommandLine& line);
void add_display(CommandLine& line);
void add_mqtt(CommandLine& line);
void add_cql(CommandLine& line);
void add_import(CommandLine& line);
void add_export(CommandLine& line);
void add_report(CommandLine& line);
void add_compare(CommandLine& line);
void add_sstable(CommandLine& line);
void add_inspect(CommandLine& line);
void add_firmware(CommandLine& line);
void add_gateway(CommandLine& line);
void add_manual(CommandLine& line);
void add_words(CommandLine& line);

// One line on stderr: what, where and what to do. The exit code: kWrongUsage for Errc::config, which is what a person set.
int fail_with(const Error& error);
int wrong_usage(const std::string& what);
int no_such_command(const CommandLine& line, const std::string& name);

Usage usage_of(const CommandLine& line);  // of the whole command
size_t help_width();                      // as wide as the terminal, and readable
std::string version_text();

}  // namespace ringlet::cli
