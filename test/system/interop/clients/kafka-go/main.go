// Program kafka-go implements the commands of ../README.md with github.com/segmentio/kafka-go. Usage: kafka-go
// BOOTSTRAP.
package main

import (
	"context"
	"errors"
	"os"
	"strings"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/segmentio/kafka-go/sasl"
	"github.com/segmentio/kafka-go/sasl/plain"
	"weir/contract"
)

var codecs = map[string]kafka.Compression{
	"none": 0, "gzip": kafka.Gzip, "snappy": kafka.Snappy, "lz4": kafka.Lz4, "zstd": kafka.Zstd,
}
var bootstrap = strings.Split(os.Args[1], ",")

// The default transport caches metadata, and would not see a new topic for six seconds.
var transport = &kafka.Transport{MetadataTTL: 100 * time.Millisecond, TLS: contract.TLS(), SASL: login()}

func login() sasl.Mechanism {
	if contract.User == "" {
		return nil
	}
	return plain.Mechanism{Username: contract.User, Password: contract.Password}
}

func main() {
	client := &kafka.Client{Addr: kafka.TCP(bootstrap...), Transport: transport, Timeout: 30 * time.Second}
	contract.Serve(func(c contract.Command) (any, error) { return run(client, c) }, func(err error) int {
		if several, ok := errors.AsType[kafka.WriteErrors](err); ok {
			err = several[0]
		}
		if known, ok := errors.AsType[kafka.Error](err); ok {
			return int(known)
		}
		return -1
	})
}

func run(client *kafka.Client, c contract.Command) (any, error) {
	ctx := context.Background()
	switch c.Op {
	case "metadata":
		seen, err := client.Metadata(ctx, &kafka.MetadataRequest{})
		if err != nil {
			return nil, err
		}
		topics := map[string]int{}
		for _, topic := range seen.Topics {
			topics[topic.Name] = len(topic.Partitions)
		}
		return contract.Metadata{Brokers: len(seen.Brokers), Topics: topics}, nil
	case "create":
		topic := kafka.TopicConfig{Topic: c.Topic, NumPartitions: int(c.Partitions), ReplicationFactor: int(c.Replicas)}
		for name, value := range c.Configs {
			topic.ConfigEntries = append(topic.ConfigEntries, kafka.ConfigEntry{ConfigName: name, ConfigValue: value})
		}
		created, err := client.CreateTopics(ctx, &kafka.CreateTopicsRequest{Topics: []kafka.TopicConfig{topic}})
		if err == nil {
			err = created.Errors[c.Topic]
		}
		return contract.Done{}, err
	case "delete":
		deleted, err := client.DeleteTopics(ctx, &kafka.DeleteTopicsRequest{Topics: []string{c.Topic}})
		if err == nil {
			err = deleted.Errors[c.Topic]
		}
		return contract.Done{}, err
	case "grow":
		grown, err := client.CreatePartitions(ctx, &kafka.CreatePartitionsRequest{
			Topics: []kafka.TopicPartitionsConfig{{Name: c.Topic, Count: c.Partitions}}})
		if err == nil {
			err = grown.Errors[c.Topic]
		}
		return contract.Done{}, err
	case "alter":
		return alter(ctx, client, c)
	case "configs":
		described, err := client.DescribeConfigs(ctx, &kafka.DescribeConfigsRequest{
			Resources: []kafka.DescribeConfigRequestResource{{ResourceType: kafka.ResourceTypeTopic, ResourceName: c.Topic}}})
		if err != nil {
			return nil, err
		}
		configs := map[string]string{}
		for _, entry := range described.Resources[0].ConfigEntries {
			configs[entry.ConfigName] = entry.ConfigValue
		}
		return contract.Configs{Configs: configs}, described.Resources[0].Error
	case "produce":
		return produce(ctx, client, c)
	case "copy":
		return nil, copyRecords(ctx, c)
	case "read":
		return read(c)
	case "offset":
		return offset(ctx, client, c)
	case "join":
		joined = join(c)
		return contract.Done{}, nil
	case "poll":
		return joined.poll(ctx, client, c)
	case "commit":
		return contract.Done{}, joined.reader.CommitMessages(ctx, kafka.Message{
			Topic: c.Topic, Partition: int(c.Partition), Offset: c.Offset - 1})
	case "committed":
		return committed(ctx, client, c)
	case "leave":
		return contract.Done{}, joined.reader.Close()
	}
	return nil, errors.New(c.Op)
}

