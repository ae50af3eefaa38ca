// The admin operations for consumer groups. A request can go to any broker, which forwards it to the group coordinator.

import { weirError, type WeirError } from '../../base/error-code.ts'
import type { Method } from '../../ports.ts'
import type { ResetOffsetsRequest } from '../../rpc/messages.ts'
import { methods } from '../../rpc/protos.ts'
import { errorOf } from '../../rpc/status-codec.ts'
import { checkPosition } from '../consumer/offset-lookup.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import type {
  GroupDescription,
  GroupListing,
  GroupReset,
  GroupResetOptions,
  ResetTarget
} from '../group/group-types.ts'

const END = -1
const START = -2
/** The partition number that selects all partitions of a topic. */
const ALL = -1

export class GroupAdmin {
  readonly #cluster: ClusterClient

  constructor(cluster: ClusterClient) {
    this.#cluster = cluster
  }

  async list(): Promise<readonly GroupListing[]> {
    return (await this.#call(methods.groups.listGroups, {})).groups
  }

  async describe(group: string): Promise<GroupDescription> {
    const {
      groups: [description]
    } = await this.#call(methods.groups.describeGroups, { groups: [group] })
    throwIf(errorOf(description?.status))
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
  }

  async reset(group: string, to: ResetTarget, { execute, partitions }: GroupResetOptions = {}): Promise<GroupReset> {
    const response = await this.#call(methods.groups.resetOffsets, {
      group,
      execute: execute ?? false,
      ...toWireTarget(to),
      partitions: (partitions ?? []).map(({ partition, topic }) => ({ topic, partition: partition ?? ALL }))
    })
    return {
      members: response.members,
      partitions: response.partitions.map(({ status, ...moved }) => ({ ...moved, error: errorOf(status) }))
    }
  }

  async delete(group: string): Promise<void> {
    const {
      groups: [deleted]
    } = await this.#call(methods.groups.deleteGroups, { groups: [group] })
    throwIf(errorOf(deleted?.status))
  }

  #call<Req, Res>(method: Method<Req, Res>, request: Req): Promise<Res> {
    return this.#cluster.callBroker(method, request, this.#cluster.nowMs + this.#cluster.timeoutMs)
  }
}

function throwIf(error: WeirError | undefined): void {
  if (error !== undefined) throw error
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
