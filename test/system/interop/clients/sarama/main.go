// Program sarama implements the commands of ../README.md with github.com/IBM/sarama. Usage: sarama BOOTSTRAP.
package main

import (
	"errors"
	"os"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"weir/contract"
)

var codecs = map[string]sarama.CompressionCodec{
	"none": sarama.CompressionNone, "gzip": sarama.CompressionGZIP, "snappy": sarama.CompressionSnappy,
	"lz4": sarama.CompressionLZ4, "zstd": sarama.CompressionZSTD,
}

func settings() *sarama.Config {
	config := sarama.NewConfig()
	config.Version = sarama.MaxVersion
	config.Consumer.Return.Errors = true
	config.Consumer.MaxWaitTime = 100 * time.Millisecond
	// The default of 3 seconds is too short when many clients start on a slow machine.
	config.Admin.Timeout = 30 * time.Second
	config.Net.TLS.Config = contract.TLS()
	config.Net.TLS.Enable = config.Net.TLS.Config != nil
	config.Net.SASL.Enable = contract.User != ""
	config.Net.SASL.User, config.Net.SASL.Password = contract.User, contract.Password
	return config
}

func main() {
	bootstrap := strings.Split(os.Args[1], ",")
	client, err := sarama.NewClient(bootstrap, settings())
	if err != nil {
		panic(err)
	}
	admin, err := sarama.NewClusterAdminFromClient(client)
	if err != nil {
		panic(err)
	}
	defer admin.Close()
	contract.Serve(func(c contract.Command) (any, error) { return run(bootstrap, client, admin, c) }, codeOf)
}

func codeOf(err error) int {
	if several, ok := errors.AsType[sarama.ProducerErrors](err); ok {
		err = several[0].Err
	}
	if known, ok := errors.AsType[sarama.KError](err); ok {
		return int(known)
	}
	return -1
}

func run(bootstrap []string, client sarama.Client, admin sarama.ClusterAdmin, c contract.Command) (any, error) {
	switch c.Op {
	case "metadata":
		brokers, _, err := admin.DescribeCluster()
		if err != nil {
			return nil, err
		}
		listed, err := admin.ListTopics()
		topics := map[string]int{}
		for name, topic := range listed {
			topics[name] = int(topic.NumPartitions)
		}
		return contract.Metadata{Brokers: len(brokers), Topics: topics}, err
	case "create":
		detail := &sarama.TopicDetail{NumPartitions: c.Partitions, ReplicationFactor: c.Replicas,
			ConfigEntries: map[string]*string{}}
		for name, value := range c.Configs {
			detail.ConfigEntries[name] = &value
		}
		return contract.Done{}, admin.CreateTopic(c.Topic, detail, false)
	case "delete":
		return contract.Done{}, admin.DeleteTopic(c.Topic)
	case "grow":
		return contract.Done{}, admin.CreatePartitions(c.Topic, c.Partitions, nil, false)
	case "alter":
		entries := map[string]sarama.IncrementalAlterConfigsEntry{}
		for name, value := range c.Configs {
			entries[name] = sarama.IncrementalAlterConfigsEntry{
				Operation: sarama.IncrementalAlterConfigsOperationSet, Value: &value}
		}
		return contract.Done{}, admin.IncrementalAlterConfig(sarama.TopicResource, c.Topic, entries, false)
	case "configs":
		entries, err := admin.DescribeConfig(sarama.ConfigResource{Type: sarama.TopicResource, Name: c.Topic})
		configs := map[string]string{}
		for _, entry := range entries {
			configs[entry.Name] = entry.Value
		}
		return contract.Configs{Configs: configs}, err
	case "produce":
		return produce(bootstrap, c)
	case "transact":
		return contract.Done{}, transact(bootstrap, c)
	case "copy":
		return nil, copyRecords(bootstrap, c)
	case "read":
		return read(client, c)
	case "offset":
		if err := client.RefreshMetadata(c.Topic); err != nil {
			return nil, err
		}
		offset, err := client.GetOffset(c.Topic, c.Partition, c.At)
		return contract.OffsetOf(offset), err
	case "join":
		var err error
		joined, err = join(bootstrap, c)
		return contract.Done{}, err
	case "poll":
		return joined.poll(c)
	case "commit":
		return contract.Done{}, joined.commit(c)
	case "committed":
		return committed(admin, c)
	case "leave":
		return contract.Done{}, joined.leave()
	}
	return nil, errors.New(c.Op)
}

