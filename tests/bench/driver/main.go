// driver: load on a ring through a driver that knows which node owns what, and goes to another where one does not answer. (load.cc is the one for a
// single server: it takes less CPU, and knows nothing of rings.)
//
//	driver -hosts A,B,C -op read|write|fill|condition|contend [-level ONE|QUORUM] [-clients 64] [-seconds 5] [-keys 100000] [-value-bytes 100] [-etcd]
//	driver -hosts A,B,C -op read|mixed -rate 2000     an open loop until the standard input ends (steady.go)
//
// `fill` writes every key once, `condition` inserts new keys IF NOT EXISTS, `contend` counts up in one row, which everybody changes if it is as they saw it
// last: a refusal is an answer, too. Prints one JSON object; errors are counted, and the time from the first to the last.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"math/rand"
	"os"
	"sort"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
)

var (
	hosts      = flag.String("hosts", "127.0.0.1", "the nodes that are there, with commas between")
	op         = flag.String("op", "read", "read, write, fill, condition or contend")
	level      = flag.String("level", "ONE", "the consistency level")
	route      = flag.String("route", "owner", "which node is asked: owner, other (never the owner), or any")
	clients    = flag.Int("clients", 64, "requests under way together")
	seconds    = flag.Float64("seconds", 5, "how long")
	keys       = flag.Int64("keys", 100000, "how many keys there are")
	valueBytes = flag.Int("value-bytes", 100, "of each value")
	rate       = flag.Int("rate", 0, "requests per second of an open loop")
	isEtcd     = flag.Bool("etcd", false, "the hosts are etcd nodes, as HOST:PORT")
)

const (
	insert = "INSERT INTO bench.kv (k, v) VALUES (?, ?)"
	once   = "INSERT INTO bench.once (k, v) VALUES (?, ?) IF NOT EXISTS"
	choose = "SELECT v FROM bench.kv WHERE k = ?"
	change = "UPDATE bench.once SET v = ? WHERE k = 'contended' IF v = ?"
)

// store is a database under load.
type store interface {
	read(key string) error
	write(key string, value []byte) error
	insertOnce(key string, value []byte) error
	swap(expected, next []byte) (applied bool, current []byte, err error) // on the contended row
	close()
}

type cqlStore struct{ session *gocql.Session }

func (s cqlStore) read(key string) error {
	var found []byte
	return s.session.Query(choose, key).Scan(&found)
}

func (s cqlStore) write(key string, value []byte) error {
	return s.session.Query(insert, key, value).Exec()
}

func (s cqlStore) insertOnce(key string, value []byte) error {
	_, err := s.session.Query(once, key, value).MapScanCAS(map[string]interface{}{})
	return err
}

func (s cqlStore) swap(expected, next []byte) (bool, []byte, error) {
	row := map[string]interface{}{}
	applied, err := s.session.Query(change, next, expected).MapScanCAS(row)
	current, _ := row["v"].([]byte)
	return applied, current, err
}

func (s cqlStore) close() { s.session.Close() }

// client is one that waits for each answer.
type client struct {
	took        []time.Duration
	errors      int
	first, last time.Time // of the errors
	what        error
	seen        []byte // in the row that all contend for
	applied     int
}

func (c *client) run(session store, dice *rand.Rand, next *int64, end time.Time) {
	value := make([]byte, *valueBytes)
	dice.Read(value)
	for {
		begin := time.Now()
		if *op != "fill" && begin.After(end) {
			return
		}
		key := dice.Int63n(*keys)
		if *op == "fill" || *op == "condition" {
			key = atomic.AddInt64(next, 1) - 1
		}
		if *op == "fill" && key >= *keys {
			return
		}
		if *op == "fill" { // so that the table does not compress
			dice.Read(value)
		}
		if err := c.ask(session, fmt.Sprintf("%016d", key), value); err != nil {
			if c.errors == 0 {
				c.first, c.what = time.Now(), err
			}
			c.errors++
			c.last = time.Now()
			continue
		}
		c.took = append(c.took, time.Since(begin))
	}
}

