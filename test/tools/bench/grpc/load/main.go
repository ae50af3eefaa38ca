// The load generator of `make bench-grpc`. It runs one workload, and prints the result as a line of JSON.
package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"slices"
	"sync"
	"time"
)

const valueBytes = 200

var (
	grpcAddress  = flag.String("grpc", "", "the gRPC address of one broker")
	kafkaAddress = flag.String("kafka", "", "the Kafka address of one broker")
	topic        = flag.String("topic", "", "the topic")
	group        = flag.String("group", "", "the consumer group, or the prefix of the groups of idle subscriptions")
	count        = flag.Int("count", 1, "the number of records or idle subscriptions")
	perCall      = flag.Int("perCall", 1, "the number of records in a request")
	callers      = flag.Int("callers", 1, "the number of concurrent requests")
	paced        = flag.Bool("paced", false, "subscribe with the options of the examples")
	warmUp       = flag.Int("warmUp", 0, "the number of records that precede those that are counted and timed")

	// The benchmark kills this program if it takes too long.
	ctx          = context.Background()
	keys, values = createSamples(10_000)
)

type result struct {
	Records int     `json:"records"`
	Seconds float64 `json:"seconds"`
	P50Ms   float64 `json:"p50Ms"`
	P99Ms   float64 `json:"p99Ms"`
}

// A sender creates the function with which one caller sends `perCall` records, starting with record number `first`.
type sender func() func(first int)

// A receiver blocks until records arrive, and returns their number.
type receiver func() int

var workloads = map[string]func() result{
	"produce-records": func() result { return send(dataSender(false)) },
	"produce-batches": func() result { return send(dataSender(true)) },
	"fetch-records":   func() result { return receive(dataReceiver(false)) },
	"fetch-batches":   func() result { return receive(dataReceiver(true)) },
	"publish":         func() result { return send(publisher()) },
	"subscribe":       func() result { return receive(subscriber()) },
	"deliver":         func() result { return deliver(publisher(), subscriber()) },
	"idle":            holdSubscriptions,
	"kafka-request":   func() result { return send(kafkaRequestSender()) },
	"kafka-send":      func() result { return send(kafkaSyncSender()) },
	"kafka-produce":   produceWithKafka,
	"kafka-consume":   func() result { return receive(kafkaReceiver()) },
	"kafka-deliver":   func() result { return deliver(kafkaSyncSender(), kafkaReceiver()) },
}

func main() {
	flag.Parse()
	workload, ok := workloads[flag.Arg(0)]
	if !ok {
		log.Fatalf("unknown workload %q", flag.Arg(0))
	}
	check(json.NewEncoder(os.Stdout).Encode(workload()))
}

func send(newCaller sender) result {
	calls := max(*count / *perCall, 1)
	latencies := make([]float64, calls)
	senders := make([]func(int), *callers)
	for index := range senders {
		senders[index] = newCaller()
	}
	var running sync.WaitGroup
	for _, call := range senders {
		running.Go(func() {
			for number := range *warmUp / *perCall / *callers {
				call(number * *perCall)
			}
		})
	}
	running.Wait()
	start := time.Now()
	for index, call := range senders {
		running.Go(func() {
			for number := index; number < calls; number += *callers {
				sent := time.Now()
				call(number * *perCall)
				latencies[number] = time.Since(sent).Seconds() * 1000
			}
		})
	}
	running.Wait()
	seconds := time.Since(start).Seconds()
	slices.Sort(latencies)
	return result{calls * *perCall, seconds, latencies[calls/2], latencies[calls*99/100]}
}

// receive starts its clock at the first response or after the warm-up, which leaves out the time to join a group.
func receive(next receiver) result {
	first := next()
	for first < *warmUp {
		first += next()
	}
	start := time.Now()
	total := first
	for total < *warmUp+*count {
		total += next()
	}
	return result{Records: total - first, Seconds: time.Since(start).Seconds()}
}

// deliver measures the time until each record has been both acknowledged and received. The topic must be empty.
func deliver(newCaller sender, next receiver) result {
	return send(func() func(int) {
		call := newCaller()
		roundTrip := func(number int) {
			call(number)
			next()
		}
		roundTrip(0)
		return roundTrip
	})
}

func createSamples(length int) (keys, values [][]byte) {
	for index := range length {
		value := make([]byte, valueBytes)
		must(rand.Read(value))
		keys, values = append(keys, fmt.Appendf(nil, "%08d", index)), append(values, value)
	}
	return keys, values
}

func sample(number int) (key, value []byte) {
	return keys[number%len(keys)], values[number%len(values)]
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
