// llhttp calls back with fragments of names and values. The parser pauses at the end of the final response.
#include "net/client/http_response.h"

#include <llhttp.h>

#include "core/base/ascii.h"

namespace ringlet::client {

struct HttpResponseParser::State {
  llhttp_t parser{};
  llhttp_settings_t settings{};
  HttpHead head;
  Bytes body;
  std::string name, value;
  size_t overhead = 0;  // bytes fed since the last byte of the body
  bool has_head = false, is_complete = false, allows_reuse = false;

  static State& of(llhttp_t* parser) { return *static_cast<State*>(parser->data); }
};

std::string_view HttpHead::header(std::string_view name) const {
  for (const auto& [its_name, value] : headers)
    if (its_name == name) return value;
  return {};
}

HttpResponseParser::HttpResponseParser() : state_(std::make_unique<State>()) {
  llhttp_settings_t& on = state_->settings;
  llhttp_settings_init(&on);
  on.on_header_field = [](llhttp_t* parser, const char* at, size_t bytes) {
    State::of(parser).name.append(at, bytes);
    return 0;
  };
  on.on_header_value = [](llhttp_t* parser, const char* at, size_t bytes) {
    State::of(parser).value.append(at, bytes);
    return 0;
  };
  on.on_header_value_complete = [](llhttp_t* parser) {
    State& state = State::of(parser);
    state.value.erase(state.value.find_last_not_of(" \t") + 1);
    if (!state.has_head) state.head.headers.emplace_back(lower_case(state.name), state.value);
    state.name.clear();
    state.value.clear();
    return 0;
  };
  on.on_headers_complete = [](llhttp_t* parser) {
    State& state = State::of(parser);
    state.head.status = parser->status_code;
    state.has_head = state.head.status >= 200;
    if (state.has_head) return 0;
    state.head.headers.clear();
    return 1;  // an interim response has no body
  };
  on.on_body = [](llhttp_t* parser, const char* at, size_t bytes) {
    State::of(parser).body.append(at, bytes);
    return 0;
  };
  on.on_message_complete = [](llhttp_t* parser) {
    State& state = State::of(parser);
    state.is_complete = state.has_head;
    state.allows_reuse = state.is_complete && llhttp_should_keep_alive(parser) != 0;
    return state.is_complete ? int{HPE_PAUSED} : 0;
  };
  llhttp_init(&state_->parser, HTTP_RESPONSE, &on);
  state_->parser.data = state_.get();
}

HttpResponseParser::~HttpResponseParser() = default;

Status HttpResponseParser::feed(BytesView bytes) {
  State& state = *state_;
  if (state.is_complete) return {};
  const size_t body_before = state.body.size();
  const llhttp_errno_t outcome = llhttp_execute(&state.parser, bytes.data(), bytes.size());
  if (state.is_complete) {
    if (llhttp_get_error_pos(&state.parser) != bytes.data() + bytes.size()) state.allows_reuse = false;
    return {};
  }
  if (outcome != HPE_OK) {
    const char* reason = llhttp_get_error_reason(&state.parser);
    return fail(Errc::protocol, std::string("the response is not HTTP: ") + (reason != nullptr ? reason : "malformed"));
  }
  state.overhead = state.body.size() > body_before ? 0 : state.overhead + bytes.size();
  if (state.overhead > kHttpHeadBytesMax) return fail(Errc::protocol, "the response's headers are too large");
  return {};
}

bool HttpResponseParser::end_of_input() {
  if (!state_->is_complete) std::ignore = llhttp_finish(&state_->parser);
  return state_->is_complete;
}

const HttpHead* HttpResponseParser::head() const { return state_->has_head ? &state_->head : nullptr; }
Bytes HttpResponseParser::take_body() { return std::exchange(state_->body, {}); }
bool HttpResponseParser::is_complete() const { return state_->is_complete; }
bool HttpResponseParser::allows_reuse() const { return state_->allows_reuse; }

}  // namespace ringlet::client
