// Errors repeat no value of a request, because a secret may have been put into the wrong field.
#include "core/features/ingest/sources/source.h"

#include <algorithm>
#include <utility>

#include "core/base/utf8.h"

namespace ringlet::ingest {
namespace {

constexpr size_t kSourceNameBytesMax = 64, kBrokerNameBytesMax = 256, kBrokerLoginBytesMax = 4096,
                 kBrokerPemBytesMax = 16384;

bool is_source_version(uint8_t version) { return version == 0 || version == 4 || version == 5; }

bool is_source_name(std::string_view name) {
  constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
  return !name.empty() && name.size() <= kSourceNameBytesMax && name.front() != '-' &&
         name.find_first_not_of(kAllowed) == std::string_view::npos;
}

void source_fields(Fields& f, MqttSource& source) {
  SourceSettings& s = source.settings;
  const uint8_t version = f.version(s.needed_format() == kSourcesFormat ? 1 : 2, 1, 2);
  f(source.name, s.broker.host, s.broker.port);
  f.flags({&s.broker.tls, &source.is_paused});
  f(s.user, s.password, s.ca, s.cert, s.cert_key, s.client_id, s.version);
  f(source.generated_id, source.session.version, source.session.filters);
  if (version == 2) {
    f(s.alpn);
    f.flags({&s.is_session_optional});
  }
  f.require(is_source_name(source.name) && is_source_version(s.version) && is_source_version(source.session.version));
  f.require(check_source_settings(s) && source.generated_id.size() <= kBrokerNameBytesMax);
  for (const std::string& filter : source.session.filters) f.require(is_subscription(filter));
  f.secret(!s.password.empty(), "the password of MQTT source ", source.name);
  f.secret(!s.cert_key.empty(), "the client key of MQTT source ", source.name);
}

void restore_sources(const EntryRestore& restore) {
  size_t count = sources_in(restore.existing).size();
  for (MqttSource& source : sources_in(restore.backup)) {
    const std::string what = "the MQTT source " + source.name;
    MqttSource copy{.name = source.name, .settings = source.settings, .is_paused = true};
    copy.settings.client_id.clear();
    const auto known = find_source(restore.existing, source.name);
    Status allowed = require_format(restore.active, source.settings.needed_format(), "it");
    if (known && *known != copy) allowed = fail(Errc::exists, "one of that name exists");
    if (!known && ++count > kSourcesMax) allowed = fail(Errc::invalid, "there are too many");
    if (!allowed) {
      restore.notes.push_back(what + " was not restored: " + allowed.error().detail);
      continue;
    }
    restore.changes.emplace_back(entry_of(restore.takes_over ? source : copy));
    std::string& note = restore.notes.emplace_back("restored " + what);
    if (!restore.takes_over)
      note +=
          ", paused and with a new client ID, so that it takes no messages from the original: `ringlet mqtt "
          "source resume " +
          source.name + "` starts it";
  }
}

}  // namespace

std::string BrokerAddress::url() const {
  return (tls ? "mqtts://" : "mqtt://") + (host.contains(':') ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

bool MqttSource::connects_like(const MqttSource& other) const {
  return settings == other.settings && generated_id == other.generated_id && is_paused == other.is_paused;
}

Status check_source_settings(const SourceSettings& s) {
  if (!s.alpn.empty() && (!s.broker.tls || s.alpn.size() > 255 || printable(s.alpn) != s.alpn))
    return invalid("--alpn needs mqtts://, and a printable name of at most 255 bytes");
  if (s.broker.host.empty() || s.broker.host.size() > kBrokerNameBytesMax || s.broker.port == 0)
    return fail(Errc::invalid, "the URL names no valid host and port: write mqtts://HOST or mqtt://HOST:PORT");
  if (s.client_id.size() > kBrokerNameBytesMax || printable(s.client_id) != s.client_id)
    return fail(Errc::invalid, "a client ID must be printable, and have at most 256 bytes");
  if (std::max(s.user.size(), s.password.size()) > kBrokerLoginBytesMax || printable(s.user) != s.user)
    return fail(Errc::invalid, "the broker's user must be printable, and it and the password have at most 4,096 bytes");
  if (s.user.empty() && !s.password.empty()) return fail(Errc::invalid, "a password needs a user: add --broker-user");
  const size_t longest_pem = std::max({s.ca.size(), s.cert.size(), s.cert_key.size()});
  if (longest_pem > kBrokerPemBytesMax)
    return fail(Errc::invalid, "a CA, a certificate or a key has more than 16 KiB: leave out what is not needed");
  if (longest_pem > 0 && !s.broker.tls)
    return fail(Errc::invalid, "a CA or a certificate needs a URL that begins with mqtts://");
  if (s.cert.empty() != s.cert_key.empty())
    return fail(Errc::invalid, "a client certificate needs both --cert and --cert-key");
  if (s.cert.contains("PRIVATE KEY") || s.ca.contains("PRIVATE KEY"))
    return fail(Errc::invalid, "a certificate is listed openly, so it must not contain a key: pass that as --cert-key");
  return {};
}

EntryKind source_entries() {
  return {.prefix = kSourceEntryPrefix,
          .find_secrets = [](BytesView value,
                             SecretNames& names) { find_secrets<MqttSource>(value, source_fields, names); },
          .restore = restore_sources,
          .noun = "the MQTT source",
          .is_paused = [](BytesView value) { return decode_source(value).value_or(MqttSource()).is_paused; },
          .resume_command = "ringlet mqtt source resume"};
}

Bytes encode_source(const MqttSource& source) { return encode_record(source, source_fields); }

Result<MqttSource> decode_source(BytesView bytes) {
  return decode_record<MqttSource>(bytes, source_fields, "an MQTT source");
}

std::vector<MqttSource> sources_in(const CatalogEntries& entries) {
  std::vector<MqttSource> sources;
  for (const auto& [name, value] : entries_under(entries, kSourceEntryPrefix))
    if (auto source = decode_source(value); source && source->name == name) sources.push_back(*std::move(source));
  return sources;
}

Result<MqttSource> find_source(const CatalogEntries& entries, const std::string& name) {
  TRY(const SetEntry entry, plan_source_removal(entries, name));
  return decode_source(entries.at(entry.name));
}

SetEntry entry_of(const MqttSource& source) {
  return {std::string(kSourceEntryPrefix) + source.name, encode_source(source)};
}

Result<SetEntry> plan_source(const CatalogEntries& entries, const std::string& name, const SourceSettings& settings,
                             uint64_t random, std::optional<bool> is_paused) {
  if (!is_source_name(name))
    return fail(Errc::invalid, "a source's name must have 1 to 64 letters, digits, underscores and hyphens");
  TRY_STATUS(check_source_settings(settings));
  const MqttSource before = find_source(entries, name).value_or(MqttSource{.name = name});
  MqttSource source = before;
  source.settings = settings;
  source.is_paused = is_paused.value_or(before.is_paused);
  if (source.generated_id.empty()) {
    Bytes bytes;
    ByteWriter(bytes).big(random);
    source.generated_id = "ringlet" + to_hex(bytes);  // every broker must accept 23 letters and digits
  }
  // The filters stay, because the new address may be another one of the same broker.
  if (settings.broker != before.settings.broker || source.client_id() != before.client_id()) source.session.version = 0;
  size_t others = 0;
  for (const MqttSource& other : sources_in(entries)) {
    if (other.name == name) continue;
    if (++others == kSourcesMax)
      return fail(Errc::invalid,
                  "the ring has " + std::to_string(kSourcesMax) + " MQTT sources, which is the limit: remove one");
    const bool has_same_login = other.settings.user == settings.user && other.settings.cert == settings.cert;
    if (!source.is_paused && !other.is_paused && other.settings.broker == settings.broker &&
        (has_same_login || other.client_id() == source.client_id()))
      return fail(Errc::exists, "the source " + other.name +
                                    " already uses this broker with the same login or client ID, "
                                    "and serves all rules: add a rule with `ringlet mqtt add` instead");
  }
  return entry_of(source);
}

Result<SetEntry> plan_source_removal(const CatalogEntries& entries, const std::string& name) {
  const std::string entry = std::string(kSourceEntryPrefix) + name;
  if (!entries.contains(entry))
    return fail(Errc::not_found, "there is no MQTT source with this name: `ringlet mqtt source list` shows them");
  return SetEntry{entry, std::nullopt};
}

}  // namespace ringlet::ingest
