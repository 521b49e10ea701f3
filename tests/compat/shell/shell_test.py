"""`ringlet cql` on a terminal."""

import os
import pathlib
import signal
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1]))
from suite import BINARY, HOST, PORT, Folder, Node, done, ringlet, run_all, test  # noqa: E402
from terminal import Terminal  # noqa: E402

UP, ENTER, TAB, CTRL_C, CTRL_R = "\033[A", "\r", "\t", "\x03", "\x12"


def shell(address=f"{HOST}:{PORT}", history="", **size):
    terminal = Terminal([BINARY, "cql", address], RINGLET_HISTORY=str(history), **size)
    terminal.prompt()
    return terminal


def leave(terminal):
    terminal.type("exit" + ENTER)
    assert terminal.end() == 0


def fresh_table(name):
    done(ringlet("cql", HOST, PORT, "-e", f"DROP KEYSPACE IF EXISTS {name}; CREATE KEYSPACE {name} WITH replication = "
                 f"{{'class': 'SimpleStrategy', 'replication_factor': 1}}; CREATE TABLE {name}.t (k int PRIMARY KEY, v text)"))


@test
def long_line():
    """A line of 400 characters is edited in a terminal of 80 columns, and stands there once."""
    fresh_table("shell_long")
    terminal = shell()
    terminal.type(f"INSERT INTO shell_long.t (k, v) VALUES (1, '{'abcdefghi ' * 36}');")
    terminal.type("\x01" + "\033[C" * 6 + " " + "\x7f" + "\x05")
    terminal.expect("abcdefghi ');")
    assert terminal.text().count("INSERT INTO") == 1, terminal.text()
    assert len([line for line in terminal.lines() if "abcdefghi" in line]) == 6, terminal.text()
    terminal.run("")
    leave(terminal)
    rows = done(ringlet("cql", HOST, PORT, "-e", "SELECT v FROM shell_long.t", "--json")).rows()
    assert rows == [{"v": "abcdefghi " * 36}], rows


@test
def pasted_lines():
    """A hundred pasted lines are run as they stand, with and without the marks of a paste."""
    fresh_table("shell_paste")
    terminal = shell()
    lines = [f"INSERT INTO shell_paste.t (k, v) VALUES ({i}, 'line {i}');" for i in range(100)]
    terminal.type("\033[200~" + "\r".join(lines[:50]) + "\033[201~" + ENTER)
    terminal.prompt()
    terminal.type("".join(line + "\r" for line in lines[50:]))
    terminal.type("SELECT count(*) FROM shell_paste.t;" + ENTER)
    terminal.expect("(1 row)")
    assert "100" in [line.strip() for line in terminal.lines()], terminal.text()
    leave(terminal)


@test
def several_lines():
    """A statement over several lines is one text: edited above its last line, and recalled as a whole after a restart of the shell."""
    fresh_table("shell_lines")
    with Folder() as folder:
        terminal = shell(history=folder / "history")
        terminal.type("SELECT v" + ENTER)
        terminal.expect("...>")
        terminal.type("FROM shell_lines.t;" + UP + "\x01" + "\033[C" * 7 + "k, " + "\033[B\x05" + ENTER)
        terminal.expect("(0 rows)")
        assert " k | v" in terminal.text(), terminal.text()
        terminal.run("CREATE ROLE x WITH PASSWORD = 'secret';")
        leave(terminal)
        assert (folder / "history").stat().st_mode & 0o777 == 0o600
        assert "secret" not in (folder / "history").read_text()
        terminal = shell(history=folder / "history")
        terminal.type(UP + UP)
        terminal.expect("FROM shell_lines.t;")
        assert terminal.text().endswith("ringlet> SELECT k, v\n    ...> FROM shell_lines.t;"), terminal.text()
        terminal.type(CTRL_C)
        terminal.prompt()
        terminal.type(CTRL_R + "shell_l" + ENTER)
        terminal.expect("(0 rows)")
        leave(terminal)


@test
def wide_characters_and_sizes():
    """Wide letters are erased whole, and a line is whole after the terminal became narrower and wider."""
    terminal = shell(columns=40, rows=12)
    terminal.type("SELECT '你好世界'\x7f\x7f x';")
    terminal.until(lambda: "SELECT '你好世 x';" in terminal.text().replace("\0", ""))
    terminal.type(CTRL_C)
    terminal.prompt()
    terminal.type("SELECT key, cluster_name, data_center FROM system.local;")
    terminal.until(lambda: terminal.text().replace("\n", "").endswith("system.local;"))
    for columns in (30, 60):
        terminal.resize(columns, 12)
        os.kill(terminal.child, signal.SIGWINCH)
        terminal.until(lambda: terminal.text().replace("\n", "").endswith("> SELECT key, cluster_name, data_center FROM system.local;"))
    terminal.type(ENTER)
    terminal.expect("(1 row)")
    leave(terminal)


