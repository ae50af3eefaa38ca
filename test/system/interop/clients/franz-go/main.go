// Program franz-go implements the commands of ../README.md with github.com/twmb/franz-go. Usage: franz-go BOOTSTRAP.
package main

import (
	"context"
	"errors"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"weir/contract"
)

var codecs = map[string]kgo.CompressionCodec{
	"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(),
	"lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
}
var acks = map[int16]kgo.Acks{0: kgo.NoAck(), 1: kgo.LeaderAck(), -1: kgo.AllISRAcks()}

// withCommon adds the options that all clients in this program share.
func withCommon(options []kgo.Opt) []kgo.Opt {
	if config := contract.TLS(); config != nil {
		options = append(options, kgo.DialTLSConfig(config))
	}
	if contract.User != "" {
		options = append(options, kgo.SASL(plain.Auth{User: contract.User, Pass: contract.Password}.AsMechanism()))
	}
	return append(options, kgo.SeedBrokers(strings.Split(os.Args[1], ",")...), kgo.FetchMaxWait(100*time.Millisecond))
}

func client(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(withCommon(options)...)
	if err != nil {
		panic(err)
	}
	return client
}

func main() {
	admin := kadm.NewClient(client())
	defer admin.Close()
	contract.Serve(func(c contract.Command) (any, error) { return run(admin, c) }, func(err error) int {
		if known, ok := errors.AsType[*kerr.Error](err); ok {
			return int(known.Code)
		}
		return -1
	})
}

func run(admin *kadm.Client, c contract.Command) (any, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	switch c.Op {
	case "metadata":
		seen, err := admin.Metadata(ctx)
		topics := map[string]int{}
		for name, topic := range seen.Topics {
			topics[name] = len(topic.Partitions)
		}
		return contract.Metadata{Brokers: len(seen.Brokers), Topics: topics}, err
	case "create":
		configs := map[string]*string{}
		for name, value := range c.Configs {
			configs[name] = &value
		}
		_, err := admin.CreateTopic(ctx, c.Partitions, c.Replicas, configs, c.Topic)
		return contract.Done{}, err
	case "delete":
		_, err := admin.DeleteTopic(ctx, c.Topic)
		return contract.Done{}, err
	case "grow":
		grown, err := admin.UpdatePartitions(ctx, int(c.Partitions), c.Topic)
		return contract.Done{}, errors.Join(err, grown.Error())
	case "alter":
		var changes []kadm.AlterConfig
		for name, value := range c.Configs {
			changes = append(changes, kadm.AlterConfig{Op: kadm.SetConfig, Name: name, Value: &value})
		}
		altered, err := admin.AlterTopicConfigs(ctx, changes, c.Topic)
		if err == nil {
			err = altered[0].Err
		}
		return contract.Done{}, err
	case "configs":
		described, err := admin.DescribeTopicConfigs(ctx, c.Topic)
		if err != nil {
			return nil, err
		}
		configs := map[string]string{}
		for _, config := range described[0].Configs {
			configs[config.Key] = config.MaybeValue()
		}
		return contract.Configs{Configs: configs}, described[0].Err
	case "produce":
		return produce(ctx, c)
	case "transact":
		return contract.Done{}, transact(ctx, c)
	case "copy":
		return nil, copyRecords(c)
	case "read":
		return read(c)
	case "offset":
		return offset(ctx, admin, c)
	case "join":
		joined = join(c)
		return contract.Done{}, nil
	case "poll":
		return joined.poll(c)
	case "commit":
		return contract.Done{}, joined.commit(ctx, c)
	case "committed":
		return committed(ctx, admin, c)
	case "leave":
		joined.client.Close()
		return contract.Done{}, nil
	}
	return nil, errors.New(c.Op)
}

func produce(ctx context.Context, c contract.Command) (any, error) {
	options := []kgo.Opt{kgo.RequiredAcks(acks[c.Acks]), kgo.ProducerBatchCompression(codecs[c.Codec]),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchMaxBytes(8 << 20)}
	if !c.Idempotent {
		options = append(options, kgo.DisableIdempotentWrite())
	}
	// Without a partition, the producer keeps all of its defaults.
	if c.Partition < 0 {
		options = nil
	}
	producer := client(options...)
	defer producer.Close()
	var records []*kgo.Record
	for _, r := range c.Records {
		record := &kgo.Record{Topic: c.Topic, Partition: c.Partition, Key: r.Key, Value: r.Value,
			Timestamp: time.UnixMilli(r.Time)}
		for _, h := range r.Headers {
			record.Headers = append(record.Headers, kgo.RecordHeader{Key: h.Key, Value: h.Value})
		}
		records = append(records, record)
	}
	first, err := producer.ProduceSync(ctx, records...).First()
	if err != nil || c.Acks == 0 {
		return contract.Offset{}, err
	}
	return contract.OffsetOf(first.Offset), nil
}

