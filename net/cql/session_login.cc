// The login of a session: SASL PLAIN, a few tries, each within its time.
#include "core/catalog/sites/site_access.h"
#include "net/cql/response.h"
#include "net/cql/session.h"
#include "net/transport/tls_channel.h"

namespace ringlet::wire {

// A client's certificate that names a role is its login; drivers take READY where they were prepared for AUTHENTICATE.
bool Session::has_certificate() {
  const TlsFacts* facts = stream_->tls();
  if (facts == nullptr) return false;
  auto identity = host_.processor.log_in_by_certificate(facts->identity);
  if (identity) client_.identity = *std::move(identity);
  return identity.has_value();
}

void Session::expect_login() {
  stage_ = Stage::expects_login;
  arrival_.set(host_.env.clock.now() + seconds(kLoginSecondsMax));
}

void Session::take_login(const Frame& frame, BytesView message) {
  if (frame.header.opcode() != Opcode::auth_response || logging_in_) {
    const Error error{
        Errc::protocol,
        std::string("Unexpected message ") + opcode_name(frame.header.opcode()) + ", expecting SASL_RESPONSE",
        {}};
    return answer_bad_message(frame.header, error);
  }
  AuthResponseRequest request;
  if (const Status status = decode_auth_response(message, request); !status)
    return answer_bad_message(frame.header, status.error());
  reader_.note_good_message();
  const auto credentials = decode_plain_credentials(request);
  if (!credentials) return refuse_login(frame.header, credentials.error());
  logging_in_ = true;
  arrival_.clear();  // the wait is ours now
  in_flight_.spawn(
      log_in(frame.header, {Bytes(credentials->user), Bytes(credentials->password), client_.address, true, &gone_}));
}

Task<void> Session::log_in(EnvelopeHeader header, LoginRequest credentials) {
  const auto holder = host_.ticket_holder ? host_.ticket_holder(credentials) : std::nullopt;
  Result<Identity> identity = holder.value_or(Identity{});
  if (!holder) identity = co_await host_.processor.log_in(std::move(credentials));
  if (identity && !host_.processor.is_current(*identity))  // check_login() looks at connections that are ready
    identity = fail(Errc::bad_credentials, "the role changed during the login: log in again");
  logging_in_ = false;
  if (closing_) co_return;
  if (identity) {
    client_.identity = *std::move(identity);
    write_auth_success(writer_.begin(ResponseHead{version_, Opcode::auth_success, header.stream}));
    writer_.end();
    be_ready();
  } else {
    refuse_login(header, identity.error());
  }
  send_soon();
}

bool Session::is_spare() const { return !closing_ && client_.identity.site && !client_.identity.site->is_newest; }

void Session::count_site_traffic() {
  const uint64_t total = std::max(stream_->wire_bytes(), counted_traffic_);
  client_.identity.site->usage->add_traffic(total - std::exchange(counted_traffic_, total));
}

// After too many the connection ends: each costs the node a hash, and no driver tries again on the same one.
void Session::refuse_login(const EnvelopeHeader& header, const Error& error) {
  answer_error(header, error, ErrorContext{});
  if (++logins_refused_ < kLoginRefusalsMax) return expect_login();
  closing_ = true;
  stream_->end_read();
}

}  // namespace ringlet::wire
