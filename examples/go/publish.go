package main

import (
	"context"
	"fmt"
	"log"

	weirv1 "example/weir/v1"
)

// publish stores each value once, in order.
func publish(address, topic, key string, values []string) error {
	conn, err := connect(address)
	if err != nil {
		return err
	}
	defer conn.Close()
	// The service config sets the deadline, and repeats the request after a temporary failure.
	call := func(token []byte, records ...*weirv1.Record) (*weirv1.PublishResponse, error) {
		request := &weirv1.PublishRequest{Topic: topic, Records: records, ProducerToken: token}
		return weirv1.NewRecordsClient(conn).Publish(context.Background(), request)
	}
	// A call without records returns the first token, and each later call returns the next one.
	response, err := call(nil)
	if err != nil {
		return err
	}
	abandoned := 0
	for _, value := range values {
		token := response.ProducerToken
		if response, err = call(token, &weirv1.Record{Key: []byte(key), Value: []byte(value)}); err == nil {
			fmt.Println(response.Positions[0].Partition, response.Positions[0].Offset, value)
			continue
		}
		log.Printf("abandoning %s, which may be stored: %v", value, err)
		abandoned++
		// Renewing the call's token keeps its record from being stored after a later one. A new token would not.
		if response, err = call(token); err != nil {
			return err
		}
	}
	if abandoned > 0 {
		return fmt.Errorf("abandoned %d of %d values", abandoned, len(values))
	}
	return nil
}
