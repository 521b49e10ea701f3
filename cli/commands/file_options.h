// The flags that say how an input file is written. `import` and `dataset build` take the same ones.
#pragma once

#include <string>

#include "cli/transfer/import_source.h"
#include "cli/words/command_line.h"

namespace ringlet::cli {

// The targets must live as long as the verb. They are complete once it has parsed its arguments. `prefix` begins each flag's help.
void add_file_flags(Verb& command, FileOptions& into, const std::string& prefix = "");
void add_encoding_flag(Verb& command, Encoding& into, const std::string& prefix = "");

}  // namespace ringlet::cli
