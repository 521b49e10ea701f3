// What may come next in a CQL statement: keywords of its kind, tables where a table is named, columns of the table that it names. Pure.
#pragma once

#include "cli/shell/schema_names.h"
#include "cli/shell/terminal/line_editor.h"

namespace ringlet::cli {

Completion complete_cql(const std::string& text, size_t cursor, const SchemaNames& names, const std::string& keyspace);

// Where the name of a file begins that the cursor is in: SOURCE 'dir/fi
std::optional<size_t> name_of_file_at(const std::string& text, size_t cursor);

std::vector<std::string> cql_keywords();  // each word that completion knows, in capitals

}  // namespace ringlet::cli
