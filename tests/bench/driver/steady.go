// An open loop of reads and writes at a fixed rate, in which the driver retries nothing. A latency counts from when its request was due.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"math/rand"
	"os"
	"sort"
	"sync"
	"time"
)

const (
	succeeded   = "succeeded"
	tooSlow     = 2 * time.Second
	late        = 100 * time.Millisecond
	inFlightMax = 4096
)

// firstTry names the outcome of one request.
func firstTry(store cqlStore, key string, value []byte) string {
	query := store.session.Query(choose, key)
	if value != nil {
		query = store.session.Query(insert, key, value)
	}
	rows := query.Iter()
	found, attempts := rows.NumRows(), rows.Attempts()
	switch err := rows.Close(); {
	case err != nil:
		return err.Error()
	case attempts > 1:
		return "was sent to a second node"
	case value == nil && found == 0:
		return "found no row"
	}
	return succeeded
}

// steady runs until its standard input ends.
func steady(store cqlStore) error {
	ended := make(chan struct{})
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		close(ended)
	}()
	var (
		lock      sync.Mutex
		running   sync.WaitGroup
		latencies []time.Duration
		sentLate  int
	)
	outcomes, slots := map[string]int{}, make(chan struct{}, inFlightMax)
	dice, begin := rand.New(rand.NewSource(1)), time.Now()
	fmt.Println("started")
sending:
	for number := 0; ; number++ {
		due := begin.Add(time.Duration(number) * time.Second / time.Duration(*rate))
		select {
		case <-ended:
			break sending
		case <-time.After(time.Until(due)):
		}
		slots <- struct{}{}
		if time.Since(due) > late {
			sentLate++
		}
		key := fmt.Sprintf("%016d", dice.Int63n(*keys))
		var value []byte
		if *op == "mixed" && number%2 == 1 {
			value = make([]byte, *valueBytes)
			dice.Read(value)
		}
		running.Add(1)
		go func() {
			defer running.Done()
			outcome := firstTry(store, key, value)
			took := time.Since(due)
			if outcome == succeeded && took > tooSlow {
				outcome = "took over two seconds"
			}
			lock.Lock()
			outcomes[outcome]++
			latencies = append(latencies, took)
			lock.Unlock()
			<-slots
		}()
	}
	running.Wait()
	if len(latencies) == 0 {
		return fmt.Errorf("the input ended before the first request")
	}
	sort.Slice(latencies, func(a, b int) bool { return latencies[a] < latencies[b] })
	at := func(part float64) int64 { return latencies[int(part*float64(len(latencies)-1))].Microseconds() }
	return json.NewEncoder(os.Stdout).Encode(map[string]interface{}{
		"requests": len(latencies), "sent_late": sentLate, "outcomes": outcomes, "p50_us": at(0.5), "p99_us": at(0.99)})
}
