package main

import (
	"cmp"
	"context"
	"fmt"
	"log"
	"math"
	"sync/atomic"

	"google.golang.org/grpc"

	weirv1 "example/weir/v1"
)

// handleRecord is your code. It may take up to five minutes. An error stops the program, and the record is redelivered.
func handleRecord(partition int32, record *weirv1.Record) error {
	_, err := fmt.Println(partition, record.Offset, string(record.Value))
	return err
}

// subscribe consumes in a group, in key order and at least once.
func subscribe(address, group, topic string) error {
	open := &weirv1.SubscribeOpen{
		Group: group, Topics: []string{topic}, ClientId: new(clientID()),
		Paced: new(true), Assignments: new(true), Heartbeats: new(true),
	}
	var failure error
	err := keepOpen(func() error {
		m := &member{open: open}
		err := m.runStream(address)
		failure = cmp.Or(failure, m.failure)
		return err
	}, func() bool { return false })
	return cmp.Or(failure, err)
}

// member reads responses on one goroutine, so that it notices a revocation while handleRecord runs on another.
type member struct {
	open       *weirv1.SubscribeOpen
	stream     *stream[weirv1.SubscribeRequest, weirv1.SubscribeResponse]
	position   atomic.Pointer[weirv1.SubscribeRequest] // What has been processed. It is also the heartbeat.
	skipBefore atomic.Int64                            // The responses with lower numbers must not be processed.
	failure    error                                   // The error of handleRecord.
}

func (m *member) runStream(address string) (err error) {
	start := func(ctx context.Context, conn *grpc.ClientConn) (weirv1.Records_SubscribeClient, error) {
		return weirv1.NewRecordsClient(conn).Subscribe(ctx)
	}
	m.position.Store(&weirv1.SubscribeRequest{})
	if m.stream, err = openStream(address, start, &weirv1.SubscribeRequest{Open: m.open}, m.position.Load); err != nil {
		return err
	}
	inbox, processed := make(chan *weirv1.SubscribeResponse, 100_000), make(chan struct{})
	go func() {
		defer close(processed)
		if m.failure = m.process(inbox); m.failure != nil {
			// Stop as after SIGTERM, which releases any partitions that the group holds for this member.
			stopping.Store(true)
		}
		m.stream.close(m.position.Load())
	}()
	err = m.stream.read(func(response *weirv1.SubscribeResponse) error {
		if response.Notice != nil {
			log.Println("notice:", response.Notice.Message)
		}
		if response.Assignment != nil {
			m.reassign(response.Number, response.Assignment)
		}
		select {
		case inbox <- response:
			return nil
		default: // `paced` keeps the backlog far smaller.
			return broken("too many responses are waiting")
		}
	})
	if err != nil && m.skipBefore.Load() == math.MaxInt64 {
		err = broken(err)
	}
	close(inbox)
	// The next stream releases this one's partitions, so the running record must finish first.
	<-processed
	return err
}

func (m *member) reassign(number int64, assignment *weirv1.SubscribeAssignment) {
	m.open.PreviousMemberId = &assignment.MemberId
	change, partitions := "assigned:", assignment.Assigned
	if len(assignment.Lost) > 0 {
		change, partitions = "lost:", assignment.Lost
		m.skipBefore.Store(math.MaxInt64)
	} else if len(assignment.Revoked) > 0 {
		change, partitions = "revoked:", assignment.Revoked
		m.skipBefore.Store(number)
		m.stream.send(m.position.Load())
	}
	for _, each := range partitions {
		change += fmt.Sprintf(" %s-%d", each.Topic, each.Partition)
	}
	log.Println(change)
}

func (m *member) process(inbox <-chan *weirv1.SubscribeResponse) error {
	for response := range inbox {
		canProcess := func() bool {
			return m.stream.isAlive() && !stopping.Load() && response.Number >= m.skipBefore.Load()
		}
		for _, record := range response.Records {
			if !canProcess() {
				break
			}
			if err := handleRecord(response.Partition, record); err != nil {
				return fmt.Errorf("partition %d, offset %d: %w", response.Partition, record.Offset, err)
			}
			m.position.Store(&weirv1.SubscribeRequest{Ack: m.position.Load().Ack, AckOffset: new(record.Offset + 1)})
		}
		if stopping.Load() {
			break
		}
		if !canProcess() {
			continue
		}
		if at := m.position.Load(); len(response.Assignment.GetRevoked()) > 0 {
			// The skipped records are delivered again, to whichever member then owns them.
			m.stream.send(&weirv1.SubscribeRequest{Ack: at.Ack, AckOffset: at.AckOffset, Discard: &response.Number})
		}
		m.position.Store(&weirv1.SubscribeRequest{Ack: response.Number})
		m.stream.send(m.position.Load())
	}
	return nil
}
