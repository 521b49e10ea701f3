// The encoder and decoder of a waiting password.
#include "core/catalog/logins/waiting_password.h"

#include "core/base/fields.h"

namespace ringlet {

static void waiting_password_fields(Fields& f, WaitingPassword& waiting) { f(waiting.name, waiting.hash); }

Bytes encode_waiting_password(const WaitingPassword& waiting) {
  return encode_record(waiting, waiting_password_fields);
}

Result<WaitingPassword> decode_waiting_password(BytesView bytes) {
  if (bytes.empty()) return WaitingPassword{};
  auto waiting = decode_record<WaitingPassword>(bytes, waiting_password_fields, "metadata.db: the recovered password");
  if (!waiting) waiting.error().detail += ". Run `ringlet role recover` again";
  return waiting;
}

}  // namespace ringlet
