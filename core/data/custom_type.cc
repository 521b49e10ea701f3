// Reads the components of a composite from the type's name, which core/cql/expr/type_class.cc writes without blanks and with packages.
#include "core/data/custom_type.h"

#include <algorithm>

#include "core/data/keys.h"
#include "core/data/text_value.h"
#include "core/data/value.h"

namespace ringlet {
namespace {

constexpr std::string_view kPackage = "org.apache.cassandra.db.marshal.";
constexpr uint16_t kAliasBit = 0x8000;
constexpr size_t kComponentBytesMax = 65535, kUuidBytes = 16;
constexpr char kMalformed = '\xff';  // above the first byte of every ordered form and class name

struct Component {
  char alias = 0;  // of a dynamic composite
  TypeRef type;
};
struct Composite {
  bool is_dynamic = false;
  std::vector<Component> components;
};

std::string_view without_package(std::string_view name) {
  return name.starts_with(kPackage) ? name.substr(kPackage.size()) : name;
}

// Null unless the class is a native type or LexicalUUIDType.
TypeRef component_type(std::string_view java_class) {
  std::string name = std::string(kPackage).append(without_package(java_class));
  if (without_package(name) == "LexicalUUIDType") return custom_type(std::move(name));
  return native_type_of_class(name);
}

std::optional<Composite> composite_of(const Type& type) {
  if (!type.is_custom()) return std::nullopt;
  std::string_view name = without_package(type.name);
  Composite composite{.is_dynamic = name.starts_with("DynamicCompositeType("), .components = {}};
  if ((!composite.is_dynamic && !name.starts_with("CompositeType(")) || !name.ends_with(')')) return std::nullopt;
  for (name.remove_prefix(name.find('(') + 1); !name.empty();) {
    std::string_view argument = name.substr(0, name.find_first_of(",)"));
    name.remove_prefix(argument.size() + 1);
    Component& component = composite.components.emplace_back();
    if (argument.find("=>") == 1) {
      component.alias = argument[0];
      argument.remove_prefix(3);
    }
    component.type = component_type(argument);
    if (!component.type) return std::nullopt;
  }
  return composite;
}

TypeRef aliased_type(const Composite& composite, char alias) {
  const auto found = std::ranges::find(composite.components, alias, &Component::alias);
  return found == composite.components.end() ? nullptr : found->type;
}

// At each ':' that has no backslash before it.
std::vector<std::string> split_components(std::string_view text) {
  std::vector<std::string> parts(text.empty() ? 0 : 1);
  for (size_t i = 0; i < text.size(); ++i) {
    if (text.substr(i).starts_with("\\:"))
      parts.back() += text[++i];
    else if (text[i] == ':')
      parts.emplace_back();
    else
      parts.back() += text[i];
  }
  return parts;
}

Result<Bytes> parse_component(const Type& type, std::string_view text) {
  if (text.ends_with('!'))
    text.remove_suffix(1);  // Cassandra writes one after a text that ends with '!' or a backslash
  if (text.empty()) return Bytes();
  if (type.is_custom()) return parse_custom(type, text);
  return type.kind == TypeKind::blob ? parse_text(type.kind, "0x" + std::string(text)) : parse_text(type.kind, text);
}

// Takes "alias@" or "Class@" off the text and writes it as a component's header.
Result<TypeRef> take_dynamic_header(const Composite& composite, std::string_view& text, ByteWriter& out) {
  const size_t at = text.find('@');
  const std::string_view name = text.substr(0, at);
  TypeRef type = name.size() == 1 ? aliased_type(composite, name[0]) : component_type(name);
  if (!type || at == std::string_view::npos)
    return fail(Errc::invalid,
                "a component of a dynamic composite must begin with an alias or a type and '@', but is '" +
                    std::string(text) + "'");
  out.big(static_cast<uint16_t>(name.size() == 1 ? kAliasBit | static_cast<uint8_t>(name[0]) : name.size()));
  if (name.size() != 1) out.bytes(name);
  text.remove_prefix(at + 1);
  return type;
}

Result<Bytes> parse_composite(const Composite& composite, std::string_view text) {
  Bytes bytes;
  ByteWriter out(bytes);
  const std::vector<std::string> parts = split_components(text);
  for (size_t i = 0; i < parts.size(); ++i) {
    std::string_view part = parts[i];
    if (part == "!" || part == "_") {  // after, or before, every value that begins with these components
      if (!bytes.empty()) bytes.back() = part == "!" ? '\x01' : '\xff';
      break;
    }
    TypeRef type;
    if (composite.is_dynamic) {
      TRY(type, take_dynamic_header(composite, part, out));
    } else if (i < composite.components.size()) {
      type = composite.components[i].type;
    } else {
      return fail(Errc::invalid, "'" + std::string(text) + "' has more than the " + std::to_string(i) +
                                     " components of its composite type");
    }
    TRY(const Bytes value, parse_component(*type, part));
    if (value.size() > kComponentBytesMax)
      return fail(Errc::invalid, "a component of a composite value can have at most 65535 bytes");
    out.big(static_cast<uint16_t>(value.size()));
    out.bytes(value);
    out.u8(0);
  }
  return bytes;
}

// java.util.UUID compares its two halves as signed numbers.
Bytes lexical_key(BytesView value) {
  Bytes key(value);
  for (size_t at = 0; at < key.size(); at += kUuidBytes / 2) key[at] = static_cast<char>(key[at] ^ '\x80');
  return key;
}

Bytes composite_key(const Composite& composite, BytesView value) {
  Bytes key;
  ByteReader in(value);
  for (size_t i = 0; !in.done(); ++i) {
    TypeRef type = i < composite.components.size() ? composite.components[i].type : nullptr;
    if (composite.is_dynamic) {
      const auto header = in.big<uint16_t>();
      type = (header & kAliasBit) != 0 ? aliased_type(composite, static_cast<char>(header))
                                       : component_type(in.bytes(header));
    }
    const BytesView component = in.bytes(in.big<uint16_t>());
    const uint8_t end = in.u8();
    if (in.bad() || !type || (!component.empty() && !validate(*type, component))) return key + kMalformed;
    if (composite.is_dynamic) key.append(without_package(to_java_class(*type))).push_back('\0');
    append_ordered(*type, type->is_custom() ? lexical_key(component) : Bytes(component), false, key);
    key.push_back(static_cast<char>(end ^ 0x80u));
  }
  return key;
}

}  // namespace

bool is_lexical_uuid(const Type& type) { return type.is_custom() && without_package(type.name) == "LexicalUUIDType"; }
bool has_text_form(const Type& type) { return is_lexical_uuid(type) || composite_of(type).has_value(); }

Result<Bytes> parse_custom(const Type& type, std::string_view text) {
  if (is_lexical_uuid(type)) return text.empty() ? Bytes() : parse_text(TypeKind::uuid, text);
  if (const auto composite = composite_of(type)) return parse_composite(*composite, text);
  return fail(Errc::invalid, "values of " + to_cql(type) + " must be written as a blob, such as 0x00ff");
}

TypeRef class_ordered(const Type& type) {
  if (!has_text_form(type)) return nullptr;
  auto ordered = std::make_shared<Type>(type);
  ordered->dimension = 1;
  return ordered;
}

Bytes class_order_key(const Type& type, BytesView value) {
  if (is_lexical_uuid(type)) return lexical_key(value);
  const auto composite = composite_of(type);
  return composite ? composite_key(*composite, value) : Bytes();
}

}  // namespace ringlet
