#include "core/features/dataset/data_set_plan.h"

#include <doctest/doctest.h>

#include "core/data/data_set.h"

namespace ringlet {
namespace {

Table made_of(const std::string& column) {
  Table table;
  table.keyspace = "ks";
  table.name = "t";
  table.partition_key = {{ColumnId{1}, "k", native_type(TypeKind::int_), ColumnKind::partition_key}};
  table.regulars = {{ColumnId{2}, column, native_type(TypeKind::text), ColumnKind::regular}};
  return table;
}

Bytes hash_of(char letter) { return Bytes(32, letter); }

RingRef ring_of_three(uint64_t version) {
  std::vector<RingNode> nodes(3);
  for (uint8_t n = 0; n < 3; ++n) {
    nodes[n].id = Uuid{{n}};
    nodes[n].address = "node" + std::to_string(n);
    nodes[n].tokens = {Token{INT64_MIN / 2 + static_cast<int64_t>(n) * (INT64_MAX / 2)}};
  }
  return *Ring::make(RingVersion{version}, nodes);
}

// A catalog with an ordinary table, and what is done with its data sets.
struct Scene {
  Scene() {
    Table table = made_of("v");
    table.id = random_uuid(1, 2);
    table.options.comment = "mine";
    change({{}, {PutKeyspace{"ks", {{"class", "SimpleStrategy"}, {"replication_factor", "2"}}}}});
    change({schema->version, {PutTable{std::make_shared<Table>(table)}}});
  }
  void change(const CatalogCommand& command) {
    auto next = apply(*schema, command);
    REQUIRE(next);
    schema = *next;
  }
  Result<CatalogCommand> load(char letter, const std::string& column = "v") const {
    DataSetManifest manifest;
    manifest.table = std::make_shared<Table>(made_of(column));
    return plan_load(*schema, {"ks", "t", "/place", hash_of(letter), 0}, manifest);
  }
  void put(char letter, DataSetNote::Stage before = DataSetNote::Stage::kept) {
    if (const auto loaded = load(letter)) change(*loaded);
    const auto next = schema->table(data_set_id(hash_of(letter)));
    REQUIRE(next);
    change(*plan_switch(*schema, *next, before));
  }
  std::string in_use() const { return set_name(schema->table("ks", "t")->id); }