func (c *client) ask(session store, key string, value []byte) error {
	switch *op {
	case "read":
		return session.read(key)
	case "condition":
		return session.insertOnce(key, value)
	case "contend":
		return c.contend(session)
	default:
		return session.write(key, value)
	}
}

func (c *client) contend(session store) error {
	count, _ := strconv.Atoi(string(c.seen))
	next := []byte(strconv.Itoa(count + 1))
	applied, current, err := session.swap(c.seen, next)
	if err != nil {
		return err
	}
	if applied {
		c.seen = next
		c.applied++
	} else {
		c.seen = current
	}
	return nil
}

// others passes over the node that its policy names first.
type others struct{ gocql.HostSelectionPolicy }

func (policy others) Pick(statement gocql.ExecutableStatement) gocql.NextHost {
	next := policy.HostSelectionPolicy.Pick(statement)
	next()
	return next
}

func connect() (store, error) {
	if *isEtcd {
		return connectEtcd()
	}
	cluster := gocql.NewCluster(strings.Split(*hosts, ",")...)
	cluster.Logger = gocql.NewLogger(gocql.LogLevelNone)
	cluster.Consistency = gocql.ParseConsistency(*level)
	cluster.PoolConfig.HostSelectionPolicy = gocql.TokenAwareHostPolicy(gocql.RoundRobinHostPolicy())
	if *route == "any" {
		cluster.PoolConfig.HostSelectionPolicy = gocql.RoundRobinHostPolicy()
	}
	if *route == "other" {
		cluster.PoolConfig.HostSelectionPolicy = others{cluster.PoolConfig.HostSelectionPolicy}
	}
	cluster.Keyspace = "bench" // without one the driver knows the first replica alone
	cluster.Timeout = 10 * time.Second
	session, err := cluster.CreateSession()
	return cqlStore{session}, err
}

func report(all []*client, took time.Duration) {
	var latencies []time.Duration
	var first, last time.Time
	errors, applied, what := 0, 0, ""
	for _, c := range all {
		latencies = append(latencies, c.took...)
		applied += c.applied
		if c.errors == 0 {
			continue
		}
		errors += c.errors
		what = c.what.Error()
		if first.IsZero() || c.first.Before(first) {
			first = c.first
		}
		if c.last.After(last) {
			last = c.last
		}
	}
	sort.Slice(latencies, func(a, b int) bool { return latencies[a] < latencies[b] })
	at := func(part float64) float64 {
		if len(latencies) == 0 {
			return 0
		}
		return float64(latencies[int(part*float64(len(latencies)-1))].Microseconds())
	}
	json.NewEncoder(os.Stdout).Encode(map[string]interface{}{
		"requests": len(latencies), "requests_per_second": float64(len(latencies)) / took.Seconds(), "p50_us": at(0.5), "p99_us": at(0.99),
		"applied": applied, "errors": errors, "errors_for_seconds": last.Sub(first).Seconds(), "error": what})
}

func main() {
	flag.Parse()
	session, err := connect()
	if err != nil {
		fmt.Fprintln(os.Stderr, "driver:", err)
		os.Exit(1)
	}
	defer session.close()
	if ring, isRing := session.(cqlStore); isRing && *rate > 0 {
		if err := steady(ring); err != nil {
			fmt.Fprintln(os.Stderr, "driver:", err)
			os.Exit(1)
		}
		return
	}
	next := int64(0)
	if *op == "condition" { // above the keys of earlier runs
		next = time.Now().UnixMicro()
	}
	begin := time.Now()
	end := begin.Add(time.Duration(*seconds * float64(time.Second)))
	all := make([]*client, *clients)
	var running sync.WaitGroup
	for i := range all {
		all[i] = &client{}
		running.Add(1)
		go func(c *client, dice *rand.Rand) {
			defer running.Done()
			c.run(session, dice, &next, end)
		}(all[i], rand.New(rand.NewSource(int64(i))))
	}
	running.Wait()
	report(all, time.Since(begin))
}
