// Types are named by Java class. Whatever does not fit its file's end, or has no such type, is Errc::corrupt.
#include "core/formats/cassandra/header.h"

#include <algorithm>
#include <tuple>

#include "core/base/crc32.h"
#include "core/cql/expr/type_class.h"

namespace ringlet::cassandra {
namespace {

constexpr std::string_view kPackage = "org.apache.cassandra.db.marshal.";
constexpr int32_t kComponentsMax = 16;
constexpr uint64_t kColumnsRead = 65535;

std::unexpected<Error> damaged(const std::string& path, const std::string& what) {
  return fail(Errc::corrupt, path + " is corrupt: " + what);
}

// A component without its checksum; empty if the file has none of this kind.
Result<BytesView> component_of(int32_t kind, BytesView file, Era era, const std::string& path) {
  const bool has_checksums = era != Era::three;
  ByteReader in(file);
  const auto count = in.big<int32_t>();
  uint32_t crc = crc32_of(file.substr(0, 4));
  if (has_checksums && in.big<uint32_t>() != crc) return damaged(path, "its component count fails the checksum");
  if (count < 1 || count > kComponentsMax) return damaged(path, "its component count is invalid");
  const BytesView list = in.bytes(static_cast<size_t>(count) * 8);
  crc = crc32_of(list, crc);
  if (has_checksums && in.big<uint32_t>() != crc) return damaged(path, "its table of contents fails the checksum");
  if (in.bad()) return damaged(path, "it is truncated");
  size_t begin = 0, end = file.size();
  for (size_t at = 0; at < list.size(); at += 8)
    if (load_big<int32_t>(list.data() + at) == kind) begin = load_big<uint32_t>(list.data() + at + 4);
  for (size_t at = 0; at < list.size(); at += 8)
    if (const auto offset = load_big<uint32_t>(list.data() + at + 4); offset > begin)
      end = std::min<size_t>(end, offset);
  if (begin == 0) return BytesView();
  if (begin > end || (has_checksums && end - begin < 4)) return damaged(path, "it is truncated");
  const BytesView component = file.substr(begin, end - begin);
  if (!has_checksums) return component;
  const BytesView content = component.substr(0, component.size() - 4);
  if (load_big<uint32_t>(component.data() + content.size()) != crc32_of(content))
    return damaged(path, kind == kHeaderKind ? "its header fails the checksum" : "its partitioner fails the checksum");
  return content;
}

// Files are merged in the order of Murmur3 tokens, so those in another order are rejected before any row is read.
Status check_partitioner(BytesView validation, const std::string& path) {
  if (validation.empty()) return {};
  ByteReader in(validation);
  const BytesView java_class = in.bytes(in.big<uint16_t>());
  if (in.bad() || !java_class.ends_with("Partitioner")) return damaged(path, "its partitioner is malformed");
  const std::string name(java_class.substr(java_class.rfind('.') + 1));
  if (name == "Murmur3Partitioner") return {};
  return fail(Errc::invalid, path + " was written with " + name +
                                 ", but only Murmur3Partitioner is supported. Export the table with cqlsh's COPY TO "
                                 "and load that file with ringlet import --cqlsh");
}

class HeaderReader {
 public:
  HeaderReader(BytesView bytes, const std::string& path) : in_(bytes), path_(path) {}

  Result<Header> read() {
    Header header;
    header.bases.timestamp = static_cast<int64_t>(in_.unsigned_vint() + static_cast<uint64_t>(kTimestampEpoch));
    header.bases.local = static_cast<int64_t>(in_.unsigned_vint() + static_cast<uint64_t>(kSecondsEpoch));
    header.bases.ttl = static_cast<int64_t>(in_.unsigned_vint());
    TRY(header.partition_key, key_types());
    TRY(const uint64_t clusterings, count());
    for (uint64_t i = 0; i < clusterings; ++i) {
      const BytesView name = in_.sized_bytes();
      TRY(TypeRef type, type_named(name));
      header.clustering.push_back({std::move(type), name.starts_with(std::string(kPackage) + "ReversedType(")});
    }
    TRY(header.statics, columns());
    TRY(header.regulars, columns());
    if (in_.bad()) return cut_short();
    return header;
  }

 private:
  std::unexpected<Error> cut_short() const { return damaged(path_, "its header is truncated"); }

  Result<uint64_t> count() {
    const uint64_t n = in_.unsigned_vint();
    if (in_.bad() || n > in_.left() || n > kColumnsRead) return cut_short();
    return n;
  }

  Result<TypeRef> type_named(BytesView name) const {
    if (in_.bad()) return cut_short();
    auto type = cql::type_of_stored_class(name);
    if (!type) return damaged(path_, "it uses an unsupported type: " + type.error().detail);
    return type;
  }

  // CompositeType(a, b) is written as a tuple is.
  Result<std::vector<TypeRef>> key_types() {
    static const std::string kComposite = std::string(kPackage) + "CompositeType(";
    const BytesView name = in_.sized_bytes();
    const bool is_composite = name.starts_with(kComposite);
    TRY(TypeRef type, type_named(is_composite ? "TupleType(" + Bytes(name.substr(kComposite.size())) : Bytes(name)));
    if (is_composite) return type->parameters;
    return std::vector<TypeRef>{std::move(type)};
  }

