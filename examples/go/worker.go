package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"log"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"google.golang.org/grpc"

	weirv1 "example/weir/v1"
)

const concurrency = 1

// handleJob is your code. An error retries the job. A long job should return early once isHeld returns false.
func handleJob(job *weirv1.Job, isHeld func() bool) error {
	_, err := fmt.Println(job.Partition, job.Offset, job.Attempt, string(job.Value))
	return err
}

// work processes the jobs of a queue, and keeps them when it reconnects.
func work(address, group, topic string) error {
	w := &worker{tasks: map[int64]*task{}, open: &weirv1.WorkOpen{
		Group: group, Topics: []string{topic}, ClientId: clientID(), MemberId: rand.Text(), Heartbeats: true,
	}}
	return keepOpen(func() error { return w.runStream(address) }, w.isBusy)
}

func workRequest() *weirv1.WorkRequest {
	return &weirv1.WorkRequest{ClockMs: new(clockMs()), Closing: new(stopping.Load())}
}

func settleRequest(settlements ...*weirv1.Settlement) *weirv1.WorkRequest {
	request := workRequest()
	request.Settle, request.Concurrency = settlements, new(int32(concurrency))
	if stopping.Load() {
		*request.Concurrency = 0
	}
	return request
}

// task is a job, from its delivery until its settlement has a result.
type task struct {
	job           *weirv1.Job
	settlement    *weirv1.Settlement
	lockedUntilMs atomic.Int64
	isLost        atomic.Bool
}

func (t *task) isHeld() bool {
	if clockMs() >= t.lockedUntilMs.Load() {
		t.isLost.Store(true)
	}
	return !t.isLost.Load()
}

// worker reads responses on one goroutine, and runs each job on a goroutine of its own.
type worker struct {
	open   *weirv1.WorkOpen
	mutex  sync.Mutex // Guards tasks, their settlements and stream.
	tasks  map[int64]*task
	stream *stream[weirv1.WorkRequest, weirv1.WorkResponse]
}

func (w *worker) runStream(address string) (err error) {
	start := func(ctx context.Context, conn *grpc.ClientConn) (weirv1.Queues_WorkClient, error) {
		return weirv1.NewQueuesClient(conn).Work(ctx)
	}
	w.mutex.Lock()
	w.stream, err = openStream(address, start, w.claimTasks(), workRequest)
	w.mutex.Unlock()
	if err != nil {
		return err
	}
	return w.stream.read(w.receive)
}

// claimTasks returns the first request of a stream, which takes over the jobs and settlements of the previous one.
func (w *worker) claimTasks() *weirv1.WorkRequest {
	request := settleRequest()
	request.Open = w.open
	w.open.StreamNumber, w.open.Claims = new(w.open.GetStreamNumber()+1), nil
	for id, t := range w.tasks {
		if t.job.GetLockId() == 0 { // Below feature level 3, a lock ends with its stream.
			t.isLost.Store(true)
			delete(w.tasks, id)
			continue
		}
		w.open.Claims = append(w.open.Claims, &weirv1.JobClaim{
			Id: id, Topic: t.job.Topic, Partition: t.job.Partition, Offset: t.job.Offset, LockId: t.job.GetLockId(),
		})
		if t.settlement != nil {
			request.Settle = append(request.Settle, t.settlement)
		}
	}
	return request
}

func (w *worker) receive(response *weirv1.WorkResponse) error {
	if status := response.Status; status.GetRetriable() {
		return broken(status.Message)
	} else if status.GetCode() != 0 {
		return fmt.Errorf("%s: %s", status.Name, status.Message)
	}
	for _, warning := range response.Warnings {
		log.Println("warning:", warning.Message)
	}
	w.mutex.Lock()
	defer w.mutex.Unlock()
	for _, job := range response.Jobs {
		w.tasks[job.Id] = &task{job: job}
		w.tasks[job.Id].lockedUntilMs.Store(cmp.Or(job.GetLockedUntilMs(), math.MaxInt64))
	}
	for _, lock := range response.Renewed {
		if t := w.tasks[lock.Id]; t != nil {
			t.lockedUntilMs.Store(lock.LockedUntilMs)
		}
	}
	for _, id := range slices.Concat(response.Lost, response.Canceled) {
		if t := w.tasks[id]; t != nil {
			t.isLost.Store(true)
		}
	}
	for _, failure := range response.Failed {
		log.Println("a job may run again:", failure.Status.GetMessage())
		delete(w.tasks, failure.Id)
	}
	for _, id := range response.Confirmed {
		delete(w.tasks, id)
	}
	for _, job := range response.Jobs {
		go w.process(w.tasks[job.Id])
	}
	if stopping.Load() && len(w.tasks) == 0 {
		w.stream.close(settleRequest())
	}
	return nil
}

func (w *worker) process(t *task) {
	settlement := &weirv1.Settlement{Id: t.job.Id, Outcome: weirv1.JobOutcome_RETURN}
	if t.isHeld() && !stopping.Load() {
		if err := handleJob(t.job, t.isHeld); err != nil {
			settlement.Outcome, settlement.Reason = weirv1.JobOutcome_RETRY, strings.ToValidUTF8(err.Error(), "?")
		} else if t.isHeld() {
			settlement.Outcome = weirv1.JobOutcome_ACCEPT
		} else {
			settlement.Outcome, settlement.Reason = weirv1.JobOutcome_RETRY, "the lock was lost"
		}
	}
	w.mutex.Lock()
	defer w.mutex.Unlock()
	t.settlement = settlement
	if w.stream != nil && w.tasks[t.job.Id] == t {
		w.stream.send(settleRequest(settlement))
	}
}

func (w *worker) isBusy() bool {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	for _, t := range w.tasks {
		if t.settlement == nil {
			return true
		}
	}
	return false
}
