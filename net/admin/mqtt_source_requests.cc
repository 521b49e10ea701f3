// Sources from and to JSON. A change does not wait for the broker, so a site can be set up before its broker is.
#include "net/admin/mqtt_source_requests.h"

#include <optional>
#include <string>
#include <utility>

#include "core/base/ascii.h"
#include "core/base/checksum.h"
#include "core/base/json.h"
#include "core/catalog/catalog_retry.h"
#include "core/features/ingest/service/mqtt_sources.h"
#include "core/node/node.h"
#include "core/replication/rules/node_info.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"
#include "net/admin/setup/setup_kind.h"
#include "net/client/address_rule.h"
#include "net/client/url.h"
#include "net/transport/tls_context.h"

namespace ringlet::http {
namespace {

constexpr const char *kSourcesPath = "/api/v1/mqtt/sources", *kSourceFeature = "an MQTT source";
constexpr const char* kSourceOptionsFeature = "an MQTT source with --alpn or --session optional";
constexpr const char* kMaskedSourceSecret = "********";

// Apart from its scheme and its default port, the URL has the form of one for HTTP.
Status read_broker_url(const std::string& text, ingest::SourceChange& change) {
  const bool tls = equal_ignoring_case(text.substr(0, 8), "mqtts://");
  if (!tls && !equal_ignoring_case(text.substr(0, 7), "mqtt://"))
    return fail(Errc::invalid, "the URL must begin with mqtts://, or with mqtt:// for a broker without TLS");
  TRY(const client::SecretUrl parsed, client::parse_secret_url("http" + text.substr(4)));
  if (parsed.url.path != "/" || text.find_first_of("?#") != std::string::npos)
    return fail(Errc::invalid, "the URL must end with the host or port: name the topics with `ringlet mqtt add`");
  TRY_STATUS(client::check_destination_address(parsed.url.host));
  const size_t last = text.find_last_of(":]@");
  const bool has_port = text[last] == ':' && last > text.find("//");
  const uint16_t usual_port = tls ? 8883 : 1883;
  change.broker = {lower_case(parsed.url.host), has_port ? parsed.url.port : usual_port, tls};
  for (const auto& [value, setting] :
       {std::pair{&parsed.user, &change.user}, std::pair{&parsed.password, &change.password}}) {
    if (value->empty()) continue;
    if (!setting->value_or("").empty())
      return fail(Errc::invalid, "specify the login either in the URL or beside it, not both");
    *setting = *value;
  }
  return {};
}

Result<ingest::SourceSettings> read_source_settings(const JsonBody& body, const ingest::SourceSettings& before) {
  ingest::SourceChange change;
  using Text = std::pair<const char*, std::optional<std::string>*>;
  for (const auto& [name, setting] :
       {Text{"user", &change.user}, Text{"password", &change.password}, Text{"ca", &change.ca},
        Text{"cert", &change.cert}, Text{"cert_key", &change.cert_key}, Text{"client_id", &change.client_id},
        Text{"alpn", &change.alpn}})
    if (body.contains(name)) *setting = string_of(body, name);
  for (auto* const secret : {&change.password, &change.cert_key})
    if (*secret == kMaskedSourceSecret) secret->reset();
  if (body.contains("url")) TRY_STATUS(read_broker_url(string_of(body, "url"), change));
  const std::string protocol = string_of(body, "protocol");
  if (body.contains("protocol")) change.version = protocol == "5" ? 5 : protocol == "3.1.1" ? 4 : 0;
  if (body.contains("session")) change.is_session_optional = string_of(body, "session") == "optional";
  TRY(ingest::SourceSettings settings, change.applied_to(before));
  if (!settings.ca.empty() || !settings.cert.empty())
    if (const auto context = TlsContext::make(TlsContext::Client{settings.ca, {settings.cert, settings.cert_key}});
        !context)
      return fail(Errc::invalid, context.error().detail);
  return settings;
}

const char* mqtt_version_name(uint8_t version) { return version == 5 ? "5" : version == 4 ? "3.1.1" : "auto"; }

JsonBody source_json(const ingest::MqttSource& source) {
  const ingest::SourceSettings& settings = source.settings;
  JsonBody json = JsonBody::object();
  json["name"] = source.name;
  json["url"] = settings.broker.url();
  json["user"] = settings.user;
  json["password"] = settings.password;
  json["ca"] = settings.ca;
  json["cert"] = settings.cert;
  json["cert_key"] = settings.cert_key;
  json["client_id"] = settings.client_id;
  json["protocol"] = mqtt_version_name(settings.version);
  if (!settings.alpn.empty()) json["alpn"] = settings.alpn;
  if (settings.is_session_optional) json["session"] = "optional";
  return json;
}

const char* source_state(const ingest::SourceOverview& one) {
  if (one.source.is_paused) return "paused";
  if (!one.status.error.empty()) return "failing";
  return one.status.is_subscribed ? "subscribed" : "connecting";
}

Task<Response> list_sources(Node& node) {
  const auto& service = node.service<ingest::MqttSources>();
  JsonBody json = JsonBody::object();
  json["filters"] = service.filters();
  json["losses"] = JsonBody::array();
  for (const Reminder& loss : service.lost_sessions()) json["losses"].push_back(loss.text);
  JsonBody& list = json["sources"] = JsonBody::array();
  for (const ingest::SourceOverview& source : service.overview()) {
    const ingest::SourceStatus& status = source.status;
    JsonBody& one = list.emplace_back(source_json(source.source));
    for (const char* secret : {"password", "cert_key"})
      if (!string_of(one, secret).empty()) one[secret] = kMaskedSourceSecret;
    one["filters"] = source.filters;
    one["state"] = source_state(source);
    one["error"] = status.error;
    one["warning"] = status.warning;
    one["node"] = source.holder;
    one["client_id_in_use"] = source.source.client_id();
    one["protocol_in_use"] = status.version == 0 ? "" : mqtt_version_name(status.version);
    one["stored"] = status.stored;
    one["rejected"] = status.rejected;
    one["repeats"] = status.repeats;
    one["ignored"] = status.ignored;
  }
  co_return Response{.body = dump(json)};
}

Result<SetEntry> plan_source_request(const Call& call, const CatalogEntries& entries, uint64_t random,
                                     FormatVersion format) {
  const std::string name = string_of(call.body, "name");
  if (call.request.method == "DELETE") return ingest::plan_source_removal(entries, name);
  const bool adds = call.request.path == kSourcesPath;
  const auto known = ingest::find_source(entries, name);
  if (!adds && !known) return fail(known.error());
  TRY(const auto settings, read_source_settings(call.body, adds ? ingest::SourceSettings() : known->settings));
  TRY_STATUS(require_format(format, settings.needed_format(), kSourceOptionsFeature));
  if (adds && known && known->settings != settings)
    return fail(Errc::exists,
                "the source " + name + " exists with other settings: change it with `ringlet mqtt source set`");
  return ingest::plan_source(entries, name, settings, random, flag_of(call.body, "paused"));
}

Task<Response> change_sources(const Call& call, Node& node) {
  const uint64_t random = hash64(node.env().rng.secret(sizeof(uint64_t)));
  EntryPlan plan = [&](const Schema&, const CatalogEntries& entries) {
    return plan_source_request(call, entries, random, node.catalog().format());
  };
  Status done = require_format(node.catalog().format(), ingest::kSourcesFormat, kSourceFeature);
  if (node.info().is_witness) done = fail(Errc::invalid, "a witness cannot read the sources: ask a data node");
  if (done) done = co_await change_entry(node.catalog(), kSourceFeature, std::move(plan));
  if (!done) co_return refuse(done.error());
  co_await node.service<ingest::MqttSources>().record_sessions();  // a queue that the change has given up
  co_return co_await list_sources(node);
}

RouteSpec source_spec(const char* path, const FieldType& url, const char* help) {
  return RouteSpec("POST", path, Need::administrator, help)
      .field("name", field::string.required(), "Up to 64 letters, digits, underscores and hyphens.")
      .field("url", url, "`mqtts://HOST[:PORT]`, or `mqtt://` without TLS. The default ports are 8883 and 1883.")
      .field("user", field::string, "The login at the broker.")
      .field("password", field::string, "That user's password.")
      .field("ca", field::string, "PEM of the CA that signed the broker's certificate. Default: the system's CAs.")
      .field("cert", field::string, "PEM of a client certificate.")
      .field("cert_key", field::string, "PEM of its private key.")
      .field("client_id", field::string,
             "Names the session at the broker. Default: a random one, which the ring keeps.")
      .field("protocol", field::string.one_of("auto|5|3.1.1"), "`auto` (the default), `5` or `3.1.1`.")
      .field("alpn", field::string, "The protocol name that TLS announces. Default: none.")
      .field("session", field::string.one_of("required|optional"),
             "`optional` accepts a broker that keeps no session. Default: `required`.")
      .returns("The same as GET.");
}

RouteSpec add_source_spec() {
  return source_spec(kSourcesPath, field::string.required(),
                     "Subscribes to a broker for all MQTT rules. It does not wait for the broker.")
      .example(R"({"name": "plant", "url": "mqtt://127.0.0.1:1884"})");
}

}  // namespace

void add_mqtt_source_requests(Routes& routes, Node& node) {
  const auto change = [&node](const Call& call) { return change_sources(call, node); };
  routes.add(
      RouteSpec("GET", kSourcesPath, Need::administrator, "Lists the brokers that the ring subscribes to.")
          .returns("The `filters` of the subscriptions, and `sources`. Each has the fields of POST with masked "
                   "secrets, its `state` "
                   "(`connecting`, `subscribed`, `failing` or `paused`), `error`, `warning`, the `node` that holds the "
                   "session, "
                   "its own `filters`, `client_id_in_use` and `protocol_in_use`. It counts the messages that were "
                   "`stored`, `rejected`, "
                   "`repeats` of "
                   "retained ones, or `ignored` because no rule matches, since the ring's nodes were last all down. "
                   "`losses` has a sentence for each lost session or abandoned queue that is not dismissed."),
      [&node](const Call&) { return list_sources(node); });
  routes.add(add_source_spec(), change);
  routes.add(source_spec("/api/v1/mqtt/sources/change", field::string,
                         "Changes the given settings of a source. An empty text removes its setting. A new URL needs "
                         "the password and the key again.")
                 .field("paused", field::boolean, "While a source is paused, its broker queues the messages.")
                 .example(R"({"name": "plant", "paused": true})"),
             change);
  routes.add(
      RouteSpec("DELETE", kSourcesPath, Need::administrator, "Removes a source. Its session stays at the broker.")
          .field("name", field::string.required(), "The source.")
          .example(R"({"name": "plant"})")
          .returns("The same as GET."),
      change);
}

SetupKind mqtt_source_kind() {
  SetupKind kind{.section = "mqtt_source",
                 .path = kSourcesPath,
                 .prefix = ingest::kSourceEntryPrefix,
                 .fields = add_source_spec().fields,
                 .key = {"name"},
                 .secrets = {"password", "cert_key"},
                 .sensitive = {"client_id"},
                 .addresses = {"url"}};
  kind.list = [](const CatalogState& state) {
    JsonBody list = JsonBody::array();
    for (const ingest::MqttSource& source : ingest::sources_in(*state.entries))
      list.emplace_back(source_json(source))["id"] = source.generated_id;
    return list;
  };
  kind.put = [](setup::Draft& draft, const JsonBody& body) -> Status {
    TRY(const auto settings, read_source_settings(body, {}));
    TRY_STATUS(require_format(draft.format(), settings.needed_format(), kSourceOptionsFeature));
    return draft.set(ingest::plan_source(draft.entries(), string_of(body, "name"), settings, draft.new_id()));
  };
  kind.remove = [](setup::Draft& draft, const JsonBody& listed) {
    return draft.set(ingest::plan_source_removal(draft.entries(), string_of(listed, "name")));
  };
  kind.discards = [](const JsonBody& before, const JsonBody& after) {  // the broker's queue
    return after.is_null() || string_of(before, "url") != string_of(after, "url") ||
           string_of(before, "client_id") != string_of(after, "client_id");
  };
  return kind;
}

}  // namespace ringlet::http
