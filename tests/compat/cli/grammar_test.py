"""The actions list, add, set and remove, their help, and the earlier spellings. Run by cli_test.py."""

import json
import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from suite import Folder, Node, done, ringlet, test  # noqa: E402


def admin(node: Node, line: str, code: int = 0) -> str:
    outcome = ringlet(*line.split(), "--http-port", node.http_port)
    assert outcome.code == code, (line, outcome)
    return str(outcome.err if code else outcome.out)


def create_table(node: Node, keyspace: str) -> None:
    done(ringlet("cql", "--port", node.port, "-e",
                 f"CREATE KEYSPACE \"{keyspace}\" WITH replication = {{'class': 'SimpleStrategy', 'replication_factor': 1}};"
                 f'CREATE TABLE "{keyspace}".t (id text, at timestamp, v double, PRIMARY KEY (id, at))'))


@test
def grammar_help() -> None:
    """Help fits one screen, and every action has its own help, an entry in the man page, and completion."""
    screen = done(ringlet("--help")).out.splitlines()
    assert len(screen) < 24 and max(map(len, screen)) <= 80, screen
    commands = json.loads(done(ringlet("help", "--json")).out)["commands"]
    assert {line.split()[0] for line in screen if line.startswith("  ")} < {command["name"] for command in commands}
    man = done(ringlet("man")).out.replace("\\-", "-")
    for action in (action for command in commands for action in command["actions"]):
        text = done(ringlet("help", *action["name"].split())).out
        assert action["synopsis"] in text and action["synopsis"] in man, action
        for spelling in (action["name"], *(alias for alias in action["aliases"] if " " in alias)):
            assert done(ringlet(*spelling.split(), "--help")).out == text, spelling
    text = done(ringlet("help", "alert", "add")).out
    assert "--above" in text and "--host" in text and "--url" not in text, text
    script = done(ringlet("completion", "bash")).out
    for typed, offered in (("token ''", "list add remove"), ("alert destination re", "remove resume"), ("token add x --r", "--role"),
                           ("token list --r", ""), ("alert --host add destination add x --format t", "text template teams telegram")):
        asked = f'COMP_WORDS=(ringlet {typed}); COMP_CWORD={len(typed.split())}; _ringlet; echo "${{COMPREPLY[@]}}"'
        assert subprocess.check_output(["bash"], input=script + asked, text=True) == offered + "\n", typed


@test
def grammar_rules() -> None:
    """A setup script can run twice, a differing rule is refused, and set changes only what it is given."""
    with Folder() as folder, Node(folder / "data") as node:
        create_table(node, "k")
        hook = f"http://127.0.0.1:{node.http_port}/hook"
        script = ["mqtt add a/{id} --table k.fresh", f"alert destination add ops --url {hook}",
                  "alert add hot --to ops --table k.t --column v --above 90 --for 5m --tag id=a", f"alert heartbeat --url {hook}",
                  "rollup add k.t --every 1h", f"backup schedule add --to {folder}/backups --every 1d"]
        for line in (*script, "alert mute hot --for 1h", "alert destination pause ops", *script):
            admin(node, line)
        for line, difference in zip(script, ("--format json", "--format text", "--clear 80", "--every 5m"), strict=False):
            assert " set`" in admin(node, f"{line} {difference}", 1)
        admin(node, "alert set hot --above 95")
        admin(node, "alert destination set ops --format text")
        alerts = json.loads(admin(node, "alert list --json"))
        [rule] = alerts["rules"]
        assert (rule["limit"], rule["for_seconds"], rule["to"], rule["tags"]) == (95, 300, ["ops"], {"id": "a"}), rule
        assert rule["muted_until_ms"] and rule["clear"] in (None, 95), rule
        assert [(one["format"], one["paused"]) for one in alerts["destinations"] if one["name"] == "ops"] == [("text", True)]
        admin(node, f"alert destination add ops --url {hook} --format text")  # so the URL is unchanged
        assert json.loads(admin(node, "alert set hot --silent 1h --json"))["rules"][0]["kind"] == "silent"
        admin(node, f"alert destination set ops --url {hook.replace('//', '//me:secret@')}")
        admin(node, f"alert destination set ops --url {hook}/moved")
        assert "another server" in admin(node, f"alert destination set ops --url http://127.0.0.1:{node.port}/", 1)
        assert "no alert rule" in admin(node, "alert set missing --above 1", 1)
        assert "what to change" in admin(node, "alert set hot", 2)
        admin(node, "mqtt remove a/{id} --table k.fresh")  # releases have ignored this flag


@test
def grammar_backups() -> None:
    """Both spellings manage snapshots and backups, and a keyspace may have the name of an action."""
    with Folder() as folder, Node(folder / "data") as node:
        create_table(node, "k")
        store = folder / "backups"
        for line in ("snapshot add --name one", "snapshot add k.t --name two", "snapshot remove one", "snapshot set --auto-hours 2",
                     f"backup now --to {store} --name first", f"backup now k.t --to {store} --name second",
                     f"backup remove first --from {store}", f"backup verify second --from {store}"):
            admin(node, line)
        assert admin(node, "snapshot list --names") == "two\n"
        listed = admin(node, f"backup list --from {store}")
        assert "second" in listed and "first" not in listed, listed
        for old, new in (("snapshot --list", "snapshot list"), ("uplink status", "uplink list"), ("ring", "ring list"),
                         ("dataset status", "dataset list"), (f"backup list --to {store}", f"backup list --from {store}")):
            assert admin(node, old) == admin(node, new), new
        assert "requires --to DEST" in admin(node, "backup now", 2)
        assert "requires SNAPSHOT" in admin(node, "snapshot remove", 2)
        create_table(node, "remove")
        assert "1 table" in admin(node, "snapshot remove --name three")


@test
def grammar_roles() -> None:
    """Roles and tokens are added, changed and removed, and a name is never read as CQL."""
    with Folder() as folder:
        for name in ("first", "second"):
            (folder / name).write_text(f"it's the {name} password\n")
            (folder / name).chmod(0o600)
        with Node(folder / "data", "--admin-password-file", folder / "first") as node:
            login = f"--user admin --password-file {folder}/first"
            admin(node, f"role add O'Neil --new-password-file {folder}/first {login}")
            assert "O'Neil | no | yes" in " ".join(admin(node, f"role list {login}").split())
            admin(node, f"role set O'Neil --superuser on --new-password-file {folder}/second {login}")
            admin(node, f"token add probe --role admin --user O'Neil --password-file {folder}/second")
            assert "probe" in admin(node, f"token list {login}")
            assert "no tokens" in admin(node, f"token remove probe {login}")
            admin(node, f"role remove O'Neil {login}")
            assert "O'Neil" not in admin(node, f"role list {login}")
