// The workloads that use the generated gRPC client, with default options and one address.
package main

import (
	"fmt"
	"io"
	"log"
	"os"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	weirv1 "weir/v1"
)

func dial() *grpc.ClientConn {
	return must(grpc.NewClient(*grpcAddress, grpc.WithTransportCredentials(insecure.NewCredentials())))
}

func createRecords(first int) []*weirv1.Record {
	records := make([]*weirv1.Record, *perCall)
	for index := range records {
		key, value := sample(first + index)
		records[index] = &weirv1.Record{Key: key, Value: value}
	}
	return records
}

func checkStatus(status *weirv1.Status) {
	if status.GetCode() != 0 {
		log.Fatal(status)
	}
}

// dataSender repeats one request to partition 0.
func dataSender(asBatch bool) sender {
	client := weirv1.NewDataClient(dial())
	return func() func(int) {
		partition := &weirv1.ProducePartition{Topic: *topic}
		if asBatch {
			partition.Form = &weirv1.ProducePartition_Batch{Batch: encodeBatch()}
		} else {
			partition.Form = &weirv1.ProducePartition_Records{Records: &weirv1.RecordList{Records: createRecords(0)}}
		}
		request := &weirv1.ProduceRequest{Acks: -1, Partitions: []*weirv1.ProducePartition{partition}}
		return func(int) { checkStatus(must(client.Produce(ctx, request)).Partitions[0].Status) }
	}
}

func dataReceiver(asBatches bool) receiver {
	client := weirv1.NewDataClient(dial())
	partition := &weirv1.FetchPartition{Topic: *topic}
	request := &weirv1.FetchRequest{Partitions: []*weirv1.FetchPartition{partition}}
	if asBatches {
		request.Form = weirv1.FetchForm_BATCHES
	}
	return func() int {
		fetched := must(client.Fetch(ctx, request)).Partitions[0]
		checkStatus(fetched.Status)
		records := fetched.NextOffset - partition.Offset
		partition.Offset = fetched.NextOffset
		return int(records)
	}
}

// publisher gives each caller its own producer token.
func publisher() sender {
	client := weirv1.NewRecordsClient(dial())
	return func() func(int) {
		token := must(client.Publish(ctx, &weirv1.PublishRequest{Topic: *topic})).ProducerToken
		return func(first int) {
			request := &weirv1.PublishRequest{Topic: *topic, Records: createRecords(first), ProducerToken: token}
			token = must(client.Publish(ctx, request)).ProducerToken
		}
	}
}

func subscribe(groupID string) weirv1.Records_SubscribeClient {
	stream := must(weirv1.NewRecordsClient(dial()).Subscribe(ctx))
	open := &weirv1.SubscribeOpen{Topics: []string{*topic}, Group: groupID}
	if *paced {
		open.Paced, open.Heartbeats, open.Assignments = paced, paced, paced
	}
	check(stream.Send(&weirv1.SubscribeRequest{Open: open}))
	return stream
}

// subscriber acknowledges every response if it is in a group. It thereby also responds to each heartbeat.
func subscriber() receiver {
	stream := subscribe(*group)
	return func() int {
		for {
			response := must(stream.Recv())
			if *group != "" {
				check(stream.Send(&weirv1.SubscribeRequest{Ack: response.Number}))
			}
			if len(response.Records) > 0 {
				return len(response.Records)
			}
		}
	}
}

// holdSubscriptions opens each subscription on its own connection. It prints a line when each has received the topic's
// one record, and keeps them open until standard input ends.
func holdSubscriptions() result {
	var opening sync.WaitGroup
	slots := make(chan struct{}, *callers)
	for index := range *count {
		slots <- struct{}{}
		opening.Add(1)
		go func() {
			groupID := *group
			if groupID != "" {
				groupID += fmt.Sprint(index)
			}
			stream := subscribe(groupID)
			for {
				if response := must(stream.Recv()); len(response.Records) > 0 {
					check(stream.Send(&weirv1.SubscribeRequest{Ack: response.Number}))
					<-slots
					opening.Done()
				}
			}
		}()
	}
	opening.Wait()
	fmt.Println("open")
	must(io.ReadAll(os.Stdin))
	return result{}
}
