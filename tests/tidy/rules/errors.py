"""Code decides by an error's code and payload, never by its wording, so that a message can be reworded freely."""

from tree import Rule, find

READS_TEXT = r"\b(detail|message)\)?\s*(\.(contains|starts_with|ends_with|r?find)\(|[=!]= *\")"

# Each of these has a reason why no type can carry the fact.
ALLOWED = {
    "cli/shell/error_spot.cc": "it points into a statement by the message of any CQL server",
    "cli/transfer/importer.cc": "the CQL protocol gives the guardrail for disk usage no code of its own",
    "cli/transfer/table_comparison.cc": "it rewords advice for the other cluster's flags, and decides nothing else",
    "core/base/error_payload.cc": "it removes the advice that the payload quotes",
    "core/cql/syntax/cursor.cc": "it completes a message that it is building",
    "core/features/lake/lake_snapshot.cc": "it rewords a path, and decides nothing else",
    "core/storage/metadata/sqlite_database.cc": "it avoids naming a path twice, and decides nothing else",
    "core/data/json.cc": "it removes the JSON library's code from a message, and decides nothing else",
    "core/query/read_limits.cc": "it inserts a clause into a message, and decides nothing else",
    "core/features/backup/remote_backups_work.cc": "it rewords a snapshot's name, and decides nothing else",
    "net/admin/setup/setup_file.cc": "it adds a file and a line to a message and hides its secrets, and decides nothing else",
}


def check_message_text(tree):
    product = [path for path in tree.cpp() if not path.startswith("tests/") and path not in ALLOWED]
    return find(tree, product, READS_TEXT, "decide by the error's code or payload (core/base/error_payload.h)")


RULES = [
    Rule("no code decides by the text of an error", check_message_text,
         [{"core/query/planted.cc": 'if (done.error().detail.contains("full")) retry();\n'},
          {"cli/planted.cc": 'if (error.message.starts_with("no")) stop();\n'}],
         {"core/query/planted.cc": 'if (error.code == Errc::no_space) error.detail += "; free space";\n',
          "tests/unit/planted.cc": 'CHECK(error.detail.contains("full"));\n'}),
]
