// The body is streamed, because a file may exceed the limit of other bodies. That also keeps its secrets out of the audit log.
#include "net/admin/setup/setup_requests.h"

#include <string>
#include <utility>

#include "core/base/json.h"
#include "core/env/run_on.h"
#include "core/node/node.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"
#include "net/admin/setup/setup_service.h"

namespace ringlet::http {
namespace {

constexpr size_t kSetupBodyBytesMax = 2 * setup::kFileBytesMax;

RouteSpec apply_setup_spec() {
  return RouteSpec("POST", "/api/v1/setup", Need::administrator,
                   "Applies a [setup file](setup.md), as a whole or not at all.")
      .strict()
      .field("file", field::string.required().unlogged(), "The file's text.")
      .field("secrets", field::string.map().secret(),
             "The contents of its secret files, by name. For a backup's key, the value of `store.key` instead.")
      .field("site", field::string,
             "The site whose [values](setup.md#give-each-site-its-own-values) apply. Default: this one.")
      .field("dry_run", field::boolean, "Only report the differences.")
      .field("prune", field::boolean, "Remove the rules that an earlier file created and this one leaves out.")
      .example(R"({"file": "[[alert]]\nname = \"health\"\nkind = \"health\"", "dry_run": true})")
      .returns("Three lists of texts: `changes`, `notes` and, after a dry run, `missing_consents`.");
}

Result<SetupOrder> read_setup_order(const Request& request, const std::string& own_site, bool& is_dry_run) {
  JsonBody body, query;
  TRY_STATUS(check_input(apply_setup_spec(), request, body, query));
  SetupOrder order;
  const std::string site = string_of(body, "site");
  TRY(order.file, read_setup_file(string_of(body, "file"), site.empty() ? own_site : site));
  order.file.prunes |= is_set(body, "prune");
  for (const auto& secret : member_of(body, "secrets").items())
    order.secrets[secret.key()] = secret.value().get<std::string>();
  is_dry_run = is_set(body, "dry_run");
  return order;
}

Task<Response> answer_setup(Node& node, const Call& call, const Identity& who) {
  auto* const service = node.find_service<SetupService>();
  if (service == nullptr) co_return refuse(409, "this node has no setup: ask a data node");
  JsonBody json;
  if (call.request.method != "POST") {
    json["file"] = service->exported();
    co_return Response{.body = dump(json)};
  }
  Request request = call.request;
  for (bool is_last = request.streamed == nullptr; !is_last;) {
    const auto ended = co_await request.streamed->read(request.body);
    if (!ended) co_return refuse(ended.error().status, ended.error().reason);
    if (request.body.size() > kSetupBodyBytesMax)
      co_return refuse(413, "the file and its secrets exceed 1 MiB: split the file");
    is_last = *ended;
  }
  bool is_dry_run = false;
  const auto read = [&, site = service->site()] { return read_setup_order(request, site, is_dry_run); };
  Result<SetupOrder> order = co_await run_on(node.env().asked, read);
  if (!order) co_return refuse(order.error());
  order->by_token = who.by_token;
  const auto report = co_await service->apply(*std::move(order), is_dry_run);
  if (!report) co_return refuse(report.error());
  json["changes"] = report->changes;
  json["notes"] = report->notes;
  json["missing_consents"] = report->missing_consents;
  co_return Response{.body = dump(json)};
}

}  // namespace

void add_setup_requests(Routes& routes, Node& node) {
  const auto handler = [&node](const Call& call, const Identity& who) { return answer_setup(node, call, who); };
  routes.add_for_caller(RouteSpec("GET", "/api/v1/setup", Need::administrator,
                                  "Exports the ring's [setup](setup.md), without its secrets.")
                            .returns("`file`: the text."),
                        handler);
  routes.add_for_caller(apply_setup_spec().streams_body().parses_own_input(), handler);
}

}  // namespace ringlet::http
