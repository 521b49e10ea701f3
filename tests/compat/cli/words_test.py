"""What the ringlet command says of itself, and of what it was told wrongly. Run by cli_test.py."""

import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from suite import Folder, Node, done, ringlet, test  # noqa: E402


@test
def words_that_help():
    """An unknown command, flag or setting is told with the one that was meant; help, completion and man know every command."""
    def meant(words, *arguments):
        outcome = ringlet(*arguments)
        assert outcome.code == 2 and words in outcome.err and outcome.err.count("\n") == 1, outcome
    meant("unknown command 'statsu': did you mean status?", "statsu")
    meant("unknown flag --memroy: did you mean --memory?", "serve", "--memroy", "64M")
    meant("ringlet help export", "export", "a.b", "c", "d")
    with Folder() as folder:
        for text, words in (('memroy = "64M"', "line 1: unknown setting 'memroy': did you mean memory?\n"),
                            ("[guardrails]\ntables_warn_treshold = 1", "line 2: unknown guardrail 'tables_warn_treshold': did you mean tables_warn_threshold?"),
                            ("[guardrails]\nfoo = 1", "line 2: unknown guardrail 'foo'; `ringlet config`"),
                            ("[guardrails]\ntables_warn_threshold = true", "line 2: guardrail 'tables_warn_threshold' must be an integer"),
                            ("[guardrails]\nallow_filtering_enabled = 0", "line 2: guardrail 'allow_filtering_enabled' must be true or false"),
                            ("[guardrails]\ntables_warn_threshold = 5\ntables_fail_threshold = 2", "x.toml, line 2: tables_warn_threshold is 5")):
            (folder / "x.toml").write_text(text + "\n")
            meant(words, "serve", "--data", folder / "d", "--config", folder / "x.toml")
    helped = done(ringlet("help", "--all")).out
    verbs = [line.split()[0] for line in helped.splitlines() if line[:2] == "  " and line[2:3].islower() and line[2:9] != "ringlet"]
    assert {"serve", "cql", "status"} <= set(verbs), verbs
    scripts = [done(ringlet("man")).out] + [done(ringlet("completion", shell)).out for shell in ("bash", "zsh", "fish")]
    for verb in verbs:
        assert done(ringlet("help", verb)).out == done(ringlet(verb, "--help")).out
        assert all(verb in script for script in scripts), verb
    subprocess.run(["bash", "-n"], input=scripts[1], text=True, check=True)
    for typed, offered in (("serve --log-mode", "group periodic"), ("help sn", "snapshot"), ("restore", "one two"), ("snapshot --delete", "one two"),
                           ("restore --http-port=1 --as a.b one", "k.t"), ("export k.t", "")):
        words = typed.replace("=", " = ").split() + ([] if typed == "help sn" else [""])
        line = " ".join(f"'{word}'" for word in ["ringlet", *words])
        asked = 'ringlet() { if [ "$1" = snapshot ]; then echo one; echo two; else echo k.t; fi; }; cd "$(mktemp -d)"; '
        bash = subprocess.run(["bash"], input=f"{scripts[1]}{asked}COMP_WORDS=({line}); COMP_CWORD={len(words)}; _ringlet; echo \"${{COMPREPLY[@]}}\"",
                              capture_output=True, text=True)
        assert bash.stdout == offered + "\n" and not bash.stderr, (typed, bash)


@test
def quoted_names():
    """Commands take a table's name in quotes, as CQL does."""
    with Folder() as folder, Node(folder / "data") as node:
        def admin(*words):
            return done(ringlet(*words, "--http-port", node.http_port)).out

        def client(*words):
            return done(ringlet(*words, "--port", node.port)).out

        name = '"Home"."__C_1"'
        client("cql", "-e", "CREATE KEYSPACE \"Home\" WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};"
               f"CREATE TABLE {name} (id int, at timestamp, v double, PRIMARY KEY (id, at))")
        (folder / "in.csv").write_text("id,at,v\n1,2026-01-05T10:00:00Z,21.5\n")
        client("import", name, folder / "in.csv")
        client("export", name, folder / "out.csv")
        assert "21.5" in (folder / "out.csv").read_text()
        admin("flush", name)
        admin("compact", '"Home"')
        admin("rollup", "add", name, "--every", "1h")
        assert "__C_1_3600s" in admin("rollup")
        admin("snapshot", name, "--name", "one")
        admin("restore", "one", name, "--as", '"Home"."Copy"')
        assert "21.5" in client("cql", "-e", 'SELECT v FROM "Home"."Copy"')
        done(ringlet("lake", "export", node.data / "snapshots" / "one", "--out", folder / "lake", "--table", name))


@test
def wrong_settings():
    """Settings that make no sense are one line that names them, and exit code 2."""
    with Folder() as folder:
        for words, *flags in (("8M", "--memory", "8M"), ("more than the", "--memory", "900G"), ("--cql-port", "--cql-port", "seventy"),
                              ("expected group or periodic", "--log-mode", "fast"),
                              ("--cql-port and --peer-port are both 9042", "--peer-port", "9042"),
                              ("--http-port and --peer-port are both 8080", "--peer-port", "8080"),
                              ("--tombstone-failure-threshold", "--tombstone-failure-threshold", "10"), ("0.0.0.0", "--listen", "0.0.0.0")):
            outcome = ringlet("serve", "--data", folder / "d", *flags, timeout=30)
            assert outcome.code == 2 and words in outcome.err and outcome.err.count("\n") == 1, outcome