func alter(ctx context.Context, client *kafka.Client, c contract.Command) (any, error) {
	resource := kafka.IncrementalAlterConfigsRequestResource{ResourceType: kafka.ResourceTypeTopic, ResourceName: c.Topic}
	for name, value := range c.Configs {
		resource.Configs = append(resource.Configs, kafka.IncrementalAlterConfigsRequestConfig{
			Name: name, Value: value, ConfigOperation: kafka.ConfigOperationSet})
	}
	altered, err := client.IncrementalAlterConfigs(ctx, &kafka.IncrementalAlterConfigsRequest{
		Resources: []kafka.IncrementalAlterConfigsRequestResource{resource}})
	if err == nil {
		err = altered.Resources[0].Error
	}
	return contract.Done{}, err
}

// awaitTopic waits until the topic is in the transport's metadata cache, because a writer otherwise fails immediately.
func awaitTopic(ctx context.Context, client *kafka.Client, topic string) {
	for range 100 {
		seen, err := client.Metadata(ctx, &kafka.MetadataRequest{Topics: []string{topic}})
		if err == nil && len(seen.Topics) > 0 && seen.Topics[0].Error == nil {
			return
		}
		time.Sleep(50 * time.Millisecond)
	}
}

func produce(ctx context.Context, client *kafka.Client, c contract.Command) (any, error) {
	awaitTopic(ctx, client, c.Topic)
	var first int64
	writer := &kafka.Writer{
		Addr: kafka.TCP(bootstrap...), Transport: transport, Topic: c.Topic, RequiredAcks: kafka.RequiredAcks(c.Acks),
		Compression: codecs[c.Codec], BatchBytes: 8 << 20, BatchSize: len(c.Records),
		BatchTimeout: 5 * time.Millisecond,
		Balancer:     kafka.BalancerFunc(func(kafka.Message, ...int) int { return int(c.Partition) }),
		Completion:   func(messages []kafka.Message, err error) { first = messages[0].Offset },
	}
	var messages []kafka.Message
	for _, r := range c.Records {
		message := kafka.Message{Key: r.Key, Value: r.Value, Time: time.UnixMilli(r.Time)}
		for _, h := range r.Headers {
			message.Headers = append(message.Headers, kafka.Header{Key: h.Key, Value: h.Value})
		}
		messages = append(messages, message)
	}
	err := writer.WriteMessages(ctx, messages...)
	if closed := writer.Close(); err == nil {
		err = closed
	}
	if err != nil || c.Acks == 0 {
		return contract.Offset{}, err
	}
	return contract.OffsetOf(first), nil
}

func record(m kafka.Message) contract.Record {
	headers := []contract.Header{}
	for _, h := range m.Headers {
		headers = append(headers, contract.Header{Key: h.Key, Value: h.Value})
	}
	return contract.Record{Key: m.Key, Value: m.Value, Headers: headers, Time: m.Time.UnixMilli(), Offset: m.Offset}
}

func read(c contract.Command) (any, error) {
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: bootstrap, Topic: c.Topic, Partition: int(c.Partition),
		MaxWait: 100 * time.Millisecond, MaxBytes: 8 << 20, OffsetOutOfRangeError: true,
		Dialer: &kafka.Dialer{Timeout: 10 * time.Second, TLS: contract.TLS(), SASLMechanism: login()}})
	defer reader.Close()
	if err := reader.SetOffset(c.From); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), c.Wait())
	defer cancel()
	records := []contract.Record{}
	for len(records) < c.Count {
		m, err := reader.ReadMessage(ctx)
		if ctx.Err() != nil {
			break
		}
		if err != nil {
			return nil, err
		}
		records = append(records, record(m))
	}
	return contract.Records{Records: records}, nil
}

func offset(ctx context.Context, client *kafka.Client, c contract.Command) (any, error) {
	listed, err := client.ListOffsets(ctx, &kafka.ListOffsetsRequest{Topics: map[string][]kafka.OffsetRequest{
		c.Topic: {{Partition: int(c.Partition), Timestamp: c.At}}}})
	if err != nil {
		return nil, err
	}
	found := listed.Topics[c.Topic][0]
	switch c.At {
	case contract.Start:
		return contract.OffsetOf(found.FirstOffset), found.Error
	case contract.End:
		return contract.OffsetOf(found.LastOffset), found.Error
	}
	for offset := range found.Offsets {
		return contract.OffsetOf(offset), found.Error
	}
	return contract.Offset{}, found.Error
}
