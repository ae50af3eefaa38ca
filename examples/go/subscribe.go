package main

import (
	"context"
	"fmt"
	"log"

	"google.golang.org/grpc"

	weirv1 "example/weir/v1"
)

// subscribe consumes in a group until the stream breaks.
func subscribe(conn *grpc.ClientConn, group, topic string) error {
	stream, err := weirv1.NewRecordsClient(conn).Subscribe(context.Background())
	if err != nil {
		return err
	}
	// If Send fails, Recv returns the cause.
	_ = stream.Send(&weirv1.SubscribeRequest{Open: &weirv1.SubscribeOpen{Group: group, Topics: []string{topic}}})
	for {
		response, err := stream.Recv()
		if err != nil {
			return err
		}
		if response.Notice != nil {
			log.Println("notice:", response.Notice.Message)
		}
		for _, record := range response.Records {
			fmt.Println(response.Partition, record.Offset, string(record.Value))
		}
		_ = stream.Send(&weirv1.SubscribeRequest{Ack: response.Number})
	}
}
