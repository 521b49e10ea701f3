// The declaration and the routes of MQTT sources. A change does not wait for the broker, so a site can be set up before its broker is.
#include "net/admin/mqtt_source_requests.h"

#include <string>
#include <utility>

#include "core/base/ascii.h"
#include "core/base/checksum.h"
#include "core/catalog/catalog_retry.h"
#include "core/features/ingest/service/mqtt_sources.h"
#include "core/node/node.h"
#include "core/replication/rules/node_info.h"
#include "net/admin/answers.h"
#include "net/admin/mqtt_rule_warnings.h"
#include "net/admin/rules/put.h"
#include "net/client/address_rule.h"
#include "net/client/url.h"
#include "net/transport/tls_context.h"

namespace ringlet::http {

constexpr FieldType kSourceProtocols = as.one_of("auto|5|3.1.1");

template <class Archive>
void serialize(Archive& archive, ingest::MqttSource& source) {
  using enum Flag::Form;
  ingest::SourceSettings& s = source.settings;
  const FieldType login = as.login().marked(FieldType::kMasked);
  archive(setting("name", source.name, "Up to 64 letters, digits, underscores and hyphens.", as.key()),
          setting("url", s.broker.url(), "The broker: `mqtts://HOST[:8883]`, or `mqtt://HOST[:1883]` without TLS.",
                  as.required().marked(FieldType::kAddress))
              .flag({"--url", "URL"}),
          setting("user", s.user, "The login at the broker.").flag({"--broker-user", "NAME"}),
          setting("password", s.password, "That user's password.", login)
              .stored_if(!s.user.empty())
              .flag({"--broker-password-file", "FILE", private_file}),
          setting("ca", s.ca, "The CA that signed the broker's certificate, in PEM. Default: the system's CAs.",
                  as.unlogged())
              .flag({"--ca", "FILE", utf8_file}),
          setting("cert", s.cert, "A client certificate, in PEM.", as.unlogged()).flag({"--cert", "FILE", utf8_file}),
          setting("cert_key", s.cert_key, "Its private key, in PEM.", login)
              .stored_if(!s.cert.empty())
              .flag({"--cert-key", "FILE", utf8_file}),
          setting("client_id", s.client_id, "Names the session. No other client may use it. Default: a random one.",
                  as.marked(FieldType::kReferenced))
              .flag({"--client-id", "ID"}),
          setting("protocol", Choice{s.version, {0, 5, 4}}, "The version of MQTT. Default: `auto`.", kSourceProtocols)
              .flag({"--protocol"}),
          setting("alpn", s.alpn, "The protocol name that TLS announces, if the broker needs one.")
              .only_if(!s.alpn.empty())
              .flag({"--alpn", "NAME"}),
          setting("session", Choice{s.is_session_optional},
                  "`optional` accepts a broker that keeps no messages during an outage. Default: `required`.",
                  as.one_of("required|optional"))
              .only_if(s.is_session_optional)
              .flag({"--session"}),
          identity(source.generated_id));
}

template <class Archive>
void serialize(Archive& archive, ingest::SourceOverview& one) {
  const ingest::SourceStatus& status = one.status;
  const char* const working = status.is_subscribed ? "subscribed" : "connecting";
  archive(
      one.source,
      shown("state", one.source.is_paused   ? "paused"
                     : status.error.empty() ? working
                                            : "failing"),
      shown("error", status.error), shown("warning", status.warning), shown("node", one.holder),
      shown("client_id_in_use", one.source.client_id()),
      shown("protocol_in_use", status.version == 0 ? "" : name_of_choice(kSourceProtocols, {0, 5, 4}, status.version)),
      shown("stored", status.stored), shown("rejected", status.rejected), shown("repeats", status.repeats),
      shown("ignored", status.ignored), shown("filters", std::vector(one.filters.begin(), one.filters.end())));
}

namespace {

constexpr const char *kSourcesPath = "/api/v1/mqtt/sources", *kSourceFeature = "an MQTT source";

struct SourcesListing {
  template <class Archive>
  void serialize(Archive& archive) {
    archive(shown("filters", filters), shown("losses", losses), shown("sources", sources).shape("MqttSource"),
            shown("warnings", warnings).only_if(!warnings.empty()));
  }
  std::vector<std::string> filters, losses, warnings;
  std::vector<ingest::SourceOverview> sources;
};

// Apart from its scheme and its default port, the URL has the form of one for HTTP.
Status read_broker_url(JsonBody& body, const ingest::MqttSource& /*former*/, ingest::MqttSource& source) {
  if (!body.contains("url")) return {};
  const std::string text = string_of(body, "url");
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
  source.settings.broker = {lower_case(parsed.url.host), has_port ? parsed.url.port : usual_port, tls};
  for (const auto& [name, value] : {std::pair{"user", &parsed.user}, {"password", &parsed.password}}) {
    if (value->empty()) continue;
    if (!string_of(body, name).empty()) return invalid("specify the login either in the URL or beside it, not both");
    body[name] = *value;
  }
  read_into(source, body);
  return {};
}

Status check_source_certificates(const JsonBody& /*body*/, const ingest::MqttSource& source) {
  const ingest::SourceSettings& s = source.settings;
  TRY_STATUS(ingest::check_source_settings(s));
  if (s.ca.empty() && s.cert.empty()) return {};
  const auto context = TlsContext::make(TlsContext::Client{s.ca, {s.cert, s.cert_key}});
  return context ? Status{} : invalid(context.error().detail);
}

constexpr Editing<ingest::MqttSource> kSourceEditing{
    .complete = read_broker_url,
    .check = check_source_certificates,
    .servers = [](const ingest::MqttSource& source) { return std::vector{source.settings.broker.url()}; },
    .new_server_advice = "give it again, or remove it with an empty user or certificate"};

Result<ingest::SourceSettings> wanted_source(const JsonBody& body, const ingest::MqttSource& former,
                                             FormatVersion format) {
  TRY(const ingest::MqttSource source, put(kSourceEditing, body, former));
  TRY_STATUS(
      require_format(format, source.settings.needed_format(), "an MQTT source with --alpn or --session optional"));
  return source.settings;
}

Task<Response> list_sources(Node& node, std::vector<std::string> warnings = {}) {
  const auto& service = node.service<ingest::MqttSources>();
  const ingest::Filters filters = service.filters();
  SourcesListing listing{
      .filters = {filters.begin(), filters.end()}, .warnings = std::move(warnings), .sources = service.overview()};
  for (const Reminder& loss : service.lost_sessions()) listing.losses.push_back(loss.text);
  co_return Response{.body = dump(json_of(listing))};
}

Result<SetEntry> plan_source_request(const Call& call, const CatalogEntries& entries, uint64_t random,
                                     FormatVersion format) {
  const std::string name = string_of(call.body, "name");
  if (call.request.method == "DELETE") return ingest::plan_source_removal(entries, name);
  const bool adds = call.request.path == kSourcesPath;
  const auto known = ingest::find_source(entries, name);
  if (!adds && !known) return fail(known.error());
  TRY(const auto settings, wanted_source(call.body, adds ? ingest::MqttSource() : *known, format));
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
  const auto state = [&node] {
    return CatalogState{.schema = node.catalog().schema(), .entries = node.catalog().entries()};
  };
  const CatalogState before = state();
  Status done = require_format(node.catalog().format(), ingest::kSourcesFormat, kSourceFeature);
  if (node.info().is_witness) done = fail(Errc::invalid, "a witness cannot read the sources: ask a data node");
  if (done) done = co_await change_entry(node.catalog(), kSourceFeature, std::move(plan));
  if (!done) co_return refuse(done.error());
  std::vector<std::string> warnings = mqtt_removal_warnings(before, state());
  co_await node.service<ingest::MqttSources>().record_sessions();  // a queue that the change has given up
  co_return co_await list_sources(node, std::move(warnings));
}

}  // namespace

void add_mqtt_source_requests(Routes& routes, Node& node) {
  const auto change = [&node](const Call& call) { return change_sources(call, node); };
  const SetupKind kind = mqtt_source_kind();
  routes.add(
      RouteSpec("GET", kSourcesPath, Need::administrator, "Lists the brokers that the ring subscribes to.")
          .responds(kind.listing)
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
  routes.add(kind.add_route("Subscribes to a broker for the MQTT rules. It does not wait for the broker.")
                 .hides_rejected_input(),
             change);
  routes.add(
      kind.change_route("/api/v1/mqtt/sources/change",
                        "Changes the given settings of a source. An empty text removes its setting. A new URL needs "
                        "the password and the key again.")
          .field("paused", field::boolean, "While a source is paused, its broker queues the messages.")
          .example(R"({"name": "plant", "paused": true})")
          .hides_rejected_input(),
      change);
  routes.add(kind.remove_route("Removes a source. Its session stays at the broker. `warnings` names the rules that are "
                               "bound to it, and what reads the tables that it could fill.")
                 .hides_rejected_input(),
             change);
}

SetupKind mqtt_source_kind() {
  SetupKind kind = declared_kind<ingest::MqttSource>({.section = "mqtt_source",
                                                      .noun = "the MQTT source",
                                                      .path = kSourcesPath,
                                                      .prefix = ingest::kSourceEntryPrefix,
                                                      .example = R"({"name": "plant", "url": "mqtt://127.0.0.1:1884"})",
                                                      .key_example = R"({"name": "plant"})",
                                                      .listing = object_type<SourcesListing>("MqttSources")});
  kind.list = [](const CatalogState& state) { return stored_json(ingest::sources_in(*state.entries)); };
  kind.put = [](setup::Draft& draft, const JsonBody& body) -> Status {
    TRY(const auto settings, wanted_source(body, {}, draft.format()));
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
