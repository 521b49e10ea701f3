"""Differences that are meant: what a statement or the words of an error look like, and why the answers may differ."""

import re

# Where one node finds a row that the other does not, a function may fail on that row.
FINDS_LESS, FINDS_MORE = "^rows( and function_failed)?$", "^(function_failed and )?rows$"

# (how they differ, the statement, Cassandra's words, ours, why); each a pattern that has to be found.
KNOWN = [
    ("key markers of PREPARE", r"BEGIN| IN |[pk]\d+ [<>]", "", "", "a statement of several keys names no key: Cassandra names the last marker of each column"),
    ("PREPARE", r"SELECT.*(min|max|mask_\w+)\(", "", "", "Cassandra names the type of a timeuuid by its class where a function made it"),
    ("^invalid and", "", "non-(collection|map) column [ck]|argument, but found argument [ck]", "", "Cassandra does not see that a descending column is a collection"),
    ("^rows and invalid", r" [<>=]=? (null|\?)", "", "Invalid null value in condition for column [ck]", "Cassandra compares a clustering column with null"),
    ("protocol", "GROUP BY|LIMIT", "Invalid value for the paging state", "", "Cassandra refuses its own paging state"),
    ("^invalid and", r"- \{\?\}", "has to be a set", "", "Cassandra takes a set with a marker for a map"),
    ("^rows$", r"to_date\(|AS date\)", "", "", "Cassandra rounds times before 1970 up to the next day"),
    ("^invalid and rows", "", "Cannot infer type for term", "", "a literal that has a type of its own needs no cast"),
    ("^(order|rows)$", r"SELECT JSON.* IN .*ORDER BY", "", "", "Cassandra sorts rows of several partitions by their JSON"),
    ("^rows$", r"AS varint\)", "", "", "Cassandra casts to a varint by way of a bigint, which 1E+30 is too large for"),
    ("^rows$", r"round\(", "", "", "Cassandra rounds by way of a bigint"),
    ("^invalid and ok", "ALTER TABLE t DROP", "Cannot drop non-frozen column", "", "Cassandra cannot drop columns of such types"),
    ("^order$|" + FINDS_LESS, r"^SELECT (?!\*).* -- expired", "", "", "Cassandra overlooks a value that is not selected and older than the row's expired marker"),
    ("^invalid and", r"CAST\([ck]\d", "cast_as_", "", "Cassandra takes a descending column for one of another type"),
    ("^rows and invalid", r"IN \(\)", "", "Invalid null value in condition", "Cassandra looks at no other condition where one can match nothing"),
    ("^rows and invalid", " IF .* (AND|IF) ", "", "Invalid comparison with|Invalid negative", "Cassandra judges conditions in an order of its own"),
    ("^invalid and rows", " IF .* (AND|IF) ", "Invalid comparison with|Invalid negative", "", "Cassandra judges conditions in an order of its own"),
    ("^rows and invalid", " IF .* -- not applied", "", "In call to function", "Cassandra computes a conditional write's values only if it applies"),
    ("^rows$", r"SELECT (JSON|.*to_json\().*\[", "", "", "Cassandra shows a null in a list that a selection makes as an empty value"),
    ("names|PREPARE", "''", "", "", "Cassandra names a column by a text without doubling its quotes"),
    ("^rows$", r"JSON.*AS timestamp\)", "", "", "Cassandra shows years before the first without their sign"),
    ("^(names|rows)$", " -- a condition on an element of a map", "", "", "Cassandra compares the element by the type of the map's keys"),
    ("^invalid and rows", r"IN \(\).*ORDER BY", "Cannot page queries", "", "an answer that can have no row needs no pages"),
    ("^rows$", r"\b(\w+)\[(.*?)(\.\.|\]).*\b\1\[\2(\.\.|\]).* FROM", "", "", "of two slices of a collection that begin alike Cassandra reads the first alone"),
    ("^rows$", r"mask_(inner|outer)\(.* -- the same but for masks", "", "", "Cassandra masks units of UTF-16, which cuts some characters in half"),
    ("^rows$", r"log10\(", "", "", "Cassandra gives the logarithm of 1 another scale"),
    (FINDS_MORE, " -- in a static collection", "", "", "Cassandra finds elements that were removed from a static collection"),
    (FINDS_LESS, " -- in a frozen collection beside SAI", "", "", "Cassandra finds nothing in frozen collections where it goes by an SAI index"),
    (FINDS_MORE, " -- a vector beside SAI", "", "", "Cassandra counts, or shows, rows with other vectors where it goes by an SAI index"),
    (FINDS_LESS, " -- finds less by the index of a key", "", "", "Cassandra's index of a key misses rows without a marker, static rows, and empty texts in descending order"),
    (FINDS_LESS, " -- finds less by the index of a static column", "", "", "Cassandra leaves out rows between small pages"),
    (FINDS_LESS, " -- options for text beside a legacy index", "", "", "Cassandra forgets that an index ignores case where a legacy index serves another condition"),
    ("^rows$", " -- the same values of a type that has grown", "", "", "in a key Cassandra sends no null for a field that was added later"),
    ("^rows$", " -- a decimal and a bigint", "", "", "Cassandra computes with a decimal and a bigint by way of a double"),
    (FINDS_LESS, r" IN (\?|\(.*(null|\?))", "", "", "Cassandra's filter takes no choice that comes after null"),
    ("^rows$", " -- the same floats", "", "", "Java 17 writes some floats with a digit more than they need"),
    ("^invalid and ok", "ALTER TABLE t ADD", "incompatible with previously dropped column", "", "Cassandra keeps the type of a dropped column with its user types as tuples, and does not know it again"),
    ("ok and syntax", r"v\d = v\d \d", "", "", "Cassandra adds to a counter without a +"),
    ("^invalid and rows", "", "Multi-column slice restrictions cannot be used for filtering", "", "Cassandra compares several columns together in slices alone"),
    ("^invalid and rows", " -- on a table with indexes", "Multicolumn IN filters are not supported", "", "an index of an earlier clustering column makes Cassandra refuse what it answers without one"),
    ("^invalid and rows", r"^BEGIN.* IF ", "list which is null", "", "of a batch with conditions Cassandra reads the rows under conditions alone, and takes other lists for null"),
    ("^invalid and (rows|function_failed)$", "GROUP BY .*ALLOW FILTERING", "(?i)(order|group) by|when selecting only static columns", "", "with ALLOW FILTERING, Ringlet groups and sorts by any column"),
    ("^function_failed and rows$", r"[/%].* LIMIT ", "by zero|undefined", "", "Cassandra divides by zero in a row beyond the LIMIT"),
    (FINDS_LESS + "|" + FINDS_MORE, r"[kp]\d (IN|=) .* -- no row within the token bounds", "", "", "beside given keys, Cassandra lets reversed token bounds wrap around the ring"),
    ("^rows$", "(JSON|to_json|CAST).* -- the least float", "", "", "Java writes the least float with a digit more than it needs"),
    ("^rows$", "(JSON|to_json|CAST).* -- the least timestamp", "", "", "Cassandra shows years before the first without their sign"),
    ("^(ok|write_failure) and invalid", "JSON", "", "Unable to (make (short|byte) from ''|convert '' to a duration)", "Cassandra takes from JSON an empty value that it rejects as bytes"),
    ("^rows and function_failed", "", "", "the (date|timestamp) is out of range", "Cassandra lets a date wrap around"),
    ("tombstones|server", "", "UNKNOWN|Exception|Error|^$", "", "Cassandra fails inside"),
]


def fails_on_a_row(outcome):
    return outcome.error == "function_failed" or outcome.words.startswith("The floor function")


def reason(kind, statement, outcomes, remarks=""):
    """Why this difference is meant; "" if it is not. `remarks`: what the patterns look for behind the statement."""
    asked = statement.text + remarks
    if sum(map(fails_on_a_row, outcomes)) == 1:
        kind = " and ".join("function_failed" if fails_on_a_row(outcome) else outcome.kind() for outcome in outcomes)
    for how, text, theirs, ours, why in KNOWN:
        if re.search(how, kind) and re.search(text, asked) and re.search(theirs, outcomes[0].words) and re.search(ours, outcomes[1].words):
            return why
    return ""
