// Rejects the admin changes that would break the key order of a queue. Only a queue's coordinator knows its members and
// its jobs, so the controller asks it. Clusters without an ordered queue make no such request.

import type { Access } from '../../src/lib/access/authorizer.ts'
import { err, ErrorCode, fault, ok, WeirError, type Fault, type Result } from '../../src/lib/base/error-code.ts'
import { countUnfinished } from '../../src/lib/base/job-state.ts'
import type { Principal } from '../../src/lib/base/principal.ts'
import { normalizeSetting } from '../../src/lib/config/admin-keys.ts'
import { adminResource } from '../../src/lib/config/admin-resources.ts'
import { GROUP_KEYS } from '../../src/lib/config/keys.ts'
import { topicByName, type MetadataImage } from '../../src/lib/metadata/image.ts'
import { OFFSETS_TOPIC } from '../../src/lib/metadata/topic-name.ts'
import { NetworkError, type Network } from '../../src/lib/ports.ts'
import type {
  AddPartitionsRequest,
  AddPartitionsTopic,
  ConfigAlteration,
  DescribeQueueResponse,
  QueuePartition
} from '../../src/lib/rpc/messages.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import { faultOf } from '../../src/lib/rpc/status-codec.ts'
import { dialBroker } from '../../src/lib/rpc/recipient.ts'
import type { ActiveController } from '../active-controller.ts'
import { coordinatorOf } from './describe-configs.ts'

const ORDERING = 'share.ordering'
const TIMEOUT_MS = 3_000
const QUEUES_AT_ONCE = 20
const OVERRIDE = 'use `weir topic add-partitions --force` (`force: true` in the SDK)'

interface GuardDependencies {
  readonly access: Access
  readonly controller: ActiveController
  readonly network: Network
}

/** Returns an error for each authorized alteration that changes the ordering of a queue with members. */
export async function checkOrderingChanges(
  { access, controller: { image }, network }: GuardDependencies,
  principal: Principal,
  alterations: readonly ConfigAlteration[]
): Promise<ReadonlyMap<ConfigAlteration, Fault>> {
  const changes = alterations.filter(
    (one) => changesOrdering(image, one) && access.isAuthorized(principal, 'alterGroupConfigs', one.resource!.name)
  )
  const queues = await describeQueues(
    network,
    image,
    changes.map(({ resource }) => resource!.name)
  )
  const faults = new Map<ConfigAlteration, Fault>()
  for (const [index, change] of changes.entries()) {
    const problem = `${ORDERING} cannot be changed while queue ${change.resource!.name} has members`
    if (!queues.ok) faults.set(change, { ...queues.fault, message: `${problem}, and ${queues.fault.message}` })
    else if ((queues.value[index]?.workers.length ?? 0) > 0) {
      faults.set(change, fault('POLICY_VIOLATION', problem, 'stop its workers and consumers first'))
    }
  }
  return faults
}

/**
 * Returns an error for each authorized topic that an ordered queue may read. A drained queue is not safe either, because
 * running producers learn the new partition count at different times.
 */
export async function checkAddedPartitions(
  { access, controller: { image }, network }: GuardDependencies,
  principal: Principal,
  { force, topics }: AddPartitionsRequest
): Promise<ReadonlyMap<AddPartitionsTopic, Fault>> {
  const faults = new Map<AddPartitionsTopic, Fault>()
  const growing = topics.filter(
    ({ name, total }) =>
      total > (topicByName(image, name)?.partitions.length ?? Infinity) &&
      access.isAuthorized(principal, 'addPartitions', name)
  )
  if (force === true || growing.length === 0) return faults
  const groups = [...image.configs.groups.keys()].filter((group) => isOrdered(image, group))
  const queues = await describeQueues(network, image, groups)
  const readers = new Map<string, { readonly group: string; readonly isDrained: boolean }>()
  for (const [index, queue] of queues.ok ? queues.value.entries() : []) {
    for (const one of queue?.partitions ?? []) {
      if (readers.get(one.topic)?.isDrained !== false)
        readers.set(one.topic, { group: groups[index]!, isDrained: isDrained(one) })
    }
  }
  for (const topic of growing) {
    const reader = readers.get(topic.name)
    const effect = `adding partitions moves the keys of topic ${topic.name}`
    if (!queues.ok) {
      const message = `${effect}, which an ordered queue may read: ${queues.fault.message}`
      faults.set(topic, { ...queues.fault, message, hint: `retry, or ${OVERRIDE}` })
    } else if (reader !== undefined) {
      const { group } = reader
      const queue = access.isAuthorized(principal, 'describeGroup', group) ? `queue ${group}` : 'a queue'
      const message = `${effect}, but ${queue} has ${ORDERING}=key${reader.isDrained ? '' : ' and unfinished jobs'}`
      faults.set(
        topic,
        fault('POLICY_VIOLATION', message, `stop the producers, let the queue drain, and then ${OVERRIDE}`)
      )
    }
  }
  return faults
}

function isOrdered(image: MetadataImage, group: string): boolean {
  return image.configs.groups.get(group)?.get(ORDERING) === 'key'
}

function changesOrdering(image: MetadataImage, { resource, set, unset }: ConfigAlteration): boolean {
  const { name, scope } = adminResource(resource)
  if (scope !== 'group' || name === '' || image.featureLevel < GROUP_KEYS[ORDERING].featureLevel) return false
  const value = unset.includes(ORDERING) ? 'none' : set.findLast(({ key }) => key === ORDERING)?.value
  return value !== undefined && normalizeSetting('group', ORDERING, value) === (isOrdered(image, name) ? 'none' : 'key')
}

function isDrained({ counts, endOffset, startOffset, status }: QueuePartition): boolean {
  if (faultOf(status) !== undefined) return false
  return (startOffset < 0 ? endOffset : countUnfinished(counts!)) === 0
}

/** The description of a queue that does not exist is undefined. */
async function describeQueues(
  network: Network,
  image: MetadataImage,
  groups: readonly string[]
): Promise<Result<readonly (DescribeQueueResponse | undefined)[]>> {
  if (!image.topicIdByName.has(OFFSETS_TOPIC)) return ok([])
  const describe = async (group: string) => {
    const peer = dialBroker(network, image, coordinatorOf(image, group))
    try {
      return await peer.call(methods.queues.describeQueue, { group }, TIMEOUT_MS)
    } catch (error) {
      if (error instanceof WeirError && error.code === ErrorCode.GROUP_ID_NOT_FOUND) return undefined
      throw error
    } finally {
      peer.close()
    }
  }
  const queues: (DescribeQueueResponse | undefined)[] = []
  try {
    while (queues.length < groups.length) {
      queues.push(...(await Promise.all(groups.slice(queues.length, queues.length + QUEUES_AT_ONCE).map(describe))))
    }
    return ok(queues)
  } catch (error) {
    if (!(error instanceof WeirError || error instanceof NetworkError)) throw error
    // The error may name a group that the caller is not authorized to describe.
    return err('REQUEST_TIMED_OUT', "the queue's coordinator is unavailable", 'retry')
  }
}