func transact(bootstrap []string, c contract.Command) error {
	config := settings()
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.Return.Successes = true
	config.Producer.Idempotent = true
	config.Producer.Transaction.ID = c.TransactionalId
	config.Net.MaxOpenRequests = 1
	producer, err := sarama.NewSyncProducer(bootstrap, config)
	if err != nil {
		return err
	}
	defer producer.Close()
	if err := producer.BeginTxn(); err != nil {
		return err
	}
	for _, r := range c.Records {
		message := &sarama.ProducerMessage{Topic: c.Topic, Partition: c.Partition, Value: sarama.ByteEncoder(r.Value)}
		if _, _, err := producer.SendMessage(message); err != nil {
			return err
		}
	}
	offsets := []*sarama.PartitionOffsetMetadata{{Partition: c.Partition, Offset: c.Offset, LeaderEpoch: -1}}
	if err := producer.AddOffsetsToTxn(map[string][]*sarama.PartitionOffsetMetadata{c.Topic: offsets}, c.Group); err != nil {
		return err
	}
	if c.Committed {
		return producer.CommitTxn()
	}
	return producer.AbortTxn()
}

func produce(bootstrap []string, c contract.Command) (any, error) {
	config := settings()
	config.Producer.RequiredAcks = sarama.RequiredAcks(c.Acks)
	config.Producer.Compression = codecs[c.Codec]
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.MaxMessageBytes = 8 << 20
	config.Producer.Return.Successes = true
	if c.Idempotent {
		config.Producer.Idempotent = true
		config.Net.MaxOpenRequests = 1
	}
	producer, err := sarama.NewSyncProducer(bootstrap, config)
	if err != nil {
		return nil, err
	}
	defer producer.Close()
	var messages []*sarama.ProducerMessage
	for _, r := range c.Records {
		message := &sarama.ProducerMessage{Topic: c.Topic, Partition: c.Partition, Timestamp: time.UnixMilli(r.Time)}
		// Leave a null key or value unset, because an encoder that wraps nil is written as empty bytes.
		if r.Key != nil {
			message.Key = sarama.ByteEncoder(r.Key)
		}
		if r.Value != nil {
			message.Value = sarama.ByteEncoder(r.Value)
		}
		for _, h := range r.Headers {
			message.Headers = append(message.Headers, sarama.RecordHeader{Key: []byte(h.Key), Value: h.Value})
		}
		messages = append(messages, message)
	}
	if err := producer.SendMessages(messages); err != nil || c.Acks == 0 {
		return contract.Offset{}, err
	}
	return contract.OffsetOf(messages[0].Offset), nil
}

func record(m *sarama.ConsumerMessage) contract.Record {
	headers := []contract.Header{}
	for _, h := range m.Headers {
		headers = append(headers, contract.Header{Key: string(h.Key), Value: h.Value})
	}
	return contract.Record{Key: m.Key, Value: m.Value, Headers: headers, Time: m.Timestamp.UnixMilli(), Offset: m.Offset}
}

func read(client sarama.Client, c contract.Command) (any, error) {
	consumer, err := sarama.NewConsumerFromClient(client)
	if err != nil {
		return nil, err
	}
	defer consumer.Close()
	partition, err := consumer.ConsumePartition(c.Topic, c.Partition, c.From)
	if err != nil {
		return nil, err
	}
	defer partition.Close()
	deadline := time.After(c.Wait())
	records := []contract.Record{}
	for len(records) < c.Count {
		select {
		case m := <-partition.Messages():
			records = append(records, record(m))
		case err := <-partition.Errors():
			return nil, err
		case <-deadline:
			return contract.Records{Records: records}, nil
		}
	}
	return contract.Records{Records: records}, nil
}
