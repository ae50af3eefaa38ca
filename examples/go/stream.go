package main

// Heartbeats, reconnection and graceful shutdown for the subscriber and the worker.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"os/signal"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const silenceTimeout = 8 * time.Second

var (
	stopping atomic.Bool
	started  = time.Now()
	// Proxies and libraries report a broken connection with any of these codes.
	temporaryCodes = []codes.Code{codes.Unavailable, codes.Internal, codes.Unknown, codes.Canceled}
)

// clockMs reads the monotonic clock.
func clockMs() int64 { return time.Since(started).Milliseconds() }

func clientID() string {
	host, _ := os.Hostname()
	return fmt.Sprintf("%s-%d", host, os.Getpid())
}

// broken returns an error after which a new stream may succeed.
func broken(reason any) error { return status.Error(codes.Unavailable, fmt.Sprint(reason)) }

// stream is a call that sends a heartbeat every second, and fails if the broker is silent.
type stream[Request, Response any] struct {
	call       grpc.BidiStreamingClient[Request, Response]
	ctx        context.Context
	cancel     context.CancelFunc
	watchdog   *time.Timer
	deadlineMs atomic.Int64
	isClosed   atomic.Bool
	sending    sync.Mutex
}

func openStream[Request, Response any](
	address string,
	start func(context.Context, *grpc.ClientConn) (grpc.BidiStreamingClient[Request, Response], error),
	first *Request,
	heartbeat func() *Request,
) (*stream[Request, Response], error) {
	// A new connection lets a load balancer choose another broker.
	conn, err := connect(address)
	if err != nil {
		return nil, err
	}
	s := &stream[Request, Response]{}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	context.AfterFunc(s.ctx, func() { conn.Close() })
	s.watchdog = time.AfterFunc(silenceTimeout, s.cancel)
	s.deadlineMs.Store(clockMs() + silenceTimeout.Milliseconds())
	if s.call, err = start(s.ctx, conn); err != nil {
		s.cancel()
		return nil, err
	}
	s.send(first)
	go func() {
		for ; s.isAlive(); time.Sleep(time.Second) {
			s.send(heartbeat())
		}
	}()
	return s, nil
}

// read passes each response to receive. It returns nil if the broker has confirmed close.
func (s *stream[Request, Response]) read(receive func(*Response) error) error {
	defer s.cancel()
	for {
		response, err := s.call.Recv()
		nowMs := clockMs()
		switch {
		case !s.isAlive(): // After this process was suspended, the buffered responses are out of date.
			return broken(fmt.Sprint("no response for ", silenceTimeout))
		case err == io.EOF && s.isClosed.Load():
			return nil
		case err == io.EOF:
			return broken("the broker ended the stream")
		case err != nil:
			return err
		case !s.isClosed.Load():
			s.deadlineMs.Store(nowMs + silenceTimeout.Milliseconds())
			s.watchdog.Reset(silenceTimeout)
		}
		if err := receive(response); err != nil {
			return err
		}
	}
}

// isAlive checks the clock itself, because the watchdog may be late. Once it is false, it stays false.
func (s *stream[Request, Response]) isAlive() bool {
	if clockMs() >= s.deadlineMs.Load() {
		s.cancel()
	}
	return s.ctx.Err() == nil
}

func (s *stream[Request, Response]) send(request *Request) {
	s.sending.Lock()
	defer s.sending.Unlock()
	if !s.isClosed.Load() {
		_ = s.call.Send(request) // If this fails, read returns the cause.
	}
}

// close sends the last request. The broker then has silenceTimeout to end the stream.
func (s *stream[Request, Response]) close(last *Request) {
	s.send(last)
	s.sending.Lock()
	defer s.sending.Unlock()
	s.isClosed.Store(true)
	_ = s.call.CloseSend()
}

// keepOpen repeats runStream until it succeeds. SIGTERM or Ctrl-C sets stopping, and a second one exits at once.
func keepOpen(runStream func() error, isBusy func() bool) error {
	signaled, restore := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	context.AfterFunc(signaled, func() {
		stopping.Store(true)
		restore()
	})
	for attemptsToStop := 3; attemptsToStop > 0; {
		// The first attempt is immediate, because a worker has little time to claim its jobs.
		pause := time.After(time.Second)
		err := runStream()
		if cause, isStatus := status.FromError(err); !isStatus || !slices.Contains(temporaryCodes, cause.Code()) {
			return err
		}
		log.Println("reconnecting:", err)
		if stopping.Load() && !isBusy() {
			attemptsToStop--
		}
		<-pause
	}
	return errors.New("stopped without reaching a broker, so the latest work may be repeated")
}
