"""A queue worker that keeps its jobs when it reconnects. Usage: python worker.py ADDRESS GROUP TOPIC"""
import math, sys, threading, time, uuid
from weir.v1 import queues_pb2 as pb, queues_pb2_grpc
from stream import CLIENT_ID, Broken, Stream, keep_open, log, stopping

CONCURRENCY = 1

def handle(job, is_held):
    """Your code. An exception retries the job. A long job should return early once `is_held()` is false."""
    print(job.partition, job.offset, job.attempt, job.value.decode(), flush=True)

def clock_ms():
    return int(time.monotonic() * 1000)

def request(**fields):
    return pb.WorkRequest(clock_ms=clock_ms(), closing=stopping.is_set(), **fields)

def settle_request(settlements, **fields):
    return request(settle=settlements, concurrency=0 if stopping.is_set() else CONCURRENCY, **fields)

class Task:
    """A job, from its delivery until its settlement has a result."""

    def __init__(self, job):
        self.job, self.settlement, self.is_lost = job, None, False
        self.locked_until_ms = job.locked_until_ms or math.inf

    def is_held(self):
        if clock_ms() >= self.locked_until_ms:
            self.is_lost = True
        return not self.is_lost

class Worker:
    """Reads responses on the main thread, and runs each job on a thread of its own."""

    def __init__(self, address, group, topic):
        self.address = address
        self.open = pb.WorkOpen(group=group, topics=[topic], client_id=CLIENT_ID, member_id=str(uuid.uuid4()),
                                heartbeats=True)
        self.lock = threading.Lock()  # Guards `tasks`, their settlements and `stream`.
        self.tasks = {}

    def run_stream(self):
        with self.lock:
            self.stream = Stream(self.address, lambda channel: queues_pb2_grpc.QueuesStub(channel).Work,
                                 self.claim_tasks(), request)
        try:
            for response in self.stream:
                with self.lock:
                    self.receive(response)
        finally:
            self.stream.cancel()

    def claim_tasks(self):
        """Returns the first request of a stream, which takes over the jobs and settlements of the previous one."""
        self.open.stream_number += 1
        del self.open.claims[:]
        for job in [task.job for task in self.tasks.values()]:
            if job.lock_id:
                self.open.claims.add(id=job.id, topic=job.topic, partition=job.partition, offset=job.offset,
                                     lock_id=job.lock_id)
            else:  # Below feature level 3, a lock ends with its stream.
                self.tasks.pop(job.id).is_lost = True
        return settle_request([task.settlement for task in self.tasks.values() if task.settlement], open=self.open)

    def receive(self, response):
        if response.status.retriable:
            raise Broken(response.status.message)
        if response.status.code:
            sys.exit(f"{response.status.name}: {response.status.message}")
        for warning in response.warnings:
            log("warning:", warning.message)
        self.tasks.update((job.id, Task(job)) for job in response.jobs)
        for lock in response.renewed:
            if lock.id in self.tasks:
                self.tasks[lock.id].locked_until_ms = lock.locked_until_ms
        for job_id in self.tasks.keys() & {*response.lost, *response.canceled}:
            self.tasks[job_id].is_lost = True
        for failure in response.failed:
            log("a job may run again:", failure.status.message)
        for job_id in [*response.confirmed, *(failure.id for failure in response.failed)]:
            self.tasks.pop(job_id, None)
        for job in response.jobs:
            threading.Thread(target=self.process, args=[self.tasks[job.id]], daemon=True).start()
        if stopping.is_set() and not self.tasks:
            self.stream.close(settle_request([]))

    def process(self, task):
        settlement = pb.Settlement(id=task.job.id, outcome=pb.RETURN)
        if task.is_held() and not stopping.is_set():
            try:
                handle(task.job, task.is_held)
                if task.is_held():
                    settlement.outcome = pb.ACCEPT
                else:
                    settlement.outcome, settlement.reason = pb.RETRY, "the lock was lost"
            except Exception as error:
                settlement.outcome, settlement.reason = pb.RETRY, repr(error)
        with self.lock:
            task.settlement = settlement
            if self.tasks.get(task.job.id) is task:
                self.stream.send(settle_request([settlement]))

    def is_busy(self):
        return any(not task.settlement for task in self.tasks.values())

worker = Worker(*sys.argv[1:])
keep_open(worker.run_stream, worker.is_busy)
