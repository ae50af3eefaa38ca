// Serves the `Queues.Work` stream, and the two methods that a worker's broker calls on leaders and coordinators.

import { fault, type Fault } from '../../../../src/lib/base/error-code.ts'
import { TaskQueue } from '../../../../src/lib/base/task-queue.ts'
import { streamBoundary } from '../../../../src/lib/error-boundary.ts'
import { OFFSETS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import { stream, unary, type Caller, type Handler, type MessageStream } from '../../../../src/lib/ports.ts'
import type { WorkRequest, WorkResponse } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { statusOf } from '../../../../src/lib/rpc/status-codec.ts'
import { checkShareGroupsEnabled } from '../../../group/share/share-checks.ts'
import { CoordinatorRouting, type CoordinatorRoutingDependencies } from '../../../cluster/coordinator-routing.ts'
import { serveRelay } from './job-relay.ts'
import { checkOpen, checkRequest } from './work-requests.ts'
import { emptyResponse } from './work-responses.ts'
import { WorkSession, type WorkSessionDependencies } from './work-session.ts'
import { serveWorkerHeartbeat } from './worker-membership.ts'
import { checkWorkerSettings, WorkerSettings, type WorkerSettingsDependencies } from './worker-settings.ts'
import { WorkerTurns } from './worker-turns.ts'

/** Each worker needs a connection to every other leader, and those count toward grpc.max.connections.per.ip. */
const WORKERS_MAX = 5_000

export type WorkServiceDependencies = Omit<
  WorkSessionDependencies,
  'routing' | 'decodings' | 'nextStreamId' | 'turns' | 'workerSettings'
> &
  Pick<WorkerSettingsDependencies, 'calls'> &
  CoordinatorRoutingDependencies

export interface WorkService {
  readonly forClients: Handler
  readonly forBrokers: readonly Handler[]
  metadataChanged(): void
}

export function workService(given: WorkServiceDependencies): WorkService {
  let streams = 0
  const deps: WorkSessionDependencies = {
    ...given,
    nextStreamId: () => `${given.brokerId}-${++streams}`,
    routing: new CoordinatorRouting(given, OFFSETS_TOPIC),
    turns: new WorkerTurns(),
    workerSettings: new WorkerSettings(given),
    decodings: new TaskQueue(given.timers)
  }
  const sessions = new Set<WorkSession>()
  deps.access.watch(() => {
    for (const session of sessions) session.boundary.run(() => session.checkAccess())
  })
  return {
    forClients: stream(methods.queues.work, (incoming, caller) => serveWork(deps, sessions, incoming, caller)),
    forBrokers: [
      stream(methods.replica.relayJobs, (incoming) => serveRelay(deps, incoming)),
      unary(methods.replica.workerHeartbeat, (request) => serveWorkerHeartbeat(deps, request))
    ],
    metadataChanged: () => {
      for (const session of sessions) session.boundary.run(() => session.metadataChanged())
    }
  }
}

function serveWork(
  deps: WorkSessionDependencies,
  sessions: Set<WorkSession>,
  incoming: MessageStream<WorkResponse, WorkRequest>,
  caller: Caller
): void {
  const boundary = streamBoundary(deps, methods.queues.work.path, incoming)
  let session: WorkSession | undefined
  let isRefused = false
  const open = (request: WorkRequest) => {
    const malformed = checkRequest(request, true)
    const error =
      malformed ??
      checkOpen(request.open!) ??
      checkAdmission(deps, sessions.size) ??
      checkWorkerSettings(deps.image(), request.open!.settings)
    if (error !== undefined) {
      isRefused = true
      incoming.send({ ...emptyResponse(), status: statusOf(error) })
      return malformed === undefined ? incoming.end() : incoming.destroy(malformed)
    }
    session = new WorkSession(deps, boundary, incoming, caller, request.open!)
    sessions.add(session)
    session.start()
    session.receive(request)
  }
  incoming.handle({
    message: (request) => {
      if (isRefused) return
      if (session === undefined) return open(request)
      const error = checkRequest(request, false)
      if (error === undefined) session.receive(request)
      else session.fail(error, { isMalformed: true })
    },
    drain: () => session?.drained(),
    end: () => {
      if (session !== undefined) session.end()
      else if (!isRefused) incoming.end()
    },
    close: () => {
      if (session === undefined) return
      sessions.delete(session)
      session.close()
    }
  })
}

function checkAdmission(deps: WorkSessionDependencies, workers: number): Fault | undefined {
  const image = deps.image()
  if (image.offset < 0) {
    return fault('NETWORK_EXCEPTION', `broker ${deps.brokerId} is starting`, 'connect to another broker')
  }
  if (workers >= WORKERS_MAX) {
    const message = `broker ${deps.brokerId} already serves the maximum of ${WORKERS_MAX} workers`
    return fault('THROTTLING_QUOTA_EXCEEDED', message, 'connect to another broker')
  }
  return checkShareGroupsEnabled(image)
}
