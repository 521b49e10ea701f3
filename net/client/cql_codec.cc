// A node's bytes are not trusted: a count is held against what is there before anything is reserved for it. A ByteReader that was asked for
// too much gives nothing from then on, so it is enough to look once, at the end.
#include "net/client/cql_codec.h"

#include <lz4hc.h>

#include <algorithm>

#include "core/base/ascii.h"
#include "core/base/limits.h"
#include "core/data/custom_type.h"
#include "net/cql/compression.h"
#include "net/cql/protocol.h"

namespace ringlet::client {
namespace {

constexpr uint8_t kRequestVersion = 0x04, kAnswerVersion = 0x84;
enum Op : uint8_t {
  kError = 0,
  kStartup = 1,
  kReady = 2,
  kAuthenticate = 3,
  kOptions = 5,
  kSupported = 6,
  kQuery = 7,
  kResult = 8,
  kPrepare = 9,
  kExecute = 10,
  kBatch = 13,
  kAuthResponse = 15,
  kAuthSuccess = 16,
  kCall = static_cast<uint8_t>(wire::Opcode::call)
};
constexpr uint8_t kCompressedFlag = 0x01, kTracingFlag = 0x02, kWarningFlag = 0x08, kPayloadFlag = 0x04;
constexpr int kTypeDepthMax = 32;
constexpr std::string_view kLevels[] = {"ANY",          "ONE",         "TWO",    "THREE",        "QUORUM",   "ALL",
                                        "LOCAL_QUORUM", "EACH_QUORUM", "SERIAL", "LOCAL_SERIAL", "LOCAL_ONE"};

void short_(size_t n, ByteWriter& out) { out.big(static_cast<uint16_t>(n)); }
void string(std::string_view text, ByteWriter& out) {
  short_(text.size(), out);
  out.bytes(text);
}
void long_string(std::string_view text, ByteWriter& out) {
  out.big(static_cast<int32_t>(text.size()));
  out.bytes(text);
}

template <class Body>
void message(uint8_t opcode, int16_t stream, Bytes& out, Body body, uint8_t flags = 0) {
  ByteWriter writer(out);
  const size_t begin = out.size();
  writer.u8(kRequestVersion);
  writer.u8(flags);
  writer.big(stream);
  writer.u8(opcode);
  writer.big(uint32_t{0});
  body(writer);
  store_big(out.data() + begin + 5, static_cast<uint32_t>(out.size() - begin - kCqlHeaderBytes));
}

void append_values(const CqlValues& values, ByteWriter& out, bool leaves_nulls_unset = false) {
  short_(values.size(), out);
  size_t at = out.size(), end = at;
  for (const auto& value : values) end += sizeof(int32_t) + (value ? value->size() : 0);
  Bytes& bytes = out.out();
  resize_for_overwrite(bytes, end);
  for (const auto& value : values) {
    store_big(bytes.data() + at, value ? static_cast<int32_t>(value->size()) : leaves_nulls_unset ? -2 : -1);
    at += sizeof(int32_t);
    if (value) at += value->copy(bytes.data() + at, value->size());
  }
}

void parameters(const CqlOptions& options, const CqlValues* values, ByteWriter& out) {
  out.big(options.consistency);
  uint8_t flags = 0;
  if (values != nullptr && !values->empty()) flags |= 0x01;
  if (options.page_size > 0) flags |= 0x04;
  if (options.paging_state) flags |= 0x08;
  if (options.serial_consistency) flags |= 0x10;
  if (options.timestamp) flags |= 0x20;
  out.u8(flags);
  if (flags & 0x01) append_values(*values, out, options.leaves_nulls_unset);
  if (flags & 0x04) out.big(options.page_size);
  if (flags & 0x08) long_string(*options.paging_state, out);
  if (flags & 0x10) out.big(*options.serial_consistency);
  if (flags & 0x20) out.big(*options.timestamp);
}

std::string text_of(ByteReader& in) { return std::string(in.bytes(in.big<uint16_t>())); }

std::optional<Bytes> bytes_of(ByteReader& in) {
  const auto size = in.big<int32_t>();
  if (size < 0) return std::nullopt;
  return Bytes(in.bytes(static_cast<size_t>(size)));
}

// "org.apache.cassandra.db.marshal.VectorType(org...FloatType , 3)": what has no number of its own goes by class.
TypeRef type_of_class(std::string_view name) {
  constexpr std::string_view kPackage = "org.apache.cassandra.db.marshal.";
  if (name.starts_with(kPackage)) name.remove_prefix(kPackage.size());
  if (name == "DurationType") return native_type(TypeKind::duration);
  if (name.starts_with("VectorType(") && name.ends_with(")")) {
    const std::string_view inside = name.substr(11, name.size() - 12);
    const size_t comma = inside.rfind(',');
    if (comma != std::string_view::npos) {
      uint32_t dimension = 0;
      for (const char c : inside.substr(comma + 1))
        if (c >= '0' && c <= '9' && dimension < 100000) dimension = dimension * 10 + static_cast<uint32_t>(c - '0');
      std::string_view element = inside.substr(0, comma);
      while (element.ends_with(' ')) element.remove_suffix(1);
      if (const TypeRef type = type_of_class(element); type && dimension > 0) return vector_type(type, dimension);
    }
    return nullptr;
  }
  for (int kind = 1; kind <= 21; ++kind) {
    if (kind == 10) continue;
    const TypeRef native = native_type(static_cast<TypeKind>(kind));
    const std::string java = to_java_class(*native);
    if (std::string_view(java).substr(java.rfind('.') + 1) == name) return native;
  }
  return nullptr;
}

TypeRef type_of(ByteReader& in, int depth);

TypeRef composite_type(uint16_t option, ByteReader& in, int depth) {
  const bool user = option == static_cast<uint16_t>(TypeKind::user);
  std::string keyspace, name;
  if (user) keyspace = text_of(in), name = text_of(in);
  std::vector<std::string> names;
  std::vector<TypeRef> fields;
  const auto count = in.big<uint16_t>();
  for (uint16_t i = 0; i < count && !in.bad(); ++i) {
    if (user) names.push_back(text_of(in));
    fields.push_back(type_of(in, depth + 1));
    if (!fields.back()) return nullptr;
  }
  return user ? user_type(keyspace, name, names, fields, true) : tuple_type(fields);
}

// Null: something this client does not know, or nested too deep.
TypeRef type_of(ByteReader& in, int depth) {
  if (depth > kTypeDepthMax || in.bad()) return nullptr;
  const auto option = in.big<uint16_t>();
  if (option == 0) {
    std::string name = text_of(in);
    if (TypeRef known = type_of_class(name)) return known;
    const TypeRef custom = custom_type(std::move(name));
    return has_text_form(*custom) ? custom : nullptr;
  }
  if (option >= 1 && option <= 21 && option != 10) return native_type(static_cast<TypeKind>(option));
  if (option == static_cast<uint16_t>(TypeKind::user) || option == static_cast<uint16_t>(TypeKind::tuple))
    return composite_type(option, in, depth);
  if (option < 0x20 || option > 0x22) return nullptr;
  const TypeRef first = type_of(in, depth + 1);
  if (!first) return nullptr;
  if (option == 0x20) return list_type(first, true);
  if (option == 0x22) return set_type(first, true);
  const TypeRef second = type_of(in, depth + 1);
  return second ? map_type(first, second, true) : nullptr;
}

struct Metadata {
  int32_t count = 0;
  std::vector<CqlColumn> columns;
  std::optional<Bytes> paging_state;
};

Result<Metadata> metadata_of(ByteReader& in, bool of_binds) {
  Metadata metadata;
  const auto flags = in.big<int32_t>();
  metadata.count = in.big<int32_t>();
  if (of_binds) {
    const auto keys = in.big<int32_t>();
    in.bytes(static_cast<size_t>(std::max(0, keys)) * 2);
  }
  if (flags & 0x02) metadata.paging_state = bytes_of(in);
  if (flags & 0x04) return metadata;  // without columns
  std::string keyspace, table;
  if (flags & 0x01) keyspace = text_of(in), table = text_of(in);
  for (int32_t i = 0; i < metadata.count && !in.bad(); ++i) {
    CqlColumn column{keyspace, table, {}, nullptr};
    if (!(flags & 0x01)) column.keyspace = text_of(in), column.table = text_of(in);
    column.name = text_of(in);
    column.type = type_of(in, 0);
    if (!column.type)
      return fail(Errc::protocol, "column " + column.name + " has a type that this client does not support");
    metadata.columns.push_back(std::move(column));
  }
  return metadata;
}

Result<CqlRows> rows_of(ByteReader& in) {
  TRY(Metadata metadata, metadata_of(in, false));
  CqlRows rows{std::move(metadata.columns), {}, std::move(metadata.paging_state)};
  const auto count = in.big<int32_t>();
  const size_t columns = rows.columns.size();
  if (count < 0 || (columns == 0 && count > 0) || static_cast<size_t>(count) * columns * 4 > in.left())
    return fail(Errc::protocol, "the response declares more rows than it contains");
  rows.rows.reserve(static_cast<size_t>(count));
  for (int32_t i = 0; i < count; ++i) {
    auto& row = rows.rows.emplace_back();
    row.reserve(columns);
    for (size_t c = 0; c < columns; ++c) row.push_back(bytes_of(in));
  }
  return rows;
}

CqlSchemaChange schema_change_of(ByteReader& in) {
  CqlSchemaChange change;
  change.change = text_of(in);
  change.target = text_of(in);
  change.what = text_of(in);
  if (change.target != "KEYSPACE") change.what += "." + text_of(in);
  return change;
}

Status result_of(ByteReader& in, CqlAnswer& answer) {
  switch (in.big<int32_t>()) {
    case 1:
      answer.body = CqlVoid{};
      return {};
    case 2: {
      TRY(answer.body, rows_of(in));
      return {};
    }
    case 3:
      answer.body = CqlSetKeyspace{text_of(in)};
      return {};
    case 4: {
      CqlPrepared prepared;
      prepared.id = text_of(in);
      TRY(Metadata binds, metadata_of(in, true));
      TRY(Metadata columns, metadata_of(in, false));
      prepared.binds = std::move(binds.columns);
      prepared.columns = std::move(columns.columns);
      answer.body = std::move(prepared);
      return {};
    }
    case 5:
      answer.body = schema_change_of(in);
      return {};
    default:
      return fail(Errc::protocol, "the node sent a result of an unknown kind");
  }
}

void skip_extras(uint8_t flags, ByteReader& in, CqlAnswer& answer) {
  if (flags & kTracingFlag) {
    const BytesView id = in.bytes(16);
    if (id.size() == 16) answer.trace = uuid_from_bytes(id);
  }
  if (flags & kWarningFlag) {
    const auto count = in.big<uint16_t>();
    for (uint16_t i = 0; i < count && !in.bad(); ++i) answer.warnings.push_back(text_of(in));
  }
  if (flags & kPayloadFlag) {
    const auto count = in.big<uint16_t>();
    for (uint16_t i = 0; i < count && !in.bad(); ++i) text_of(in), bytes_of(in);
  }
}

void read_supported(ByteReader& in, CqlAnswer& answer) {
  for (auto options = in.big<uint16_t>(); options > 0 && !in.bad(); --options) {
    const std::string option = text_of(in);
    answer.offers_calls |= option == wire::kCallsOption;
    for (auto values = in.big<uint16_t>(); values > 0 && !in.bad(); --values) {
      std::string value = text_of(in);
      answer.offers_progress |= option == wire::kCallsOption && value == "2";
      if (option == "COMPRESSION") answer.compressions.push_back(std::move(value));
    }
  }
}

}  // namespace

void append_options(int16_t stream, Bytes& out) {
  message(kOptions, stream, out, [](ByteWriter&) {});
}

void append_startup(int16_t stream, Bytes& out, Packing packing, ClockOf clock) {
  message(kStartup, stream, out, [packing, clock](ByteWriter& body) {
    short_(2 + (packing == Packing::lz4 ? 1 : 0) + (clock == ClockOf::node ? 1 : 0), body);
    if (clock == ClockOf::node) string("RINGLET_CLOCK", body), string("node", body);
    if (packing == Packing::lz4) string("COMPRESSION", body), string("lz4", body);
    string("CQL_VERSION", body), string("3.0.0", body);
    string("DRIVER_NAME", body), string("ringlet", body);
  });
}

void append_auth_response(int16_t stream, std::string_view user, std::string_view password, Bytes& out) {
  message(kAuthResponse, stream, out, [&](ByteWriter& body) {  // SASL PLAIN, without an identity to act as
    body.big(static_cast<int32_t>(user.size() + password.size() + 2));
    body.u8(0);
    body.bytes(user);
    body.u8(0);
    body.bytes(password);
  });
}

void append_query(int16_t stream, std::string_view text, const CqlOptions& options, Bytes& out) {
  message(
      kQuery, stream, out,
      [&](ByteWriter& body) {
        long_string(text, body);
        parameters(options, nullptr, body);
      },
      options.trace ? kTracingFlag : 0);
}

void append_prepare(int16_t stream, std::string_view text, Bytes& out) {
  message(kPrepare, stream, out, [&](ByteWriter& body) { long_string(text, body); });
}

void append_execute(int16_t stream, BytesView id, const CqlValues& values, const CqlOptions& options, Bytes& out) {
  message(kExecute, stream, out, [&](ByteWriter& body) {
    string(id, body);
    parameters(options, &values, body);
  });
}

void append_unlogged_batch(int16_t stream, const std::vector<CqlBatchPart>& parts, uint16_t consistency, Bytes& out) {
  message(kBatch, stream, out, [&](ByteWriter& body) {
    body.u8(1);
    short_(parts.size(), body);
    for (const CqlBatchPart& part : parts) {
      body.u8(1);  // prepared
      string(part.id, body);
      append_values(part.values, body);
    }
    body.big(consistency);
    body.u8(0);
  });
}

void append_call(int16_t stream, uint8_t kind, BytesView payload, Bytes& out) {
  message(kCall, stream, out, [&](ByteWriter& body) {
    body.u8(kind);
    body.bytes(payload);
  });
}

// A batch of readings repeats many short sequences, for which LZ4's fast encoder needs a third more bytes than its thorough one. Larger
// requests get the fast one, so that they do not stall their thread.
void compress_request(Bytes& out, size_t begin) {
  constexpr size_t kThoroughBytesMax = 64u << 10, kLengthBytes = sizeof(uint32_t);
  Bytes scratch;
  if (const BytesView body = BytesView(out).substr(begin + kCqlHeaderBytes); body.size() <= kThoroughBytesMax) {
    const auto plain_bytes = static_cast<int>(body.size());
    scratch.resize(kLengthBytes + body.size());
    store_big(scratch.data(), static_cast<uint32_t>(plain_bytes));
    const int packed_bytes =
        LZ4_compress_HC(body.data(), scratch.data() + kLengthBytes, plain_bytes, plain_bytes, LZ4HC_CLEVEL_DEFAULT);
    if (packed_bytes <= 0) return;
    scratch.resize(kLengthBytes + static_cast<size_t>(packed_bytes));
    if (scratch.size() >= body.size()) return;
    out.replace(begin + kCqlHeaderBytes, body.size(), scratch);
  } else if (!wire::compress_body(out, begin + kCqlHeaderBytes, scratch)) {
    return;
  }
  out[begin + 1] = static_cast<char>(out[begin + 1] | kCompressedFlag);
  store_big(out.data() + begin + 5, static_cast<uint32_t>(out.size() - begin - kCqlHeaderBytes));
}

Result<std::optional<size_t>> message_bytes(BytesView in) {
  if (in.empty()) return std::nullopt;
  if (static_cast<uint8_t>(in[0]) != kAnswerVersion)
    return fail(Errc::protocol, "the server does not speak version 4 of the CQL native protocol");
  if (in.size() < kCqlHeaderBytes) return std::nullopt;
  const auto body = load_big<uint32_t>(in.data() + 5);
  if (body > 256u << 20)
    return fail(Errc::protocol, "the node announced an oversized response of " + std::to_string(body) + " bytes");
  if (in.size() < kCqlHeaderBytes + body) return std::nullopt;
  return kCqlHeaderBytes + body;
}

Result<CqlAnswer> decode_answer(BytesView message) {
  ByteReader in(message);
  in.u8();
  const uint8_t flags = in.u8();
  if (flags & kCompressedFlag) {
    Bytes whole(message.substr(0, kCqlHeaderBytes)), body;
    whole[1] = static_cast<char>(flags & ~kCompressedFlag);
    TRY_STATUS(wire::decompress_body(message.substr(kCqlHeaderBytes), kFrameBytesMax, body));
    return decode_answer(whole + body);
  }
  CqlAnswer answer;
  answer.stream = in.big<int16_t>();
  const uint8_t opcode = in.u8();
  in.big<uint32_t>();
  skip_extras(flags, in, answer);
  if (opcode == kResult) {
    TRY_STATUS(result_of(in, answer));
  } else if (opcode == kError) {
    CqlError error;
    error.code = in.big<int32_t>();
    error.message = text_of(in);
    answer.body = std::move(error);
  } else if (opcode == kReady || opcode == kAuthSuccess) {
    answer.body = CqlReady{};
    if (opcode == kAuthSuccess) bytes_of(in);
  } else if (opcode == kSupported) {
    read_supported(in, answer);
  } else if (opcode == kCall) {
    answer.payload = Bytes(in.bytes(in.left()));
  } else if (opcode == kAuthenticate) {
    answer.body = CqlAuthenticate{text_of(in)};
  } else {
    return fail(Errc::protocol, "the node sent a message with the unexpected opcode " + std::to_string(opcode));
  }
  if (in.bad()) return fail(Errc::protocol, "the node's response is truncated");
  return answer;
}

std::optional<uint16_t> consistency_code(std::string_view name) {
  const auto* level = std::ranges::find(kLevels, upper_case(name));
  if (level == std::end(kLevels)) return std::nullopt;
  return static_cast<uint16_t>(level - std::begin(kLevels));
}

std::string consistency_name(uint16_t code) { return std::string(code < std::size(kLevels) ? kLevels[code] : "?"); }

}  // namespace ringlet::client
