// The declaration of an alerts' destination. Every secret can be read from a file, which keeps it out of the shell's history.
#pragma once

#include "core/features/alerts/destination.h"
#include "net/admin/rules/setting.h"

namespace ringlet::http {

template <class Archive>
void serialize(Archive& archive, alerts::Destination& one) {
  using enum alerts::Format;
  using enum Flag::Form;
  using enum FieldType::Mark;
  alerts::Addressing& to = one.addressing;
  const bool is_mail = one.format == email;
  archive(
      setting("name", one.name, "The destination.", as.key()),
      setting("url", one.url,
              "An `http`, `https`, `smtp` or `smtps` URL, which may contain a login. Required except with `change`.",
              as.secret_url())
          .flag({"--url", "URL", usual, "the destination's URL: http://, https://, smtp:// or smtps://"})
          .flag({"--url-file", "FILE", trimmed_file,
                 "read the URL from this file, to keep it out of the shell's history"}),
      setting("format", Choice{one.format},
              "What it receives. Default: `email` for an SMTP URL, `template` with a template, and otherwise `json`.",
              as.one_of("json|text|alertmanager|heartbeat|email|template|slack|discord|teams|google-chat|telegram"))
          .ignoring_empty()
          .flag({.name = "--format",
                 .help = "what the destination receives (default: json)",
                 .choices = "json|text|alertmanager|email|template|slack|discord|teams|google-chat|telegram"}),
      setting("mail_from", to.mail_from, "The sender of e-mail. Default: `mail_user`, if that is an address.")
          .only_if(is_mail)
          .flag({"--mail-from", "ADDRESS"}),
      setting("mail_to", to.mail_to, "Up to 20 recipients of e-mail.")
          .only_if(is_mail)
          .flag({"--mail-to", "ADDRESSES", lists, {}, Flag::Empty::is_ignored}),
      setting("mail_user", to.mail_user, "The login at the mail server.")
          .only_if(is_mail)
          .flag({"--mail-user", "NAME"}),
      setting("password", one.password, "The password of `mail_user`.", as.login())
          .stored_if(!to.mail_user.empty())
          .flag({"--mail-password-file", "FILE", line_file}),
      setting("mail_tls", Choice{to.is_without_tls},
              "`off` consents to a relay without TLS, which gets no login. Default: `required`.",
              as.one_of("required|off"))
          .only_if(is_mail && to.is_without_tls)
          .flag({"--mail-tls"}),
      setting("chat_id", to.chat_id, "The chat for `telegram`.")
          .only_if(one.format == telegram)
          .flag({"--chat-id", "ID"}),
      // Many services take their token in the body.
      setting("template", one.body_template, "A JSON body with placeholders such as `{{text}}`.",
              as.marked(kSent | kReferenced | kUnlisted | kUnlogged))
          .stored_if(one.format == templated)
          .flag({"--template-file", "FILE", trimmed_file}),
      setting("hold_seconds", InSeconds{one.hold_ms},
              "The shortest time that Alertmanager sees an alert firing. Default: a minute.")
          .only_if(one.format == alertmanager)
          .flag({"--hold", "DURATION", duration, {}, Flag::Empty::is_invalid}),
      setting("accept_any_2xx", one.accepts_any_2xx,
              "Count every 2xx response as a delivery, even a web page or a refusal.")
          .only_if(one.accepts_any_2xx)
          .flag({.name = "--accept-any-2xx",
                 .opposite = {"--no-accept-any-2xx", "retry again unless the response confirms the message"}}),
      setting("authorization", one.authorization, "The value of the `Authorization` header, such as `Bearer TOKEN`.",
              as.login())
          .stored_if(!is_mail)
          .flag({"--authorization-file", "FILE", trimmed_file}),
      setting("ca", one.ca_pem, "The CA to trust, or the server's own certificate, in PEM. Default: the system's CAs.",
              as.marked(kUnlisted | kUnlogged))
          .flag({"--ca", "FILE", trimmed_file}),
      // Its flag is the rule's --every.
      setting("every_seconds", InSeconds{one.every_ms}, "A heartbeat's interval. Default: 60.")
          .only_if(one.format == heartbeat),
      action("change", "Change only the given settings of an existing destination."),
      action("replace", "Replace a destination of this name, and keep its queue."), identity(one.id));
}

}  // namespace ringlet::http
