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

func consume(group string) {
	prefix := func() string { return time.Now().Format("15:04:05.000 ") + group + " " }
	options := []kgo.Opt{kgo.SeedBrokers(os.Args[1]), kgo.ConsumerGroup(group),
		kgo.ConsumeTopics(strings.Split(os.Args[2], ",")...),
		kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelInfo, prefix))}
	// By default, franz-go repeats the records of its last poll in each partition that a rebalance revokes.
	commit := func(ctx context.Context, client *kgo.Client, _ map[string][]int32) { client.CommitUncommittedOffsets(ctx) }
	options = append(options, kgo.BlockRebalanceOnPoll(), kgo.OnPartitionsRevoked(commit))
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
	for {
		fetches := client.PollFetches(context.Background())
		fetches.EachRecord(func(record *kgo.Record) {
			time.Sleep(50 * time.Millisecond)
			fmt.Println(group, string(record.Value))
		})
		client.AllowRebalance()
		// franz-go never adopts the new id of a topic by itself.
		fetches.EachError(func(topic string, _ int32, err error) {
			if errors.Is(err, kerr.UnknownTopicID) {
				client.PurgeTopicsFromClient(topic)
				client.AddConsumeTopics(topic)
			}
		})
	}
}

func main() {
	for _, group := range os.Args[4:] {
		go consume(group)
	}
	select {}
}
