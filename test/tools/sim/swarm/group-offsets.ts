// Commits and fetches the offsets of groups without members in one cluster.

import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import { offsetCommit, offsetFetch } from '../../../../src/lib/kafka/messages/group-messages.ts'
import type { Random } from '../../../../src/lib/ports.ts'
import type { CommittedLog } from '../checkers/committed-log.ts'
import { CoordinatorClient, expectOk } from '../group-coordinator-client.ts'
import type { Swarm } from './swarm.ts'

export class GroupOffsets {
  readonly swarm: Swarm
  readonly #random: Random
  /** The idle clients of each group. */
  readonly #clients = new Map<string, CoordinatorClient[]>()

  constructor(swarm: Swarm) {
    this.swarm = swarm
    this.#random = swarm.plan.script.randomFor('committer')
  }

  commit(
    groupId: string,
    log: CommittedLog,
    committedMetadata: string,
    committedOffset = log.endOffset
  ): Promise<void> {
    const { partition: partitionIndex, topicId } = log.identity
    const partitions = [{ partitionIndex, committedOffset, committedLeaderEpoch: log.leaderEpoch, committedMetadata }]
    return this.#use(groupId, async (client) => {
      const member = { generationIdOrMemberEpoch: -1, memberId: '', groupInstanceId: null }
      const { topics } = await client.send(offsetCommit, { groupId, ...member, topics: [{ topicId, partitions }] })
      expectOk(topics[0]!.partitions[0]!)
    })
  }

  fetch(groupId: string, { identity: { partition, topicId } }: CommittedLog) {
    return this.#use(groupId, async (client) => {
      const { groups } = await client.send(offsetFetch, {
        groups: [{ groupId, memberId: null, topics: [{ topicId, partitionIndexes: [partition] }] }],
        requireStable: true
      })
      expectOk(groups[0]!)
      const found = groups[0]!.topics[0]!.partitions[0]!
      expectOk(found)
      return found
    })
  }

  async #use<T>(groupId: string, act: (client: CoordinatorClient) => Promise<T>): Promise<T> {
    const idle = getOrCreate(this.#clients, groupId, () => [])
    const client = idle.pop() ?? new CoordinatorClient(this.swarm.cluster, 'committer', groupId, () => this.#random)
    try {
      return await act(client)
    } catch (error) {
      client.disconnect()
      throw error
    } finally {
      idle.push(client)
    }
  }
}
