// Work on tables through the admin API, table by table so that progress can be seen: what flush, compact, cleanup, scrub,
// upgrade and verify share.
#pragma once

#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/words/command_line.h"

namespace ringlet::cli {

struct TableVerb {
  const char* verb = "";  // as it is typed
  const char* done = "";  // the word for people ("flushed")
  const char* description = "";
  bool takes_all = false;        // --all
  bool takes_rate = false;       // --rate, which changes the bound and does nothing else
  bool fails_on_damage = false;  // exit code 1 where a file is damaged
  const char* path = verb;       // its last part in the admin API
  bool takes_ring = true;        // --ring
  const char* note = "";         // for a person at a terminal
};
void add_table_work(CommandLine& line, TableVerb verb);
int work_on_tables(const AdminOptions& admin, const TableVerb& verb);  // on all of them; the exit code

}  // namespace ringlet::cli