  SchemaRef schema = std::make_shared<Schema>();
};

}  // namespace

TEST_SUITE("data set plan") {
  TEST_CASE("a note survives encode then decode, in these bytes") {
    const DataSetNote note{DataSetNote::Stage::refused, "/a", "hash", 300, {Uuid{{1}}}, 7};
    CHECK_EQ(to_hex(encode_note(note)), "0102022f610468617368812c070101000000000000000000000000000000");
    Table table;
    table.options.extensions[std::string(kNoteExtension)] = encode_note(note);
    const auto read = note_of(table);
    REQUIRE(read);
    CHECK_EQ(encode_note(*read), encode_note(note));
    for (size_t n = 0; n < encode_note(note).size(); ++n) {
      table.options.extensions[std::string(kNoteExtension)] = encode_note(note).substr(0, n);
      CHECK_FALSE(note_of(table));
    }
  }

  TEST_CASE("a note with nodes that were left out is of version 2, in these bytes") {
    const DataSetNote note{.ring = 7, .left_out = {Uuid{{2}}}};
    CHECK_EQ(to_hex(encode_note(note)), "020000000007000102000000000000000000000000000000");
    Table table;
    table.options.extensions[std::string(kNoteExtension)] = encode_note(note);
    CHECK(note_of(table).value().left_out == note.left_out);
  }

  TEST_CASE(
      "a switch leaves out named nodes alone, never all of a range, and until they have their part of this ring") {
    Scene scene;
    const RingRef ring = ring_of_three(5);
    const auto node = [&](size_t n) { return ring->nodes()[n].id; };
    const TableId id = data_set_id(hash_of('a'));
    const auto left_out = [&](std::vector<std::string> without) {
      return nodes_to_leave_out(*scene.schema, *scene.schema->table(id), ring, node(0), without);
    };
    const auto behind = [&] { return nodes_behind(*scene.schema->table(id), ring, node(0)); };
    scene.change(*scene.load('a'));
    scene.change(plan_ready(*scene.schema, id, node(0), ring));
    CHECK(left_out({"node1", "node2"}).error().detail.contains("no node has the rows"));
    scene.change(plan_ready(*scene.schema, id, node(2), ring));
    CHECK(left_out({"node2"}).error().detail.ends_with("--without node1"));
    CHECK(left_out({"node1", "node2"}).value() == std::set{node(1)});
    scene.change(*plan_switch(*scene.schema, *scene.schema->table(id), DataSetNote::Stage::kept, {node(1)}));
    scene.put('b');  // the set that is kept remembers
    CHECK_EQ(behind(), std::vector<std::string>{"node1"});
    CHECK(plan_ready(*scene.schema, id, node(1), ring_of_three(4)).changes.empty());
    scene.change(plan_ready(*scene.schema, id, node(1), ring));
    CHECK(behind().empty());
  }

  TEST_CASE("a switch keeps the table's options and the set before, and the next one lets go what was kept") {
    Scene scene;
    const std::string ordinary = scene.in_use();
    const Uuid told = scene.schema->version_uuid;
    scene.put('a');
    CHECK_EQ(scene.in_use(), "616161616161");
    CHECK_EQ(scene.schema->table("ks", "t")->options.comment, "mine");
    CHECK_EQ((*set_to_go_back_to(*scene.schema, "ks", "t"))->name, "t@" + ordinary);
    CHECK_FALSE(scene.schema->table("ks", "t@" + ordinary));  // no statement reaches it
    scene.put('b');
    REQUIRE_EQ(sets_beside(*scene.schema, "ks", "t").size(), 1);
    CHECK_EQ((*set_to_go_back_to(*scene.schema, "ks", "t"))->name, "t@616161616161");
    CHECK_EQ(scene.schema->version_uuid, told);  // drivers see no change of the schema
  }

  TEST_CASE("what was rolled back is not taken for the next set") {
    Scene scene;
    scene.put('a');
    scene.put('b');
    const auto before = set_to_go_back_to(*scene.schema, "ks", "t");
    REQUIRE(before);
    scene.change(*plan_switch(*scene.schema, **before, DataSetNote::Stage::refused));
    CHECK_EQ(scene.in_use(), "616161616161");
    CHECK_EQ(set_to_use(*scene.schema, "ks", "t", "").error().code, Errc::not_found);
    CHECK_EQ(set_to_go_back_to(*scene.schema, "ks", "t").error().code, Errc::not_found);
    CHECK_FALSE(scene.load('b'));
    CHECK(set_to_use(*scene.schema, "ks", "t", "6262"));
  }

  TEST_CASE("a set with other columns is refused, and loading the one in use changes nothing") {
    Scene scene;
    CHECK(scene.load('a', "w").error().detail.ends_with(
        "column 'v' is missing in one of them, or differs in type, kind or order"));
    scene.put('a');
    CHECK(scene.load('a').value().changes.empty());  // a nightly job may find the same set again
    CHECK_FALSE(plan_remove(*scene.schema, "ks", "t", "6161"));
  }

  TEST_CASE("a node of a ring fetches the files that its ranges touch, and all nodes together every one") {
    const RingRef ring = ring_of_three(5);
    const auto& nodes = ring->nodes();
    DataSetManifest manifest;
    manifest.bits = 4;
    for (uint32_t bucket = 0; bucket < 16; ++bucket) manifest.files.push_back({bucket, 1, 1, std::string(64, 'a')});
    const std::map<std::string, std::string> one_copy{{"class", "SimpleStrategy"}, {"replication_factor", "1"}};
    std::set<uint32_t> all;
    for (const RingNode& node : nodes) {
      const auto mine = files_for(node.id, manifest, ring, one_copy);
      CHECK_LT(mine.size(), 11);
      for (const DataSetFile& file : mine) all.insert(file.bucket);
    }
    CHECK_EQ(all.size(), 16);
    Scene scene;
    const TableId id = data_set_id(hash_of('a'));
    scene.change(*scene.load('a'));
    for (const size_t n : {0, 2}) scene.change(plan_ready(*scene.schema, id, nodes[n].id, ring));
    CHECK_EQ(nodes_behind(*scene.schema->table(id), ring, nodes[0].id), std::vector<std::string>{"node1"});
    CHECK_EQ(nodes_behind(*scene.schema->table(id), ring_of_three(6), nodes[0].id).size(), 3);  // other ranges by now
  }
}

}  // namespace ringlet
