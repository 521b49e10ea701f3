// One task at a time sends the piece in memory, and then what the spool has.
#include "net/admin/influxql/response_pipe.h"

#include <algorithm>

#include "core/base/must.h"

namespace ringlet::http {

void ResponsePipe::send(const Response& piece) {
  MUST(!is_busy_);
  spool_.reset();
  piece_ = piece;
  start();
}

Task<bool> ResponsePipe::spool(BytesView body) {
  constexpr Duration kSpoolTimeMax = seconds(600);
  if (!can_spool_) co_return false;
  if (!spool_) {
    spool_.emplace(env_);
    sent_ = 0;
    deadline_ = env_.clock.now() + kSpoolTimeMax;
  }
  can_spool_ = (co_await spool_->append(body)).has_value();
  start();
  co_return can_spool_;
}

Task<void> ResponsePipe::drain() { co_await sending_.join(); }

void ResponsePipe::start() {
  if (status_ && !std::exchange(is_busy_, true)) sending_.spawn(run());
}

Task<void> ResponsePipe::run() {
  status_ = co_await send_all();
  if (!status_) responder_.cancel();
  is_busy_ = false;
  became_idle_.notify_all();
}

Task<Status> ResponsePipe::send_all() {
  constexpr uint64_t kReadBytes = 32U << 10;
  if (!piece_.body.empty()) CO_TRY_STATUS(co_await responder_.send(piece_));
  while (spool_ && sent_ < spool_->size()) {
    if (env_.clock.now() > deadline_) co_return fail(Errc::timeout, "the client reads the response too slowly");
    const auto bytes = static_cast<size_t>(std::min(kReadBytes, spool_->size() - sent_));
    CO_TRY_STATUS(co_await spool_->read(sent_, bytes, piece_.body));
    sent_ += bytes;
    CO_TRY_STATUS(co_await responder_.send(piece_));
    co_await Executor::current()->yield_if_due();
  }
  piece_.body.clear();
  co_return Status{};
}

}  // namespace ringlet::http
