// The declaration of an uplink, and of its target's nodes and its tables. uplink_editing.cc reads the computed members.
#pragma once

#include <string>
#include <vector>

#include "core/features/uplink/records.h"
#include "net/admin/rules/setting.h"
#include "net/admin/uplink_editing.h"

namespace ringlet::http {

template <class Archive>
void serialize(Archive& archive, UplinkHost& node) {
  archive(setting("host", node.host, "", as.required()), setting("port", node.port, "", as.between(1, UINT16_MAX)));
}

template <class Archive>
void serialize(Archive& archive, UplinkTable& one) {
  archive(setting("keyspace", one.keyspace, ""), setting("table", one.table, ""),
          setting("to_keyspace", one.route.keyspace, ""), setting("to_table", one.route.table, ""),
          setting("columns", one.route.columns, "", as.list_or_single()), setting("where", one.route.where, ""));
}

template <class Archive>
void serialize(Archive& archive, UplinkSettings& s) {
  using enum Flag::Form;
  using enum Flag::Empty;
  using enum FieldType::Mark;
  const bool is_cql = s.url.empty();
  archive(
      setting("name", s.name, "Name of the uplink.", as.key()),
      setting("to", s.to, "Nodes of the target, each with `host` and `port` (default: 9042).",
              as.list_or_single().marked(kAddress))
          .stored_if(is_cql)
          .shape("UplinkTarget", "Host")
          .flag({"--to", "TARGET", custom, "comma-separated nodes of the target cluster as HOST:PORT, or a URL"}),
      setting("url", s.url, "HTTP or HTTPS URL to post to, in place of `to`.", as.secret_url())
          .flag({"--to-file", "FILE", private_file,
                 "read the URL from this file, to keep it out of the shell's history", is_ignored}),
      setting("format", Choice{s.format}, "`cql`, `line-protocol` or `json`. A URL needs one of the last two.",
              as.one_of("cql|line-protocol|json"))
          .ignoring_empty()
          .flag({"--format", "FORMAT", custom, "what a URL receives: line-protocol or json"}),
      setting("authorization", s.authorization,
              "Value of the `Authorization` header for a URL. An empty one removes the login.", as.login())
          .flag({"--to-authorization-file", "FILE", private_file,
                 "file with the value of the Authorization header for a URL, such as Token TOKEN"}),
      setting("accept_any_2xx", s.accepts_any_2xx,
              "Count every 2xx response of the URL as a confirmation, even a web page.")
          .stored_if(s.accepts_any_2xx)
          .flag({.name = "--accept-any-2xx",
                 .opposite = {"--no-accept-any-2xx", "let rows wait again unless the response confirms them"}}),
      setting("omit_text", s.omits_text,
              "Leave text that is not a number out of line protocol, because VictoriaMetrics stores it as 0.")
          .stored_if(s.omits_text)
          .flag({.name = "--omit-text", .opposite = {"--no-omit-text", "send text again"}}),
      setting("tables", s.tables,
              "Each with `keyspace` and `table`, and optionally `to_keyspace`, `to_table`, `columns` and `where`. "
              "The table `*` means all present and future ones.",
              as.list_or_single())
          .shape("UplinkTable", "ForwardedTable")
          .flag({"--table", "KEYSPACE.TABLE", custom,
                 "comma-separated tables, or 'KS.*' for all present and future ones; use KS.T=KS2.T2 if the target "
                 "table has a "
                 "different name"}),
      setting("user", s.user, "Role for the target.", as.marked(kUnlisted)).flag({"--to-user", "NAME"}),
      setting("password", s.password, "That role's password.", as.login())
          .flag({"--to-password-file", "FILE", private_file, {}, is_ignored}),
      setting("tls", s.tls, "Use TLS and verify the target with the node's system CAs.", as.marked(kAddress))
          .stored_if(is_cql)
          .flag({.name = "--to-tls", .opposite = {"--to-no-tls", "stop using TLS"}}),
      setting("authority", s.authority, "The only CA certificate to trust, in PEM. Implies `tls`.",
              as.marked(kAddress | kUnlisted | kUnlogged))
          .flag({"--to-ca", "FILE", pem_file}),
      setting("certificate", s.certificate, "A client certificate, in PEM. Implies `tls`.",
              as.marked(kUnlisted | kUnlogged))
          .flag({"--to-cert", "FILE", pem_file}),
      setting("key", s.key, "Its private key, in PEM.", as.secret())
          .flag({"--to-key", "FILE", pem_file, "its private key (default: the certificate's file)", is_ignored}),
      setting("consistency", consistency_name(s.consistency),
              "Consistency level of the writes to the target. Default: `LOCAL_QUORUM`.")
          .stored_if(is_cql)
          .flag({"--to-consistency", "LEVEL", usual, {}, is_ignored}),
      requested<std::vector<std::string>>("columns", "Replaces `columns` of every table.", as.list_or_single())
          .flag({"--columns", "COLUMN", usual,
                 "comma-separated columns to send in addition to the primary key (default: all)"}),
      requested<std::string>("where", "Replaces `where` of every table.")
          .flag({"--where", "CONDITION", usual,
                 "send only partitions that match a condition on the partition key, such as \"site = 'x' AND sensor IN "
                 "(1, 2)\""}),
      setting("create_tables", s.adds_columns,
              "When the target is checked, create the tables and columns that it lacks. A new or changed uplink "
              "stores this as `adds_columns`, and adds later columns too.",
              as.marked(kUnlisted))
          .stored_if(is_cql)
          .flag({.name = "--create-table",
                 .help = "create the tables and columns that the target lacks; after add or set, the uplink adds later "
                         "columns too",
                 .opposite = {"--no-create-table", "stop adding columns on the target"}}),
      setting("append_only", s.is_append_only, "Nobody deletes these rows, so `keep_seconds` does not apply.")
          .flag({.name = "--append-only", .opposite = {"--no-append-only", "apply the age limit again"}}),
      setting("keep_bytes", s.keep_bytes,
              "Size limit of each node's backlog, without the files that the tables use anyway. Older rows are sent "
              "from the tables. "
              "Default: 1 GiB, or a quarter of the disk if that is less.",
              as.marked(kUnlisted))
          .stored_if(!s.has_default_keep_bytes())
          .flag({"--keep-bytes", "SIZE", size, {}, is_ignored}),
      setting("keep_seconds", s.keep_seconds,
              "Age limit of the backlog, counted while the node runs. Older rows are dropped and counted as lost. "
              "Default: 10 days.")
          .flag({"--keep-days", "DAYS", days}),
      setting("bytes_per_second", s.bytes_per_second,
              "Limit on the bytes that each node sends per second. Default: 0, for none.")
          .flag({"--rate", "SIZE", rate, {}, is_ignored}),
      setting("every_seconds", s.every_seconds, "Collect rows and send them at this interval. Default: 0, at once.")
          .flag({"--every", "DURATION", duration}),
      setting("gather_seconds", s.gather_seconds,
              "Gather steady traffic for up to this long, but send a row after a quiet time at once. Default: a second "
              "for a URL, "
              "otherwise 0.",
              as.between(0, kUplinkGatherSecondsMax))
          .flag({"--gather", "DURATION", duration}),
      setting("bytes_per_month", s.bytes_per_month,
              "Limit on the ring's traffic with the target per month, after which rows wait. Default: 0, for none.")
          .flag({"--monthly-bytes", "SIZE", rate}),
      setting("site", s.site, "Value of a column `site` that leads the target's partition keys.",
              as.marked(kReferenced))
          .flag({"--site", "NAME", usual, "put a column `site` with this value first in the target's partition keys"}),
      action("paused", "Pause or resume the uplink."), action("copy", "Also send the rows that are already stored."),
      action("change", "Change the settings that the request contains, and keep the backlog."),
      action("check", "Connect to the target and compare its tables."),
      action("skip", "Set aside the rows that keep failing, as rejected."),
      action("noted", "Clear the record of rejected and lost rows."), identity(s.id),
      shown("scope", std::string(s.id == 0 ? "node" : "ring")), shown("client_certificate", !s.certificate.empty()),
      shown("has_password", !s.password.empty()), shown("adds_columns", s.adds_columns));
}

}  // namespace ringlet::http
