// Fields: the codec of small stored records. A record lists its fields once, in a function that encodes them, decodes them and names its
// secrets:
//
//   void token_fields(Fields& f, Token& t) {
//     f.version(1);
//     f(t.role, t.created);
//   }
//
// Encodings: an unsigned number is a vint, a signed one a signed vint, a bool one byte, a text or bytes are sized, and an ID has 16 bytes.
// A container is a vint count and its items, and a pair is its two fields. A struct has the fields that its fields_of() lists.
//
// Always holds
//   - a field function changes its record only while is_reading(), so it may be given a constant one
//   - reading stops at the first fault, keeps only whole items, and never makes more items than there are bytes
#pragma once

#include <initializer_list>
#include <limits>
#include <optional>
#include <set>
#include <type_traits>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/must.h"
#include "core/base/result.h"
#include "core/base/strong.h"
#include "core/base/uuid.h"

namespace ringlet {

using SecretNames = std::set<std::string>;  // such as "the password of uplink cloud"; a name never contains the secret

class Fields {
 public:
  explicit Fields(ByteWriter& out, SecretNames* secrets = nullptr) : out_(&out), secrets_(secrets) {}
  explicit Fields(ByteReader& in) : in_(&in) {}

  bool is_reading() const { return in_ != nullptr; }
  bool is_valid() const { return is_valid_ && (in_ == nullptr || !in_->bad()); }
  // Only what is read is checked, so that a bug in a writer cannot stop a node.
  void require(bool holds) { is_valid_ = is_valid_ && (holds || !is_reading()); }
  // After the last field. Errc::invalid for a version that this release does not know, and otherwise Errc::corrupt.
  Status check_end(std::string_view what) const;

  template <class... T>
  void operator()(T&... fields) {
    (field(fields), ...);
  }

  // One byte. Returns the version that was written or read; `oldest` to `newest` are accepted.
  uint8_t version(uint8_t written, uint8_t oldest, uint8_t newest);
  void version(uint8_t only) { version(only, only, only); }
  void flags(std::initializer_list<bool*> bits);  // one byte, from its lowest bit on; other bits are ignored
  void exactly(Bytes& bytes, size_t size);        // without a length
  void as_unsigned(int64_t& number);
  template <class T>
  void big_endian(T& number) {
    if (is_reading())
      number = in_->big<T>();
    else
      out_->big(number);
  }
  template <class Enum>
  void choice(Enum& value, Enum last) {  // a vint
    auto number = static_cast<uint64_t>(value);
    field(number);
    require(number <= static_cast<uint64_t>(last));
    if (is_reading() && is_valid()) value = static_cast<Enum>(number);
  }
  // An optional field as the last one of its record: it is there if bytes are left.
  template <class T>
  void trailing(std::optional<T>& value) {
    optional(value, is_reading() ? !in_->done() : value.has_value());
  }
  // An optional field whose presence an earlier one has stored.
  template <class T>
  void optional(std::optional<T>& value, bool is_present) {
    if (is_reading() && is_present) value.emplace();
    if (value) field(*value);
  }

  // A container with its count. `item` lists the fields of an item; that of a map is a pair.
  template <class Container, class Item>
  void list(Container& items, const Item& item) {
    uint64_t count = items.size();
    field(count);
    each(items, item, [&count] { return count-- > 0; });
  }
  // A container without a count, as the last field of its record.
  template <class Container, class Item>
  void until_end(Container& items, const Item& item) {
    each(items, item, [this] { return !in_->done(); });
  }
  template <class Container>
  void until_end(Container& items) {
    until_end(items, [this](auto& one) { this->field(one); });
  }

  // Declares that the record holds a secret. Its name is `what` followed by `of`.
  void secret(bool is_set, std::string_view what, std::string_view of);

 private:
  void field(uint64_t& number);
  void field(int64_t& number);
  void field(bool& flag);
  void field(std::string& text);
  void field(Uuid& id);
  template <class Rep, class Tag>
  void field(Strong<Rep, Tag>& number) {
    field(number.raw);
  }
  template <class First, class Second>
  void field(std::pair<First, Second>& pair) {
    (*this)(pair.first, pair.second);
  }
  template <class T>
  void field(T& value) {
    if constexpr (std::is_unsigned_v<T>) {
      uint64_t wide = value;
      field(wide);
      require(wide <= std::numeric_limits<T>::max());
      if (is_reading()) value = static_cast<T>(wide);
    } else if constexpr (requires { typename T::value_type; }) {
      list(value, [this](auto& one) { this->field(one); });
    } else {
      fields_of(*this, value);
    }
  }

  template <class Container>
  static auto new_item() {
    if constexpr (requires { typename Container::mapped_type; })
      return std::pair<typename Container::key_type, typename Container::mapped_type>{};
    else
      return typename Container::value_type{};
  }
  template <class Container, class Item, class HasMore>
  void each(Container& items, const Item& item, HasMore has_more) {
    using Value = decltype(new_item<Container>());
    if (!is_reading()) {
      for (const auto& one : items) {
        if constexpr (std::is_same_v<Value, typename Container::value_type>) {
          item(const_cast<Value&>(one));
        } else {
          Value copy = one;
          item(copy);
        }
      }
      return;
    }
    while (is_valid() && has_more()) {
      Value one = new_item<Container>();
      item(one);
      if (is_valid()) items.insert(items.end(), std::move(one));
    }
  }

  ByteWriter* out_ = nullptr;
  ByteReader* in_ = nullptr;
  SecretNames* secrets_ = nullptr;
  bool is_valid_ = true;
  std::optional<std::pair<uint8_t, uint8_t>> unknown_version_;  // the one that was read, and the newest known one
};

// `list` is the record's field function.
template <class T, class List>
Bytes encode_record(const T& record, const List& list, SecretNames* secrets = nullptr) {
  Bytes bytes;
  ByteWriter out(bytes);
  Fields fields(out, secrets);
  list(fields, const_cast<T&>(record));
  return bytes;
}

// `what` names the record in an error: "metadata.db: the list of ...".
template <class T, class List>
Result<T> decode_record(BytesView bytes, const List& list, std::string_view what) {
  ByteReader in(bytes);
  Fields fields(in);
  T record{};
  list(fields, record);
  TRY_STATUS(fields.check_end(what));
  return record;
}

// For a record inside a larger encoding.
template <class T, class List>
void encode_fields(const T& record, const List& list, ByteWriter& out) {
  Fields fields(out);
  list(fields, const_cast<T&>(record));
}
// Returns false after a fault. `record` then has what came before it.
template <class T, class List>
bool decode_fields(ByteReader& in, const List& list, T& record) {
  Fields fields(in);
  list(fields, record);
  return fields.is_valid();
}

// Adds the names of an encoded record's secrets. One that cannot be decoded has none.
template <class T, class List>
void find_secrets(BytesView bytes, const List& list, SecretNames& names) {
  if (const auto record = decode_record<T>(bytes, list, "")) encode_record(*record, list, &names);
}

}  // namespace ringlet
