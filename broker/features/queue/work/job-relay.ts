// Connects a worker's broker to the `JobSource` of a partition leader: directly if it is the same broker, and otherwise
// through a `Replica.RelayJobs` stream, whose end closes the source.

import { streamBoundary, type BoundaryDependencies, type ErrorBoundary } from '../../../../src/lib/error-boundary.ts'
import { checkTopicLengths } from '../../../../src/lib/metadata/topic-name.ts'
import type { MessageStream, Random } from '../../../../src/lib/ports.ts'
import type { RelayedWorker, RelayRequest, RelayResponse } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { CLAIMS_MAX, CONCURRENCY_MAX } from '../../../../src/lib/rpc/work-protocol.ts'
import type { BrokerCalls } from '../../../cluster/broker-calls.ts'
import type { ConsumerEnd } from '../share-types.ts'
import type { JobDependencies } from './job-acquirer.ts'
import { JobSource } from './job-source.ts'

/** A leader closes a stream after one or two periods of this length without a request. An idle link pings more often. */
const SILENCE_MS = 10_000
/** A worker has at most half as many unsettled jobs. */
const SETTLEMENTS_MAX = 2 * CONCURRENCY_MAX
const PARTITIONS_MAX = 100_000

export const EMPTY_REQUEST: RelayRequest = {
  open: null,
  assignment: null,
  settle: [],
  slots: 0,
  maxBytes: 0,
  ping: false,
  isAlive: false,
  clockMs: 0
}

export interface RelayDependencies extends JobDependencies, BoundaryDependencies {
  readonly brokerId: number
  readonly random: Random
  readonly brokerCalls: BrokerCalls
}

export interface RelayConnection {
  send(request: RelayRequest): void
  /** No event follows this call. Without `end`, the worker counts as detached. */
  close(end?: ConsumerEnd): void
}

/** The events of a connection. They are never called from within one of its methods. */
export interface RelayEvents {
  response(response: RelayResponse): void
  failure(reason: string): void
}

export function connectToLeader(
  deps: RelayDependencies,
  boundary: ErrorBoundary,
  leader: number,
  open: RelayedWorker,
  events: RelayEvents
): RelayConnection {
  if (leader === deps.brokerId) {
    const source = new JobSource(deps, boundary, open, (response) => events.response(response))
    return { send: (request) => source.receive(request), close: (end) => source.close(end) }
  }
  const stream = deps.brokerCalls.open(leader, methods.replica.relayJobs)
  let isFirst = true
  let isClosed = false
  let hasEnded = false
  stream.handle({
    message: boundary.guard((response) => {
      if (!isClosed) events.response(response)
    }),
    end: () => {
      if (!isClosed) stream.end()
      hasEnded = true
    },
    close: boundary.guard((error) => {
      if (!isClosed) events.failure(error?.message ?? 'the stream was closed')
    })
  })
  return {
    send: (request) => {
      stream.send(isFirst ? { ...request, open } : request)
      isFirst = false
    },
    close: (end) => {
      isClosed = true
      if (end === undefined || hasEnded) return stream.destroy('the worker no longer reads from this broker')
      stream.send({ ...EMPTY_REQUEST, end: end.kind, isBlameless: end.isBlameless === true })
      stream.end()
    }
  }
}

export function serveRelay(deps: RelayDependencies, incoming: MessageStream<RelayResponse, RelayRequest>): void {
  const boundary = streamBoundary(deps, methods.replica.relayJobs.path, incoming)
  let source: JobSource | undefined
  let hasHeard = false
  const checkSilence = () => {
    if (!hasHeard) return incoming.destroy(`no request for ${SILENCE_MS} ms`)
    hasHeard = false
    timer = boundary.after(SILENCE_MS, checkSilence)
  }
  let timer = boundary.after(SILENCE_MS, checkSilence)
  incoming.handle({
    message: (request) => {
      hasHeard = true
      if ((source === undefined) === (request.open === null)) {
        return incoming.destroy('expected `open` in the first message, and in no other')
      }
      const excess = findExcess(request)
      if (excess !== undefined) return incoming.destroy(excess)
      source ??= new JobSource(deps, boundary, request.open!, (response) => {
        if (!incoming.send(response)) incoming.pause()
      })
      source.receive(request)
      const { end: kind, isBlameless = false } = request
      if (kind === 'left' || kind === 'dropped' || kind === 'detached') source.close({ kind, isBlameless })
    },
    drain: () => incoming.resume(),
    end: () => {
      source?.close()
      incoming.end()
    },
    close: () => {
      boundary.cancel(timer)
      source?.close()
    }
  })
}

function findExcess({ assignment, settle }: RelayRequest): string | undefined {
  const partitions = assignment?.partitions.length ?? 0
  if (partitions > PARTITIONS_MAX) return `too many partitions for one worker: ${partitions} (limit ${PARTITIONS_MAX})`
  const claims = assignment?.claims.length ?? 0
  if (claims > CLAIMS_MAX) return `too many claims: ${claims} (limit ${CLAIMS_MAX})`
  return settle.length > SETTLEMENTS_MAX
    ? `too many settlements: ${settle.length} (limit ${SETTLEMENTS_MAX})`
    : checkTopicLengths(assignment?.partitions ?? [])?.message
}
