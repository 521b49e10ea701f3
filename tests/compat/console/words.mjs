// The page's own understanding of CQL, by itself: no browser, no node.
import { isSecret, placeOf, resourceClause, statements, weight } from "./web/cql.js";
import { csv, json, sheet } from "./web/formats.js";
import { joined, points } from "./web/node.js";
import { bytes, quoted, span } from "./web/words.js";
import { same, test } from "./browser.mjs";

const texts = (text) => statements(text).map((s) => s.text.trim());

test("Semicolons part statements, but not inside texts, comments and batches", () => {
  same(texts("SELECT 1; SELECT ';' -- a;b\n; ;"), ["SELECT 1;", "SELECT ';' -- a;b\n;"]);
  same(texts("BEGIN BATCH INSERT INTO a (b) VALUES (1); DELETE FROM a WHERE b = 2; APPLY BATCH; SELECT 2"), [
    "BEGIN BATCH INSERT INTO a (b) VALUES (1); DELETE FROM a WHERE b = 2; APPLY BATCH;",
    "SELECT 2",
  ]);
  same(texts("-- nothing"), []);
  same(texts("SELECT $$;$$ FROM \"a;b\" /* ; */"), ["SELECT $$;$$ FROM \"a;b\" /* ; */"]);
});

test("What loses data or reads everything is known before it runs", () => {
  const of = (text) => weight(statements(text)[0]);
  same(of("TRUNCATE TABLE a.b"), { does: "Truncate", table: "a.b", loses: true });
  same(of("truncate \"A\".b;"), { does: "Truncate", table: "\"A\".b", loses: true });
  same(of("DROP KEYSPACE IF EXISTS a"), { does: "Drop", table: "a", keyspace: true, loses: true });
  same(of("SELECT count(*) FROM a.b").table, "a.b");
  same(of("SELECT * FROM a.b WHERE c = 1 ALLOW FILTERING").loses, false);
  same(of("SELECT * FROM a.b"), null);
  same(of("SELECT count(*) FROM a.b WHERE k = 1"), null);
});

test("An error in the second statement is placed in the whole text", () => {
  const text = "SELECT 1;\n  SELECT ';';\nSELECT\n 'ü' FORM x";
  const [, , third] = statements(text);
  const place = (message) => placeOf(text, third, message);
  same(place("line 2:5 no"), { at: text.indexOf("FORM"), message: "line 4:5 no" });
  same(place("line 0:-1 no"), { at: text.length, message: "line 4:11 no" });
  same(place("there is no such table"), null);
});

test("What the node complains of is found in the statement, if it is there once", () => {
  const text = 'SELECT 1;\nSELECT "Vale", id, id FROM shop.orders WHERE at = \'ten\' AND vale = 7';
  const [, second] = statements(text);
  const marked = (message) => placeOf(text, second, message)?.at ?? null;
  same(marked("Undefined column name Vale in table shop.orders"), text.indexOf('"Vale"'));
  same(marked("Undefined column name vale in table shop.orders"), text.indexOf("vale"));
  same(marked("Undefined column name id in table shop.orders"), null);
  same(marked("Table 'shop.orders' doesn't exist"), text.indexOf("orders"));
  same(marked("keyspace shop does not exist"), text.indexOf("shop"));
  same(marked('Invalid STRING constant (ten) for "at" of type int'), text.indexOf("'ten'"));
  same(marked("The node is not responding."), null);
});

test("What was given on something can be taken away from it by name", () => {
  const clauses = {
    data: "ALL KEYSPACES",
    "data/shop": "KEYSPACE shop",
    "data/shop/*": "ALL TABLES IN KEYSPACE shop",
    "data/Shop/orders": 'TABLE "Shop".orders',
    roles: "ALL ROLES",
    "roles/a/b": 'ROLE "a/b"',
    "functions/shop": "ALL FUNCTIONS IN KEYSPACE shop",
    mbean: "ALL MBEANS",
  };
  same(Object.keys(clauses).map(resourceClause), Object.values(clauses));
});

test("Charts keep what they have, whatever the node tells late or has forgotten", () => {
  const history = (until, values) => ({ until_ms: until * 1000, step_seconds: 1, series: { requests: values } });
  const known = joined(undefined, history(100, [1, 2, 3]));
  same([known.series.requests.length, known.series.requests.slice(-4)], [points, [null, 1, 2, 3]]);
  const end = (news) => joined(known, news).series.requests.slice(-6);
  same(end(history(102, [3, 4, 5])), [null, 1, 2, 3, 4, 5]);
  same(end(history(100, [3])), [null, null, null, 1, 2, 3]);
  same(end(history(103, [6])), [1, 2, 3, null, null, 6]); // it was started again
  same(end(history(50, [7, 8])), [null, null, null, null, 7, 8]); // its clock was set back
  same(end(history(1e9, [9])), [null, null, null, null, null, 9]);
});

test("A text with a password in it is known, and one that was meant to have one", () => {
  const secret = ["ALTER ROLE a WITH pasword = 'x'", "SELECT 1; create user a with Password 'x'", "INSERT INTO a (b, password) VALUES (1, 'x')"];
  same([...secret, "SELECT role FROM users", "CREATE TABLE role (user text)"].map(isSecret), [true, true, true, false, false]);
});

test("A value is exported as it is; only for a spreadsheet does a formula become text", () => {
  const rows = [["=1+1"], ["-4.5"], ["-cmd"], ['say "hi"'], [""], [null]];
  same(csv([{ name: "a" }], rows).split("\r\n"), ['"a"', '"=1+1"', '"-4.5"', '"-cmd"', '"say ""hi"""', '""', "", ""]);
  same(sheet([{ name: "a" }], rows.slice(0, 3)).split("\r\n"), ['"a"', "\"'=1+1\"", '"-4.5"', "\"'-cmd\"", ""]);
});

test("JSON has numbers with all their digits, and collections as lists and objects", () => {
  const values = {
    bigint: "9007199254740993",
    decimal: "-1.10",
    double: "NaN",
    boolean: "true",
    text: "12",
    "list<int>": "[1, -2e-7]",
    "set<text>": "{'it''s: {a}', ','}",
    "frozen<map<int, frozen<set<int>>>>": "{1: {}, 2: {3}}",
    "frozen<address>": "{street: 'a b', \"No\": 7, at: null}",
    "tuple<int, uuid>": "(1, 123e4567-e89b-12d3-a456-426614174000)",
  };
  const lines = json(Object.keys(values).map((type) => ({ name: type.slice(0, 4), type })), [Object.values(values)]);
  same(
    lines.split("\n")[1],
    '  {"bigi": 9007199254740993, "deci": -1.10, "doub": "NaN", "bool": true, "text": "12", "list": [1, -2e-7], "set<": ["it\'s: {a}", ","], ' +
      '"froz": {"1": [], "2": [3]}, "froz": {"street": "a b", "No": 7, "at": null}, "tupl": [1, "123e4567-e89b-12d3-a456-426614174000"]}',
  );
  JSON.parse(lines);
});

test("Names are quoted where they must be, and sizes are said with three digits", () => {
  same(["a_1", "Users", "table", 'a"b'].map(quoted), ["a_1", '"Users"', '"table"', '"a""b"']);
  same([0, 999, 1000, 1536, 15 * 2 ** 30].map(bytes), ["0 B", "999 B", "1.0 KiB", "1.5 KiB", "15.0 GiB"]);
  same(span(3 * 86400e3), "3 days");
});
