package main

import (
	"context"
	"fmt"
	"log"

	"google.golang.org/grpc"

	weirv1 "example/weir/v1"
)

func handle(job *weirv1.Job) error {
	_, err := fmt.Println(job.Partition, job.Offset, job.Attempt, string(job.Value))
	return err
}

// work processes the jobs of a queue until the stream breaks.
func work(conn *grpc.ClientConn, group, topic string) error {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	stream, err := weirv1.NewQueuesClient(conn).Work(ctx)
	if err != nil {
		return err
	}
	// If Send fails, Recv returns the cause.
	_ = stream.Send(&weirv1.WorkRequest{Open: &weirv1.WorkOpen{Group: group, Topics: []string{topic}}})
	for {
		response, err := stream.Recv()
		if err != nil {
			return err
		}
		if status := response.Status; status.GetCode() != 0 && !status.Retriable {
			return fmt.Errorf("%s: %s", status.Name, status.Message)
		}
		for _, warning := range response.Warnings {
			log.Println("warning:", warning.Message)
		}
		for _, job := range response.Jobs {
			settlement := &weirv1.Settlement{Id: job.Id, Outcome: weirv1.JobOutcome_ACCEPT}
			if err := handle(job); err != nil {
				settlement.Outcome, settlement.Reason = weirv1.JobOutcome_RETRY, err.Error()
			}
			_ = stream.Send(&weirv1.WorkRequest{Settle: []*weirv1.Settlement{settlement}})
		}
	}
}
