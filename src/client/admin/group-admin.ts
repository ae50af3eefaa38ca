// The admin operations for consumer groups. A request can go to any broker, which forwards it to the group coordinator.

import { lacksCommit } from '../../lib/base/consumer-lag.ts'
import { weirError } from '../../lib/base/error-code.ts'
import type { GroupDescription as WireDescription, ResetOffsetsRequest } from '../../lib/rpc/messages.ts'
import { methods } from '../../lib/rpc/protos.ts'
import { errorOf } from '../../lib/rpc/status-codec.ts'
import { checkPosition } from '../consumer/offset-lookup.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import type { GroupReset, GroupResetOptions, GroupSummary, ResetTarget } from '../group/group-types.ts'
import { callBroker, throwIfFailed, type AdminPart } from './admin-caller.ts'

const END = -1
const START = -2
/** The partition number that selects all partitions of a topic. */
const ALL = -1
const GROUPS_PER_DESCRIBE = 100
/** The errors for which a group is left out of the summaries. */
const OMITTED: ReadonlySet<string> = new Set(['GROUP_ID_NOT_FOUND', 'GROUP_AUTHORIZATION_FAILED'])

export function groupAdmin(cluster: ClusterClient) {
  return {
    async listGroups() {
      return (await callBroker(cluster, methods.groups.listGroups, {})).groups
    },

    async summarizeGroups({ groups, topic = '' } = {}) {
      if (groups?.length === 0) return []
      const response = await callBroker(cluster, methods.groups.listGroups, {
        summarize: { topic, groups: groups ?? [] }
      })
      const summaries: GroupSummary[] = response.summaries.map(({ listing, ...summary }) => ({
        ...listing!,
        ...summary
      }))
      // Brokers of release 0.2 list their groups instead of summarizing them.
      const listed = response.groups.map(({ group }) => group).filter((group) => groups?.includes(group) ?? true)
      for (let start = 0; start < listed.length; start += GROUPS_PER_DESCRIBE) {
        const request = { groups: listed.slice(start, start + GROUPS_PER_DESCRIBE) }
        const described = await callBroker(cluster, methods.groups.describeGroups, request)
        summaries.push(...described.groups.flatMap((description) => summaryOf(description, topic) ?? []))
      }
      return summaries.sort((a, b) => (a.group < b.group ? -1 : 1))
    },

    async describeGroup(group) {
      const {
        groups: [description]
      } = await callBroker(cluster, methods.groups.describeGroups, { groups: [group] })
      throwIfFailed(description?.status)
      if (description === undefined || description.listing === null) {
        throw weirError('UNKNOWN_SERVER_ERROR', `the response contains no description of group ${group}`)
      }
      const { assignor, listing, members, partitions, rebalances } = description
      return {
        ...listing,
        assignor,
        members,
        rebalances,
        partitions: partitions.map(({ status, ...lag }) => ({ ...lag, error: errorOf(status) }))
      }
    },

    resetGroup(group, to, options) {
      return reset(cluster, methods.groups.resetOffsets, group, to, options)
    },

    resetQueue(group, to, options) {
      return reset(cluster, methods.queues.resetQueue, group, to, options)
    },

    async deleteGroup(group) {
      const {
        groups: [deleted]
      } = await callBroker(cluster, methods.groups.deleteGroups, { groups: [group] })
      throwIfFailed(deleted?.status)
    }
  } satisfies AdminPart
}

async function reset(
  cluster: ClusterClient,
  method: typeof methods.groups.resetOffsets,
  group: string,
  to: ResetTarget,
  { execute, partitions }: GroupResetOptions = {}
): Promise<GroupReset> {
  const response = await callBroker(cluster, method, {
    group,
    execute: execute ?? false,
    ...toWireTarget(to),
    partitions: (partitions ?? []).map(({ partition, topic }) => ({ topic, partition: partition ?? ALL }))
  })
  return {
    ...(typeof response.replayed === 'number' && { replayed: response.replayed }),
    members: response.members,
    partitions: response.partitions.map(({ status, ...moved }) => ({ ...moved, error: errorOf(status) }))
  }
}

/** Returns undefined if the group does not read `topic`, no longer exists, or may not be described. */
function summaryOf({ listing, members, partitions, status }: WireDescription, topic: string): GroupSummary | undefined {
  const error = errorOf(status)
  if (error !== undefined && OMITTED.has(error.name)) return undefined
  if (error !== undefined) throw error
  const topics = new Set([...partitions.map((one) => one.topic), ...members.flatMap((member) => member.topics)])
  if (topic !== '' && !topics.has(topic)) return undefined
  const selected = partitions.filter((one) => topic === '' || one.topic === topic)
  const known = selected.filter((one) => errorOf(one.status) === undefined)
  const counted = known.filter((one) => !lacksCommit(one))
  return {
    ...listing!,
    members: members.length,
    topics: [...topics].sort(),
    partitions: selected.length,
    uncommittedPartitions: known.length - counted.length,
    lag: counted.reduce((sum, { records }) => sum + records, 0),
    unavailablePartitions: selected.length - known.length
  }
}

function toWireTarget(to: ResetTarget): Pick<ResetOffsetsRequest, 'timestamp' | 'offset' | 'shift'> {
  if (typeof to === 'object' && 'shift' in to) {
    if (Number.isSafeInteger(to.shift)) return { shift: to.shift }
    throw weirError('INVALID_REQUEST', `shift=${to.shift}: expected an integer`)
  }
  checkPosition(to)
  if (to === 'start') return { timestamp: START }
  if (to === 'end') return { timestamp: END }
  return typeof to === 'number' ? { offset: to } : { timestamp: to.timestamp }
}
