// The codec of small records: its bytes, its errors and the names of secrets.
#include "core/base/fields.h"

#include <doctest/doctest.h>

#include <map>
#include <vector>

#include "core/base/types.h"

namespace ringlet {
namespace {

struct SampleRecord {
  std::string name, password;
  uint16_t port = 0;
  bool is_on = false, is_paused = false;
  std::map<std::string, Timestamp> seen;
  std::optional<Timestamp> until;
  bool operator==(const SampleRecord&) const = default;
};

void sample_fields(Fields& f, SampleRecord& r) {
  f.version(2, 1, 2);
  f(r.name, r.password, r.port);
  f.secret(!r.password.empty(), "the password of ", r.name);
  f.flags({&r.is_on, &r.is_paused});
  f(r.seen);
  f.trailing(r.until);
}

SampleRecord sample_record() { return {"a", "pw", 300, false, true, {{"x", Timestamp{-1}}}, {}}; }
Result<SampleRecord> decode_sample(BytesView bytes) {
  return decode_record<SampleRecord>(bytes, sample_fields, "the sample");
}

}  // namespace

TEST_CASE("a record's fields have fixed bytes, and are read back with or without a trailing one") {
  SampleRecord record = sample_record();
  CHECK_EQ(to_hex(encode_record(record, sample_fields)), "020161027077812c0201017801");
  CHECK(decode_sample(encode_record(record, sample_fields)).value() == record);
  record.until = Timestamp{5};
  CHECK(decode_sample(encode_record(record, sample_fields)).value() == record);
}

TEST_CASE("a record that is cut, too long or out of range is corrupt, and one of a later release names both versions") {
  const Bytes whole = encode_record(sample_record(), sample_fields);
  for (size_t size = 0; size < whole.size(); ++size)
    CHECK_EQ(decode_sample(BytesView(whole).substr(0, size)).error().code, Errc::corrupt);
  CHECK_EQ(decode_sample(whole + "\1\1").error().detail, "the sample is corrupt");
  Bytes large_port, endless_list;
  REQUIRE(from_hex("020000c100000000", large_port));
  REQUIRE(from_hex("0200000000ffffffffffffffffff", endless_list));
  CHECK_EQ(decode_sample(large_port).error().code, Errc::corrupt);
  CHECK_EQ(decode_sample(endless_list).error().code, Errc::corrupt);
  const Error newer = decode_sample("\3" + whole.substr(1)).error();
  CHECK_EQ(newer.code, Errc::invalid);
  CHECK(newer.detail.contains("has version 3, but the newest that this release reads is version 2"));
}

TEST_CASE("a record names the secrets that are set, and never shows them") {
  SampleRecord record = sample_record();
  SecretNames names;
  find_secrets<SampleRecord>(encode_record(record, sample_fields), sample_fields, names);
  record.name = "b";
  record.password.clear();
  find_secrets<SampleRecord>(encode_record(record, sample_fields), sample_fields, names);
  CHECK(names == SecretNames{"the password of a"});
}

}  // namespace ringlet
