// What Grafana's Cassandra plugin sends, and the queries of the manual's page about it, with the plugin's settings.
package main

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/gocql/gocql"
)

var grafanaDay = time.Date(2026, 1, 5, 0, 0, 0, 0, time.UTC)

// Three hours of three sensors, each ten minutes: sensor s has the value 100 * s + the reading's number.
func writeReadings(session *gocql.Session) error {
	err := execute(session,
		"CREATE TABLE readings (sensor text, ts timestamp, value double, PRIMARY KEY (sensor, ts)) WITH CLUSTERING ORDER BY (ts DESC)",
		"CREATE TABLE cpu (series text, time timestamp, nanos int, host text STATIC, usage_idle double, PRIMARY KEY (series, time, nanos))")
	for n := 0; n < 18 && err == nil; n++ {
		at := grafanaDay.Add(time.Duration(n) * 10 * time.Minute)
		err = session.Query("INSERT INTO cpu (series, time, nanos, host, usage_idle) VALUES ('host=a', ?, 0, 'a', ?)", at, float64(n)).Exec()
		for s := 1; s <= 3 && err == nil; s++ {
			err = session.Query("INSERT INTO readings (sensor, ts, value) VALUES (?, ?, ?)", fmt.Sprint("boiler-", s), at, float64(100*s+n)).Exec()
		}
	}
	return err
}

// The plugin groups rows by their first column. Each line here has the numbers of its rows, and each number needs a time beside it.
func linesOf(query *gocql.Query) (map[string][]float64, error) {
	lines := map[string][]float64{}
	rows := query.Iter()
	for row := map[string]any{}; rows.MapScan(row); row = (map[string]any{}) {
		name := row[rows.Columns()[0].Name].(string)
		if len(row) == 1 {
			lines[name] = nil
			continue
		}
		value, isNumber := row[rows.Columns()[1].Name].(float64)
		if at, isTime := row[rows.Columns()[2].Name].(time.Time); !isNumber || !isTime || at.Before(grafanaDay) {
			return nil, fmt.Errorf("%s: cannot draw %v", query.Statement(), row)
		}
		lines[name] = append(lines[name], value)
	}
	return lines, rows.Close()
}

func expectLines(query *gocql.Query, expected map[string][]float64) error {
	got, err := linesOf(query)
	return first(err, equal(got, expected, query.Statement()))
}

func pluginQueries(session *gocql.Session, from, to time.Time) error {
	described, err := session.KeyspaceMetadata(keyspace)
	if err != nil {
		return err
	}
	var keyspaces []string
	rows := session.Query("SELECT keyspace_name FROM system_schema.keyspaces").Iter()
	for name := ""; rows.Scan(&name); {
		keyspaces = append(keyspaces, name)
	}
	columns := described.Tables["cpu"].Columns
	strict := "SELECT sensor, value, ts FROM " + keyspace + ".readings WHERE sensor IN ? AND ts >= ? AND ts <= ?"
	ofCpu := "SELECT series, usage_idle, time FROM " + keyspace + ".cpu WHERE series IN ? AND time >= ? AND time <= ?"
	return first(rows.Close(), session.Query("SELECT key FROM system.local").Exec(),
		equal(strings.Contains(strings.Join(keyspaces, " "), keyspace), true, "the keyspace is listed"),
		equal(columns["time"].Type.Type().String()+" "+columns["usage_idle"].Type.Type().String(), "timestamp double", "types of columns"),
		expectLines(session.Query(strict, []string{"boiler-3"}, from, to), map[string][]float64{"boiler-3": {307, 306, 305, 304}}),
		expectLines(session.Query(strict+" PER PARTITION LIMIT 1 ALLOW FILTERING", []string{"boiler-1", "boiler-3"}, from, to),
			map[string][]float64{"boiler-1": {107}, "boiler-3": {307}}),
		expectLines(session.Query(ofCpu, []string{"host=a"}, from, to), map[string][]float64{"host=a": {4, 5, 6, 7}}))
}

func manualQueries(session *gocql.Session, from, to time.Time) error {
	page, err := os.ReadFile(os.Getenv("RINGLET_GRAFANA_PAGE"))
	if err != nil {
		return err
	}
	expected := []map[string][]float64{
		{"boiler-1": {107, 106, 105, 104}, "boiler-2": {207, 206, 205, 204}},
		{"boiler-1": {106.5, 104.5}, "boiler-2": {206.5, 204.5}},
		{"host=a": {17}},
		{"boiler-1": nil, "boiler-2": nil, "boiler-3": nil},
	}
	queries := regexp.MustCompile("```cql\n(SELECT [^`]*)```").FindAllStringSubmatch(string(page), -1)
	variables := strings.NewReplacer("plant.", keyspace+".",
		"$__timeFrom", strconv.FormatInt(from.UnixMilli(), 10), "$__timeTo", strconv.FormatInt(to.UnixMilli(), 10))
	err = equal(len(queries), len(expected), "queries on the page")
	for i := 0; i < len(queries) && err == nil; i++ {
		err = expectLines(session.Query(variables.Replace(queries[i][1])), expected[i])
	}
	return err
}

func grafana(writer *gocql.Session) error {
	if err := writeReadings(writer); err != nil {
		return err
	}
	cluster := newCluster()
	cluster.ProtoVersion = 0 // the plugin lets the driver negotiate
	cluster.DisableInitialHostLookup = true
	cluster.Authenticator = gocql.PasswordAuthenticator{}
	cluster.Consistency = gocql.One
	session, err := cluster.CreateSession()
	if err != nil {
		return err
	}
	defer session.Close()
	from, to := grafanaDay.Add(40*time.Minute), grafanaDay.Add(70*time.Minute)
	return first(pluginQueries(session, from, to), manualQueries(session, from, to))
}
