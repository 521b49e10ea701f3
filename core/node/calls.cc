// Checks what all calls have in common, and runs the handler on its shard.
#include "core/node/calls.h"

#include "core/catalog/sites/site_access.h"
#include "core/node/node.h"
#include "core/query/limited_access.h"

namespace ringlet {

static constexpr FormatVersion kCallsFormat{3}, kProgressFormat{4};

void Calls::handle(CallKind kind, Handler handler, RunsOn where) {
  handlers_[static_cast<size_t>(kind)] = {std::move(handler), where};
}

bool Calls::are_offered() const { return node_.catalog().format() >= kCallsFormat; }

bool Calls::offers_progress() const { return node_.catalog().format() >= kProgressFormat; }

Status Calls::check(CallKind kind, const Call& call) const {
  TRY_STATUS(require_format(node_.catalog().format(), kCallsFormat, "Serving sites"));
  if (kind == CallKind::marked_blocks || kind == CallKind::progress)
    TRY_STATUS(require_format(node_.catalog().format(), kProgressFormat, "Taking a site's progress"));
  if (!node_.processor(call.shard).is_current(call.client.identity))
    return fail(Errc::bad_credentials, "the role has changed since the login: log in again");
  if (const SiteLogin* site = call.client.identity.site.get()) {
    const auto action = kind == CallKind::enrol ? SiteRequest::Action::enrol : SiteRequest::Action::call;
    TRY_STATUS(authorize_site(*node_.shards()[call.shard].schema, *site, {action}));
  }
  if (!call.client.identity.site && node_.processor(call.shard).is_limited(call.client.identity))
    return refuse_limited(call.client.identity);
  const auto index = static_cast<size_t>(kind);
  if (index >= kCallKinds || !handlers_[index].first)
    return fail(index >= kCallKinds ? Errc::protocol : Errc::config,
                "this node does not serve calls of kind " + std::to_string(index) +
                    ": connect to a data node of the same release or a newer one");
  if (call.payload.size() > kCallBytesMax) return fail(Errc::invalid, "the call exceeds the limit of 1 MiB");
  return {};
}

Task<Result<Bytes>> Calls::answer(CallKind kind, Call call) {
  CO_TRY_STATUS(check(kind, call));
  const auto& [handler, where] = handlers_[static_cast<size_t>(kind)];
  Executor& home = *Executor::current();
  if (where == RunsOn::shard_0) co_await node_.env().shards.front()->hop();
  Result<Bytes> result = co_await handler(call);
  co_await home.hop();
  co_return result;
}

}  // namespace ringlet
