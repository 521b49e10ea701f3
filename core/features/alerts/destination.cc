// Checks, encodes and restores destinations.
#include "core/features/alerts/destination.h"

#include <algorithm>

#include "core/catalog/entry_limits.h"
#include "core/features/alerts/body_template.h"
#include "core/features/alerts/mail.h"

namespace ringlet::alerts {
namespace {

void destination_fields(Fields& f, Destination& d) {
  const uint8_t usual = format_needed_by(d) == kAlertsFormat ? 1 : 2;
  const uint8_t version = f.version(format_needed_by(d) == kAnyResponseFormat ? 3 : usual, 1, 3);
  f.choice(d.format, version == 1 ? Format::heartbeat : Format::telegram);
  f(d.id, d.name, d.url, d.authorization, d.ca_pem, d.every_ms, d.is_paused);
  Addressing& a = d.addressing;
  if (version >= 2) f(a.mail_from, a.mail_user, a.mail_to, a.chat_id, d.password, d.body_template, d.hold_ms);
  if (version >= 3) f.flags({&d.accepts_any_2xx, &a.is_without_tls});
  f.secret(!d.password.empty(), "the password of alert destination ", d.name);
  f.secret(!d.body_template.empty(), "the template of alert destination ", d.name);
  f.secret(true, "the URL of alert destination ", d.name);
  f.secret(!d.authorization.empty(), "the authorization of alert destination ", d.name);
  f.require(check(d).has_value());
}

void restore_destinations(const EntryRestore& restore) {
  const size_t most = EntryRoom{restore.active}.limit(kDestinationsLeast);
  size_t room = most - std::min(most, count_under(restore.existing, kDestinationPrefix));
  for (Destination& one : destinations_in(restore.backup)) {
    one.is_paused |= !restore.takes_over;
    // An earlier restore of the same backup has left it paused.
    Destination paused = one;
    paused.is_paused = true;
    if (const auto known = restore.existing.find(std::string(kDestinationPrefix) + one.name);
        !one.is_paused && known != restore.existing.end() && known->second == encode(paused)) {
      restore.changes.emplace_back(SetEntry{known->first, encode(one)});
      restore.notes.push_back("resumed the alert destination " + one.name);
      continue;
    }
    restore_entry(restore, "the alert destination " + one.name,
                  {std::string(kDestinationPrefix) + one.name, encode(one)}, room,
                  one.is_paused ? ", paused: `ringlet alert destination resume " + one.name + "` starts it" : "",
                  format_needed_by(one));
  }
}

Status check_mail_settings(const Destination& destination) {
  const Addressing& mail = destination.addressing;
  if (is_mail_url(destination.url) != (destination.format == Format::email))
    return invalid(
        "a URL that starts with smtp:// or smtps:// needs the format email, and that format needs such a URL");
  if (mail.is_without_tls && !destination.url.starts_with("smtp://"))
    return invalid("--mail-tls off needs a URL that starts with smtp://");
  if (mail.is_without_tls && !(mail.mail_user + destination.password + destination.ca_pem).empty())
    return invalid(
        "--mail-tls off takes neither a login nor a CA, because a password never crosses the network without TLS: "
        "let the relay accept this machine's address, and add the destination without them");
  if (destination.format != Format::email) {
    if (mail.mail_to.empty() && (mail.mail_from + mail.mail_user + destination.password).empty()) return {};
    return invalid("--mail-from, --mail-to and a mail login need a URL that starts with smtp:// or smtps://");
  }
  if (destination.accepts_any_2xx) return invalid("--accept-any-2xx needs a URL that starts with http:// or https://");
  if (!destination.authorization.empty())
    return invalid("e-mail takes no authorization: use --mail-user and --mail-password-file");
  if (!is_mail_address(mail.mail_from)) return invalid("--mail-from must be a plain address such as box@example.com");
  if (mail.mail_to.empty() || mail.mail_to.size() > kRecipientsMax ||
      !std::ranges::all_of(mail.mail_to, is_mail_address))
    return invalid("--mail-to must have 1 to 20 plain addresses such as ops@example.com");
  if (mail.mail_user.empty() != destination.password.empty())
    return invalid("a mail login needs both --mail-user and --mail-password-file");
  const std::string login = mail.mail_user + destination.password;
  if (login.size() > 1024 || std::ranges::any_of(login, [](unsigned char c) { return c < ' '; }))
    return invalid("a mail login must have at most 1,024 bytes, and no control characters");
  return {};
}

Status check_body_settings(const Destination& destination) {
  const std::string& chat = destination.addressing.chat_id;
  if ((destination.format == Format::telegram) == chat.empty())
    return invalid("--format telegram and --chat-id need each other");
  if (chat.size() > 64 || std::ranges::any_of(chat, [](unsigned char c) { return c <= ' ' || c > '~'; }))
    return invalid("--chat-id must be a number or a name such as @channel");
  if (destination.hold_ms != kDefaultHoldMillis && destination.format != Format::alertmanager)
    return invalid("--hold needs --format alertmanager");
  if (destination.hold_ms < 0 || destination.hold_ms > 3'600'000) return invalid("--hold must be at most 1 hour");
  if ((destination.format == Format::templated) == destination.body_template.empty())
    return invalid("--format template and --template-file need each other");
  return destination.body_template.empty() ? Status{} : check_template(destination.body_template);
}

}  // namespace

const char* name_of(Format format) { return kFormatNames[static_cast<size_t>(format)]; }

bool is_mail_url(std::string_view url) { return url.starts_with("smtp://") || url.starts_with("smtps://"); }

Status check(const Destination& destination) {
  if (!destination.url.starts_with("http://") && !destination.url.starts_with("https://") &&
      !is_mail_url(destination.url))
    return invalid("the URL must start with http://, https://, smtp:// or smtps://");
  TRY_STATUS(check_mail_settings(destination));
  TRY_STATUS(check_body_settings(destination));
  TRY_STATUS(check_remote_settings(destination.url, destination.authorization, destination.ca_pem));
  return check_name_and_interval(destination.name, destination.every_ms);
}

FormatVersion format_needed_by(const Destination& destination) {
  if (destination.accepts_any_2xx || destination.addressing.is_without_tls) return kAnyResponseFormat;
  return destination.format > Format::heartbeat || destination.hold_ms != kDefaultHoldMillis ? kDeliveryFormat
                                                                                             : kAlertsFormat;
}

Bytes encode(const Destination& destination) { return encode_record(destination, destination_fields); }

Result<Destination> decode_destination(BytesView bytes) {
  return decode_record<Destination>(bytes, destination_fields, "an alert destination");
}

std::vector<Destination> destinations_in(const CatalogEntries& entries) {
  std::vector<Destination> all;
  for (const auto& [name, bytes] : entries_under(entries, kDestinationPrefix))
    if (auto one = decode_destination(bytes)) all.push_back(*std::move(one));
  return all;
}

EntryKind destination_entries() {
  const auto secrets = [](BytesView value, SecretNames& names) {
    find_secrets<Destination>(value, destination_fields, names);
  };
  const auto is_paused = [](BytesView value) {
    const auto destination = decode_record<Destination>(value, destination_fields, "");
    return destination && destination->is_paused;
  };
  return {.prefix = kDestinationPrefix,
          .find_secrets = secrets,
          .restore = restore_destinations,
          .noun = "the alert destination",
          .is_paused = is_paused,
          .resume_command = "ringlet alert destination resume"};
}

}  // namespace ringlet::alerts
