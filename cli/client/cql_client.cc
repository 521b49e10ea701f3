// What came of an answer is kept until the whole of it is there, and decoded where it lies. After an error of the connection the client is
// of no more use.
#include "cli/client/cql_client.h"

#include <cstdio>
#include "cli/client/login_advice.h"
#include "cli/client/node_connection.h"

namespace ringlet::cli {

Result<CqlClient> CqlClient::connect(const CqlTarget& target, int silent_seconds_max, ClockOf clock,
                                     std::shared_ptr<AsioLoop> loop) {
  CqlClient client;
  TRY(client.socket_, connect_to_node(target.host, target.port, target.tls, silent_seconds_max, std::move(loop)));
  client.waits_.silent_seconds_max = silent_seconds_max == 0 ? kGreetingSecondsMax : silent_seconds_max;
  Bytes startup, response;
  append_startup(0, startup, Packing::none, clock);
  auto greeted = client.ask(startup);
  client.waits_.silent_seconds_max = silent_seconds_max;
  const bool is_http = client.received_.starts_with("HTTP/");
  if (!greeted && (is_http || (greeted.error().code == Errc::io && client.received_.empty())))
    return fail(Errc::io, "the server at " + join_host_port(target.host, target.port) +
                              " closed the connection; check that this is the CQL port and not the HTTP port" +
                              (target.tls.on() && !is_http ? ", and whether it requires a client certificate" : ""));
  TRY(CqlAnswer answer, std::move(greeted));
  if (std::holds_alternative<CqlAuthenticate>(answer.body)) {
    if (target.user.empty())
      return fail(Errc::bad_credentials, "the node at " + join_host_port(target.host, target.port) +
                                             " requires a login: use --user NAME --password-file FILE");
    append_auth_response(0, target.user, target.password, response);
    TRY(answer, client.ask(response));
    if (auto* error = std::get_if<CqlError>(&answer.body)) error->message += advice_on_password(target.password);
  }
  if (const auto* error = std::get_if<CqlError>(&answer.body)) return fail(as_error(*error));
  return client;
}

Result<CqlAnswer> CqlClient::ask(const Bytes& request) {
  TRY_STATUS(socket_.loop()->run(socket_.send_all(request, waits_)));
  received_.erase(0, taken_);
  taken_ = 0;
  while (true) {
    TRY(const auto whole, message_bytes(received_));
    if (whole) {
      taken_ = *whole;
      return decode_answer(BytesView(received_).substr(0, taken_));
    }
    const size_t before = received_.size();
    resize_for_overwrite(received_, before + (64u << 10));
    const Result<size_t> got = socket_.loop()->run(socket_.receive({received_.data() + before, 64u << 10}, waits_));
    received_.resize(before + got.value_or(0));
    if (!got) return fail(got.error());
    if (*got == 0) return fail(Errc::io, "the node closed the connection");
  }
}

Result<CqlAnswer> CqlClient::query(std::string_view text, const CqlOptions& options) {
  Bytes request;
  append_query(0, text, options, request);
  return ask(request);
}

Result<CqlPrepared> CqlClient::prepare(std::string_view text) {
  Bytes request;
  append_prepare(0, text, request);
  TRY(CqlAnswer answer, ask(request));
  if (const auto* error = std::get_if<CqlError>(&answer.body)) return fail(as_error(*error));
  auto* prepared = std::get_if<CqlPrepared>(&answer.body);
  if (prepared == nullptr) return fail(Errc::protocol, "the node's response to PREPARE is not a prepared statement");
  return std::move(*prepared);
}

Result<CqlAnswer> CqlClient::execute(BytesView id, const CqlValues& values, const CqlOptions& options) {
  Bytes request;
  append_execute(0, id, values, options, request);
  return ask(request);
}

Error as_error(const CqlError& error) {
  char code[24];
  std::snprintf(code, sizeof code, " (error 0x%04X)", static_cast<unsigned>(error.code));
  return {error.code == kCqlInvalid ? Errc::invalid : Errc::io, error.message + code, {}};
}

Result<CqlRows> rows_of(Result<CqlAnswer> answer) {
  if (!answer) return fail(std::move(answer.error()));
  if (const auto* error = std::get_if<CqlError>(&answer->body)) return fail(as_error(*error));
  auto* rows = std::get_if<CqlRows>(&answer->body);
  if (rows == nullptr) return fail(Errc::protocol, "the node's response to a query is not a result set");
  return std::move(*rows);
}

}  // namespace ringlet::cli
