// The workloads that use franz-go on the Kafka port, without compression.
package main

import (
	"encoding/binary"
	"hash/crc32"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func kafkaClient(options ...kgo.Opt) *kgo.Client {
	options = append(options, kgo.SeedBrokers(*kafkaAddress), kgo.ProducerBatchCompression(kgo.NoCompression()))
	return must(kgo.NewClient(options...))
}

func kafkaRecord(number int) *kgo.Record {
	key, value := sample(number)
	return &kgo.Record{Topic: *topic, Key: key, Value: value}
}

func encodeBatch() []byte {
	const lengthAt, crcAt = 8, 17
	now := time.Now().UnixMilli()
	batch := kmsg.RecordBatch{
		Magic: 2, NumRecords: int32(*perCall), LastOffsetDelta: int32(*perCall - 1), FirstTimestamp: now, MaxTimestamp: now,
		PartitionLeaderEpoch: -1, ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1,
	}
	for index := range *perCall {
		key, value := sample(index)
		record := kmsg.Record{OffsetDelta: int32(index), Key: key, Value: value}
		record.Length = int32(len(record.AppendTo(nil)) - 1)
		batch.Records = record.AppendTo(batch.Records)
	}
	bytes := batch.AppendTo(nil)
	binary.BigEndian.PutUint32(bytes[lengthAt:], uint32(len(bytes)-lengthAt-4))
	binary.BigEndian.PutUint32(bytes[crcAt:], crc32.Checksum(bytes[crcAt+4:], crc32.MakeTable(crc32.Castagnoli)))
	return bytes
}

// kafkaRequestSender repeats one Produce request to partition 0. A producer would merge concurrent records instead.
func kafkaRequestSender() sender {
	client := kafkaClient()
	metadata := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: topic}}}
	described := must(metadata.RequestWith(ctx, client)).Topics[0]
	leader := client.Broker(int(described.Partitions[0].Leader))
	return func() func(int) {
		request := &kmsg.ProduceRequest{Acks: -1, TimeoutMillis: 30_000, Topics: []kmsg.ProduceRequestTopic{{
			Topic: *topic, TopicID: described.TopicID, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: encodeBatch()}},
		}}}
		return func(int) {
			check(kerr.ErrorForCode(must(request.RequestWith(ctx, leader)).Topics[0].Partitions[0].ErrorCode))
		}
	}
}

func kafkaSyncSender() sender {
	client := kafkaClient(kgo.ProducerLinger(0))
	return func() func(int) {
		return func(number int) { check(client.ProduceSync(ctx, kafkaRecord(number)).FirstErr()) }
	}
}

func produceWithKafka() result {
	client := kafkaClient()
	_, _, err := client.ProducerID(ctx)
	check(err)
	start := time.Now()
	for number := range *count {
		client.Produce(ctx, kafkaRecord(number), func(_ *kgo.Record, err error) { check(err) })
	}
	check(client.Flush(ctx))
	return result{Records: *count, Seconds: time.Since(start).Seconds()}
}

func kafkaReceiver() receiver {
	options := []kgo.Opt{kgo.ConsumeTopics(*topic), kgo.FetchIsolationLevel(kgo.ReadCommitted())}
	if *group != "" {
		options = append(options, kgo.ConsumerGroup(*group))
	}
	client := kafkaClient(options...)
	return func() int {
		for {
			fetches := client.PollFetches(ctx)
			check(fetches.Err())
			if records := fetches.NumRecords(); records > 0 {
				return records
			}
		}
	}
}
