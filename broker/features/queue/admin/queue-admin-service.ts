// The admin methods of the gRPC Queues service. Each request is routed to the coordinator of its share group.

import { auditChange } from '../../../../src/lib/access/operation-audit.ts'
import { actionOf } from '../../../../src/lib/access/operations.ts'
import { findTopic } from '../../../../src/lib/access/visible-topics.ts'
import { ErrorCode, throwIf, valueOf, weirError } from '../../../../src/lib/base/error-code.ts'
import { NODE } from '../../../../src/lib/base/principal.ts'
import { OFFSETS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'
import { unary, type Caller, type Handler, type Method, type Random } from '../../../../src/lib/ports.ts'
import { topicByName } from '../../../../src/lib/metadata/image.ts'
import type {
  CountUnfinishedJobsRequest,
  CountUnfinishedJobsResponse,
  ListQueuesResponse
} from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import type { GroupCoordinator } from '../../../group/group-coordinator.ts'
import { checkShareGroupsEnabled } from '../../../group/share/share-checks.ts'
import { CoordinatorRouting, type CoordinatorRoutingDependencies } from '../../../cluster/coordinator-routing.ts'
import { cancelJobs } from './bulk-cancel.ts'
import { checkJobIdsEnabled } from './job-lookup.ts'
import { describeKind, describeQueue, inspectQueues, type QueueDescriptionDependencies } from './queue-description.ts'
import { alterJob, checkJobsEnabled, describeJob, listJobs } from './queue-jobs.ts'
import { resetQueue } from './queue-reset.ts'
import { Redrives } from './redrive.ts'
import { readQueues } from './stored-queue.ts'
import { countUnfinishedJobs, sumByQueue } from './unfinished-jobs.ts'

const PARTITIONS_MAX = 10_000

export interface QueueAdminDependencies extends CoordinatorRoutingDependencies, QueueDescriptionDependencies {
  readonly groups: GroupCoordinator
  readonly random: Random
}

export function queueAdminService(deps: QueueAdminDependencies): readonly Handler[] {
  const { access, groups } = deps
  const routing = new CoordinatorRouting(deps, OFFSETS_TOPIC)
  const redrives = new Redrives(deps)
  const routed = <Req extends { readonly group: string }, Res>(
    method: Method<Req, Res>,
    handle: (request: Req, caller: Caller) => Promise<Res>,
    checkLevel = checkShareGroupsEnabled
  ) =>
    unary(method, async (request, caller) => {
      throwIf(checkLevel(deps.image()))
      return routing.atCoordinator(request.group, { method, request, local: () => handle(request, caller) }, caller)
    })
  const routedJobs: typeof routed = (method, handle) => routed(method, handle, checkJobsEnabled)
  return [
    unary(methods.queues.listQueues, (_request, caller) => listQueues(deps, routing, caller)),
    unary(methods.queues.countUnfinishedJobs, (request, caller) => countJobs(deps, routing, request, caller)),
    routed(methods.queues.describeQueue, ({ group, kindOnly }, caller) =>
      (kindOnly === true ? describeKind : describeQueue)(deps, group, caller)
    ),
    routed(methods.queues.resetQueue, async (request, caller) => {
      checkPartitionCount(request.partitions)
      return resetQueue(deps, request, caller)
    }),
    routed(methods.queues.redriveQueue, (request, caller) => redrives.step(request, caller)),
    routedJobs(methods.queues.listJobs, (request, caller) => listJobs(deps, request, caller)),
    routedJobs(methods.queues.describeJob, (request, caller) => describeJob(deps, request, caller)),
    routedJobs(methods.queues.retryJob, (request, caller) => alterJob(deps, 'Queues/RetryJob', request, caller)),
    routedJobs(methods.queues.cancelJob, (request, caller) => alterJob(deps, 'Queues/CancelJob', request, caller)),
    routed(methods.queues.cancelJobs, (request, caller) => cancelJobs(deps, request, caller), checkJobIdsEnabled),
    routed(methods.queues.deleteQueue, async ({ group }, { principal }) => {
      throwIf(access.authorize(principal, actionOf('Queues/DeleteQueue'), group))
      // `delete` would also delete a consumer group with this id.
      const found = groups.describeShareGroup(group, NODE)
      if (!found.ok && found.fault.code === ErrorCode.GROUP_ID_NOT_FOUND) {
        auditChange(access, principal, 'Queues/DeleteQueue', { name: group, fault: found.fault })
      }
      valueOf(found)
      throwIf(await groups.delete(group, principal))
      return {}
    })
  ]
}

async function listQueues(
  deps: QueueAdminDependencies,
  routing: CoordinatorRouting,
  caller: Caller
): Promise<ListQueuesResponse> {
  // Below the feature level there are no queues, and some brokers may not know this method.
  if (checkShareGroupsEnabled(deps.image()) !== undefined) return { queues: [] }
  const { principal, timeoutMs } = caller
  const local = async (): Promise<ListQueuesResponse> => {
    const groupIds = valueOf(deps.groups.listShareGroups(principal))
      .map(({ groupId }) => groupId)
      .filter((groupId) => deps.access.isAuthorized(principal, 'describeGroup', groupId))
    // A queue may have been deleted since it was listed.
    const stored = (await readQueues(deps, groupIds, principal))
      .filter((found) => found.ok || found.fault.code !== ErrorCode.GROUP_ID_NOT_FOUND)
      .map(valueOf)
    const inspected = await inspectQueues(deps, stored, timeoutMs)
    return { queues: inspected.map(({ summary }) => summary) }
  }
  if (caller.forwarded !== undefined) return local()
  const call = { method: methods.queues.listQueues, request: {}, local }
  const lists = await routing.retry(caller, (callFor) =>
    Promise.all(routing.coordinators().map((id) => routing.at(id, call, callFor)))
  )
  return { queues: lists.flatMap(({ queues }) => queues).sort((a, b) => (a.group < b.group ? -1 : 1)) }
}

async function countJobs(
  deps: QueueAdminDependencies,
  routing: CoordinatorRouting,
  request: CountUnfinishedJobsRequest,
  caller: Caller
): Promise<CountUnfinishedJobsResponse> {
  checkPartitionCount(request.before)
  valueOf(findTopic(deps.access, caller.principal, deps.image(), request.topic))
  if (checkShareGroupsEnabled(deps.image()) !== undefined) return { queues: [], lacksQueue: false }
  const local = () => countUnfinishedJobs(deps, request, caller)
  if (caller.forwarded !== undefined) return local()
  const call = { method: methods.queues.countUnfinishedJobs, request, local }
  const lists = await routing.retry(caller, (callFor) =>
    Promise.all(routing.coordinators().map((id) => routing.at(id, call, callFor)))
  )
  return {
    queues: sumByQueue(lists.flatMap(({ queues }) => queues)),
    lacksQueue:
      lists.every(({ lacksQueue }) => lacksQueue) && topicByName(deps.image(), request.topic)?.hasJobs === true
  }
}

function checkPartitionCount({ length }: readonly unknown[]): void {
  if (length > PARTITIONS_MAX)
    throw weirError('INVALID_REQUEST', `too many partitions in one request: ${length} (limit ${PARTITIONS_MAX})`)
}
