package main

import (
	"context"
	"fmt"
	"time"

	weirv1 "example/weir/v1"
)

// createTopic creates a topic unless it exists.
func createTopic(address, topic string) error {
	conn, err := connect(address)
	if err != nil {
		return err
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	request := &weirv1.CreateTopicsRequest{Topics: []*weirv1.NewTopic{{Name: topic, Partitions: 6}}}
	response, err := weirv1.NewAdminClient(conn).CreateTopics(ctx, request)
	if err != nil {
		return err
	}
	if status := response.Topics[0].Status; status.GetCode() != 0 && status.Name != "TOPIC_ALREADY_EXISTS" {
		return fmt.Errorf("%s: %s", status.Name, status.Message)
	}
	fmt.Println("topic", topic, "exists")
	return nil
}
