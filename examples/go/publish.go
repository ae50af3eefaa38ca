package main

import (
	"context"
	"fmt"

	"google.golang.org/grpc"

	weirv1 "example/weir/v1"
)

// publish stores each value once, in order. The service config sets the deadline and the retry policy.
func publish(conn *grpc.ClientConn, topic, key string, values []string) error {
	ctx, client := context.Background(), weirv1.NewRecordsClient(conn)
	// A call without records returns the first token, and each later call returns the next one.
	response, err := client.Publish(ctx, &weirv1.PublishRequest{Topic: topic})
	if err != nil {
		return err
	}
	for _, value := range values {
		response, err = client.Publish(ctx, &weirv1.PublishRequest{
			Topic:         topic,
			Records:       []*weirv1.Record{{Key: []byte(key), Value: []byte(value)}},
			ProducerToken: response.ProducerToken,
		})
		if err != nil {
			return err
		}
		fmt.Println(response.Positions[0].Partition, response.Positions[0].Offset, value)
	}
	return nil
}
