// Runs one slow member of each group. See "Slow members" in ../README.md.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

func connect(group string, options ...kgo.Opt) *kgo.Client {
	prefix := func() string { return time.Now().Format("15:04:05.000 ") + group + " " }
	// The dry run must recognize franz-go without its default client id.
	options = append(options, kgo.SeedBrokers(os.Args[1]), kgo.ClientID("slow"), kgo.ConsumerGroup(group),
		kgo.ConsumeTopics(strings.Split(os.Args[2], ",")...),
		kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelInfo, prefix)))
	if strings.Contains(group, "eager") {
		options = append(options, kgo.Balancers(kgo.RangeBalancer()))
	}
	if strings.Contains(group, "848") {
		options = append(options, kgo.ServerSideBalancer())
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		log.Fatal(err)
	}
	return client
}

func process(group string, fetches kgo.Fetches) {
	fetches.EachRecord(func(record *kgo.Record) {
		time.Sleep(50 * time.Millisecond)
		fmt.Println(group, string(record.Value))
	})
}

func consume(group string) {
	// The default callback omits the poll in progress from its commit, so any rebalance can repeat it, in Kafka too.
	commit := func(ctx context.Context, client *kgo.Client, _ map[string][]int32) { client.CommitUncommittedOffsets(ctx) }
	client := connect(group, kgo.BlockRebalanceOnPoll(), kgo.OnPartitionsRevoked(commit))
	for {
		fetches := client.PollFetches(context.Background())
		process(group, fetches)
		client.AllowRebalance()
		// franz-go never adopts the new id of a topic. This is the remedy under "Topic recreation" in its README.
		fetches.EachError(func(topic string, _ int32, err error) {
			if errors.Is(err, kerr.UnknownTopicID) {
				client.PurgeTopicsFromClient(topic)
				client.AddConsumeTopics(topic)
			}
		})
	}
}

// consumeByDefault only prints errors. It replaces its client once, after a record with the label "restart".
func consumeByDefault(group string) {
	client, hasRestarted := connect(group), false
	for {
		fetches := client.PollFetches(context.Background())
		process(group, fetches)
		fetches.EachError(func(_ string, _ int32, err error) { fmt.Println(group, "error", err) })
		fetches.EachRecord(func(record *kgo.Record) {
			if !hasRestarted && strings.Contains(string(record.Value), "/restart:") {
				client.Close()
				client, hasRestarted = connect(group), true
			}
		})
	}
}

func main() {
	for _, group := range os.Args[4:] {
		if strings.Contains(group, "default") {
			go consumeByDefault(group)
		} else {
			go consume(group)
		}
	}
	select {}
}