  Result<std::vector<HeaderColumn>> columns() {
    TRY(const uint64_t n, count());
    std::vector<HeaderColumn> columns, multi_cell;
    for (uint64_t i = 0; i < n; ++i) {
      const BytesView name = in_.sized_bytes(), type_name = in_.sized_bytes();
      TRY(TypeRef type, type_named(type_name));
      (type->is_multi_cell() ? multi_cell : columns).push_back({std::string(name), type});
    }
    // Rows have the simple columns first. So does Cassandra's header; ScyllaDB's goes by name alone.
    for (HeaderColumn& column : multi_cell) columns.push_back(std::move(column));
    return columns;
  }

  ByteReader in_;
  const std::string& path_;
};

auto file_order(const std::string& name, const TypeRef& type) { return std::tuple(type->is_multi_cell(), name); }

void add_columns(const std::vector<HeaderColumn>& found, ColumnKind kind, Table& table) {
  std::vector<Column>& columns = kind == ColumnKind::static_ ? table.statics : table.regulars;
  for (const HeaderColumn& column : found) {
    if (is_row_placeholder(column, table)) continue;
    const auto known = std::ranges::find(columns, column.name, &Column::name);
    if (known == columns.end())
      columns.push_back({.name = column.name, .type = column.type, .kind = kind});
    else if (to_java_class(*column.type).size() > to_java_class(*known->type).size())
      known->type = column.type;  // a user type that has got further fields since
  }
}

void number(std::vector<Column>& columns, ColumnId& next) {
  std::ranges::sort(columns, {}, [](const Column& c) { return file_order(c.name, c.type); });
  for (Column& column : columns) column.id = ColumnId{next.raw++};
}

void encode_columns(const std::vector<Column>& columns, ByteWriter& out) {
  out.unsigned_vint(columns.size());
  for (const Column* column : in_file_order(columns)) {
    out.sized_bytes(column->name);
    out.sized_bytes(to_java_class(*column->type));
  }
}

}  // namespace

bool is_row_placeholder(const HeaderColumn& column, const Table& table) {
  return table.is_dense() && column.type->is_custom() && column.type->name.ends_with(".EmptyType");
}

std::vector<const Column*> in_file_order(const std::vector<Column>& columns) {
  std::vector<const Column*> ordered;
  for (const Column& column : columns) ordered.push_back(&column);
  std::ranges::sort(ordered, {}, [](const Column* c) { return file_order(c->name, c->type); });
  return ordered;
}

Result<Header> decode_header(BytesView file, Era era, const std::string& path) {
  TRY(const BytesView validation, component_of(kValidationKind, file, era, path));
  TRY_STATUS(check_partitioner(validation, path));
  TRY(const BytesView component, component_of(kHeaderKind, file, era, path));
  if (component.empty()) return damaged(path, "it has no header");
  return HeaderReader(component, path).read();
}

void encode_header(const Table& table, const Bases& bases, ByteWriter& out) {
  out.unsigned_vint(static_cast<uint64_t>(bases.timestamp) - static_cast<uint64_t>(kTimestampEpoch));
  out.unsigned_vint(static_cast<uint64_t>(bases.local) - static_cast<uint64_t>(kSecondsEpoch));
  out.unsigned_vint(static_cast<uint64_t>(bases.ttl));
  std::string key;
  for (const Column& column : table.partition_key) key += (key.empty() ? "" : ",") + to_java_class(*column.type);
  out.sized_bytes(table.partition_key.size() == 1 ? key : std::string(kPackage) + "CompositeType(" + key + ")");
  out.unsigned_vint(table.clustering.size());
  for (const Column& column : table.clustering) {
    const std::string type = to_java_class(*column.type);
    out.sized_bytes(column.descending ? std::string(kPackage) + "ReversedType(" + type + ")" : type);
  }
  encode_columns(table.statics, out);
  encode_columns(table.regulars, out);
}

Result<TableRef> table_of(const std::vector<const Header*>& headers, const Table& like) {
  auto table = std::make_shared<Table>();
  table->keyspace = like.keyspace;
  table->name = like.name;
  table->partition_key = like.partition_key;
  table->clustering = like.clustering;
  table->is_compact = like.is_compact;
  for (const Header* header : headers) {
    if (header->partition_key.size() != like.partition_key.size() ||
        header->clustering.size() != like.clustering.size())
      return fail(Errc::invalid, "the primary key in the files differs from that of " + like.keyspace + "." +
                                     like.name +
                                     ". If the source table has COMPACT STORAGE, first run ALTER TABLE ... DROP "
                                     "COMPACT STORAGE and nodetool upgradesstables -a in Cassandra");
    for (size_t i = 0; i < like.partition_key.size(); ++i) table->partition_key[i].type = header->partition_key[i];
    for (size_t i = 0; i < like.clustering.size(); ++i) {
      table->clustering[i].type = header->clustering[i].type;
      table->clustering[i].descending = header->clustering[i].descending;
    }
    add_columns(header->statics, ColumnKind::static_, *table);
    add_columns(header->regulars, ColumnKind::regular, *table);
  }
  number(table->statics, table->next_column_id);
  number(table->regulars, table->next_column_id);
  const auto counts = [](const Column& column) { return column.type->kind == TypeKind::counter; };
  table->is_counter = std::ranges::any_of(table->regulars, counts) || std::ranges::any_of(table->statics, counts);
  return table;
}

}  // namespace ringlet::cassandra
