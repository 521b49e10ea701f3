// When the indexes of a table answer what WHERE asks, so that nobody has to write ALLOW FILTERING. Cassandra's rules: all SAI indexes
// of a table work together; any other one answers its own column, or nothing.
#pragma once

#include "core/cql/plan/restriction.h"

namespace ringlet::cql {

// Does one of them know this column, and what is asked of it?
bool has_index(const Table& table, const Restriction& restriction);

// Do they answer all of these conditions together?
bool indexes_answer(const Table& table, std::span<const Restriction* const> conditions);

// LIKE without ALLOW FILTERING.
bool has_like_index(const Table& table, const Column& column);

// What the table's indexes know of these tests, as they find rows by it (core/data/value_index.h): the most telling ones.
std::vector<ValueCondition> indexed_conditions(const Table& table, std::span<const ColumnTest> tests);

// Has the column filters that clients built, so that `=` asks for the bits of a value?
bool wants_all_bits(const Table& table, const Restriction& restriction);

// How the index of this column reads text, where it does so by rules of its own.
std::optional<TextRules> text_rules(const Table& table, const Restriction& restriction);
// The same for CONTAINS and CONTAINS KEY, each of which has an index of its own.
std::optional<TextRules> element_rules(const Table& table, const Column& column, const RestrictionTest& test);

// Is it one of `conditions`, a range of addresses, and served by an SAI index? See ColumnTest::as_ipv6.
bool compares_as_ipv6(const Table& table, const Restriction& restriction,
                      std::span<const Restriction* const> conditions);

}  // namespace ringlet::cql
