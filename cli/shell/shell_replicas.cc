// SHOW REPLICAS: who holds a token, as cqlsh says it. Reckoned here from the ring and the replication that system tables tell of, with
// the database's own placement, for Cassandra's nodes as for ours.
#include <charconv>
#include <cstdio>

#include "cli/client/cell_text.h"
#include "cli/client/text_table.h"
#include "cli/shell/shell.h"
#include "core/replication/rules/placement.h"

namespace ringlet::cli {
namespace {

// The texts in a set or map of texts.
std::vector<std::string> texts_in(const CqlRows& rows, size_t row, size_t column) {
  std::vector<std::string> texts;
  const auto& cell = rows.rows[row][column];
  if (!cell) return texts;
  for (const CqlWord& word : cql_words(show_cell(*rows.columns[column].type, *cell)))
    if (word.kind == CqlWord::Kind::string) texts.push_back(word.text);
  return texts;
}

std::optional<Token> token_of_text(std::string_view text) {
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return Token{number};
}

void add_nodes(const CqlRows& rows, std::vector<RingNode>& nodes) {
  for (size_t row = 0; row < rows.rows.size(); ++row) {
    const auto& cells = rows.rows[row];
    RingNode node;
    node.id = random_uuid(0, nodes.size() + 1);
    if (cells[0]) node.address = show_cell(*rows.columns[0].type, *cells[0]);
    node.data_center = cells[1].value_or("");
    node.rack = cells[2].value_or("");
    for (const std::string& text : texts_in(rows, row, 3))
      if (const auto token = token_of_text(text)) node.tokens.push_back(*token);
    nodes.push_back(std::move(node));
  }
}

}  // namespace

Status Shell::show_replicas(Words words) {
  const bool negative = !words.empty() && words[0].is_mark('-');
  if (negative) words = words.subspan(1);
  const auto token = words.empty() ? std::nullopt : token_of_text((negative ? "-" : "") + words[0].text);
  if (!token || words.size() > 2) return fail(Errc::invalid, "usage: SHOW REPLICAS TOKEN [KEYSPACE]");
  const std::string keyspace = words.size() == 2 ? words[1].text : session_.keyspace();
  if (keyspace.empty()) return fail(Errc::invalid, "a keyspace is required: SHOW REPLICAS TOKEN KEYSPACE");
  std::string quoted = keyspace;
  for (size_t at = 0; (at = quoted.find('\'', at)) != std::string::npos; at += 2) quoted.insert(at, 1, '\'');
  TRY(const CqlRows found,
      ask("SELECT replication FROM system_schema.keyspaces WHERE keyspace_name = '" + quoted + "'"));
  if (found.rows.empty()) return fail(Errc::not_found, "there is no keyspace " + keyspace);
  std::map<std::string, std::string> replication;
  const std::vector<std::string> texts = texts_in(found, 0, 0);
  for (size_t i = 0; i + 1 < texts.size(); i += 2) replication[texts[i]] = texts[i + 1];

  std::vector<RingNode> nodes;
  for (const char* table : {"system.local", "system.peers"}) {
    TRY(const CqlRows rows, ask(std::string("SELECT rpc_address, data_center, rack, tokens FROM ") + table));
    add_nodes(rows, nodes);
  }
  TRY(const RingRef ring, Ring::make(RingVersion{1}, std::move(nodes)));
  const Placement placement(ring, std::move(replication));
  std::string names;
  for (const NodeIndex node : placement.replicas_of(*token).owners)
    names += (names.empty() ? "'" : ", '") + ring->node(node).address + "'";
  std::printf("[%s]\n", printable(names).c_str());
  return {};
}

}  // namespace ringlet::cli
