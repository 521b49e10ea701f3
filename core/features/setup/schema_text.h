// The schema as the statements of a setup file. Pure.
//
// Always holds
//   - options that have their defaults are left out, and so is everything that a node creates by itself
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/data/original_names.h"
#include "core/data/schema.h"

namespace ringlet::setup {

struct Definition {
  std::string_view section;  // keyspace, type, table or index
  std::string cql;
  OriginalNames names = {};  // of a table
};
std::vector<Definition> definitions_of(const Schema& schema);  // each after those that it needs

bool is_exported(const Keyspace& keyspace);
bool is_exported(const Table& table);

// Every option with its value in CQL, by name.
using OptionTexts = std::map<std::string, std::string>;
OptionTexts options_of(const Keyspace& keyspace);
OptionTexts options_of(const Table& table);

}  // namespace ringlet::setup