func transact(ctx context.Context, c contract.Command) error {
	producer := client(kgo.TransactionalID(c.TransactionalId), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	defer producer.Close()
	if err := producer.BeginTransaction(); err != nil {
		return err
	}
	for _, r := range c.Records {
		record := &kgo.Record{Topic: c.Topic, Partition: c.Partition, Key: r.Key, Value: r.Value}
		if err := producer.ProduceSync(ctx, record).FirstErr(); err != nil {
			return err
		}
	}
	if err := commitInTransaction(ctx, producer, c); err != nil {
		return err
	}
	return producer.EndTransaction(ctx, kgo.TransactionEndTry(c.Committed))
}

// commitInTransaction sends the offset commit requests directly, because franz-go sends them only for group members.
func commitInTransaction(ctx context.Context, producer *kgo.Client, c contract.Command) error {
	id, epoch, err := producer.ProducerID(ctx)
	if err != nil {
		return err
	}
	add := kmsg.NewAddOffsetsToTxnRequest()
	add.TransactionalID, add.ProducerID, add.ProducerEpoch, add.Group = c.TransactionalId, id, epoch, c.Group
	added, err := add.RequestWith(ctx, producer)
	if err != nil {
		return err
	}
	commit := kmsg.NewTxnOffsetCommitRequest()
	commit.TransactionalID, commit.ProducerID, commit.ProducerEpoch, commit.Group = c.TransactionalId, id, epoch, c.Group
	commit.Generation = -1
	partition := kmsg.NewTxnOffsetCommitRequestTopicPartition()
	partition.Partition, partition.Offset = c.Partition, c.Offset
	topic := kmsg.NewTxnOffsetCommitRequestTopic()
	topic.Topic, topic.Partitions = c.Topic, append(topic.Partitions, partition)
	commit.Topics = append(commit.Topics, topic)
	committed, err := commit.RequestWith(ctx, producer)
	if err != nil {
		return err
	}
	return errors.Join(kerr.ErrorForCode(added.ErrorCode),
		kerr.ErrorForCode(committed.Topics[0].Partitions[0].ErrorCode))
}

func record(r *kgo.Record) contract.Record {
	headers := []contract.Header{}
	for _, h := range r.Headers {
		headers = append(headers, contract.Header{Key: h.Key, Value: h.Value})
	}
	return contract.Record{Key: r.Key, Value: r.Value, Headers: headers, Time: r.Timestamp.UnixMilli(), Offset: r.Offset}
}

func read(c contract.Command) (any, error) {
	reset := kgo.NoResetOffset()
	switch c.Reset {
	case "earliest":
		reset = kgo.NewOffset().AtStart()
	case "latest":
		reset = kgo.NewOffset().AtEnd()
	}
	from := kgo.NewOffset().At(c.From)
	consumer := client(kgo.ConsumeResetOffset(reset),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{c.Topic: {c.Partition: from}}))
	defer consumer.Close()
	ctx, cancel := context.WithTimeout(context.Background(), c.Wait())
	defer cancel()
	records := []contract.Record{}
	for len(records) < c.Count && ctx.Err() == nil {
		fetches := consumer.PollRecords(ctx, c.Count-len(records))
		if err := fetches.Err(); err != nil && ctx.Err() == nil {
			return nil, err
		}
		fetches.EachRecord(func(r *kgo.Record) { records = append(records, record(r)) })
	}
	return contract.Records{Records: records}, nil
}

func offset(ctx context.Context, admin *kadm.Client, c contract.Command) (any, error) {
	var listed kadm.ListedOffsets
	var err error
	switch c.At {
	case contract.Start:
		listed, err = admin.ListStartOffsets(ctx, c.Topic)
	case contract.End:
		listed, err = admin.ListEndOffsets(ctx, c.Topic)
	default:
		listed, err = admin.ListOffsetsAfterMilli(ctx, c.At, c.Topic)
	}
	if err != nil {
		return nil, err
	}
	found, _ := listed.Lookup(c.Topic, c.Partition)
	return contract.OffsetOf(found.Offset), found.Err
}