@test
def completion():
    """Tab completes keywords, tables and columns, and lists them where there are several."""
    fresh_table("shell_tab")
    terminal = shell()
    terminal.type("SEL" + TAB + "* FR" + TAB + "shell_t" + TAB)
    terminal.expect("SELECT * FROM shell_tab.")
    terminal.type("t WHE" + TAB + "k = 1;" + ENTER)
    terminal.expect("(0 rows)")
    terminal.type("CREATE " + TAB + TAB)
    terminal.expect("KEYSPACE")
    terminal.type(CTRL_C)
    leave(terminal)


@test
def interrupted_statements():
    """Ctrl-C ends what is typed, and a statement that runs; the session goes on."""
    with Folder() as folder, Node(folder / "node", "--telemetry=false") as node:
        terminal = shell(f"127.0.0.1:{node.port}")
        terminal.type("SELECT nothing" + CTRL_C)
        terminal.prompt()
        os.kill(node.process.pid, signal.SIGSTOP)  # a statement that never ends
        os.waitpid(node.process.pid, os.WUNTRACED)  # all its threads have stopped
        terminal.type("SELECT key FROM system.local;" + ENTER)
        terminal.until(lambda: terminal.text().endswith("system.local;"))
        while "interrupted" not in terminal.text():  # as a person would, until the statement ends
            terminal.type(CTRL_C)
            terminal.read(1)
        os.kill(node.process.pid, signal.SIGCONT)
        terminal.type("SELECT key FROM system.local;" + ENTER)
        terminal.expect("(1 row)")
        leave(terminal)


@test
def typed_rows():
    """Rows are typed behind COPY ... FROM STDIN, up to a line that says \\. alone; ctrl-c ends them, too, and the session goes on."""
    fresh_table("shell_copy")
    terminal = shell()
    for end, told in (("\\." + ENTER, "2 rows imported"), (CTRL_C, "interrupted")):
        terminal.type("COPY shell_copy.t FROM STDIN;" + ENTER)
        terminal.until(lambda: terminal.text().endswith("[copy]"), "the prompt [copy]")  # an earlier one is still on the screen
        terminal.type("1,it's" + ENTER + "2,b" + ENTER + end)
        terminal.expect(told)
        terminal.prompt()
    leave(terminal)
    rows = done(ringlet("cql", HOST, PORT, "-e", "SELECT v FROM shell_copy.t WHERE k = 1", "--json")).rows()
    assert rows == [{"v": "it's"}], rows


@test
def node_that_restarts():
    """After a restart of the node the shell goes on, in the same keyspace."""
    with Folder() as folder, Node(folder / "node", "--telemetry=false") as node:
        terminal = shell(f"127.0.0.1:{node.port}")
        terminal.run("USE system;", "ringlet:system")
        node.stop()
        node.start()
        terminal.run("SELECT key FROM local;", "ringlet:system")
        assert "(1 row)" in terminal.text(), terminal.text()
        leave(terminal)


@test
def wide_results_and_pages():
    """Rows wider than the terminal are shown one column a line; long results page by page, until the reader has enough."""
    fresh_table("shell_pages")
    done(ringlet("cql", HOST, PORT, stdin="".join(f"INSERT INTO shell_pages.t (k, v) VALUES ({i}, 'x');" for i in range(150))))
    terminal = shell()
    terminal.run("SELECT * FROM system.local;")
    assert "@ Row 1" in terminal.everything() and " key " in terminal.everything(), terminal.everything()
    terminal.type("SELECT * FROM shell_pages.t;" + ENTER)
    terminal.expect("--- any key for more")
    terminal.type("q")
    terminal.prompt()
    terminal.type("\x0cTRACING ON;" + ENTER)
    terminal.expect("Now Tracing is enabled")
    terminal.run("SELECT * FROM shell_pages.t WHERE k = 1;")
    assert "Tracing session" in terminal.everything(), terminal.everything()
    leave(terminal)


if __name__ == "__main__":
    run_all()
