// A simulated Kafka consumer group member. It reads no records, but commits increasing offsets for its partitions. It
// occasionally crashes, leaves the group, or stalls for longer than its session timeout.

import { ErrorCode, errorName } from '../../../src/lib/base/error-code.ts'
import { offsetCommit, offsetFetch } from '../../../src/lib/kafka/messages/group-messages.ts'
import { NetworkError, type Random } from '../../../src/lib/ports.ts'
import type { SimCluster } from './cluster.ts'
import { RESPONSE_TIMEOUT_MS, CoordinatorClient, expectOk, KafkaResponseError } from './group-coordinator-client.ts'
import {
  ClassicMembership,
  ConsumerMembership,
  SESSION_MS,
  type Membership,
  type MembershipDependencies
} from './group-memberships.ts'
import { unit } from './links.ts'
import type { Steps } from './script.ts'

const ROUND_MS = 400
/** The last version of OffsetCommit and OffsetFetch that identifies topics by name instead of by id. */
const BY_NAME = 9
/** The error codes that mean that the member is no longer in the group. */
const NOT_A_MEMBER: ReadonlySet<number> = new Set([ErrorCode.UNKNOWN_MEMBER_ID, ErrorCode.FENCED_MEMBER_EPOCH])
/** The error codes for a commit from a member with a stale generation or epoch. */
const OUTDATED: ReadonlySet<number> = new Set([
  ...NOT_A_MEMBER,
  ErrorCode.ILLEGAL_GENERATION,
  ErrorCode.STALE_MEMBER_EPOCH
])

export interface GroupDependencies extends Omit<MembershipDependencies, 'coordinator' | 'image'> {
  readonly cluster: SimCluster
  readonly script: Steps
  readonly protocol: 'classic' | 'consumer'
  isStopping(): boolean
}

export class GroupMember {
  readonly name: string
  readonly #deps: GroupDependencies
  readonly #coordinator: CoordinatorClient
  readonly #membership: Membership
  #rounds = 0
  /** The next offset to commit for each assigned partition. */
  readonly #offsets = new Map<string, number>()
  /**
   * The time of the last successful offset commit for all assigned partitions, or undefined if the member never
   * started.
   */
  servedAtMs: number | undefined

  constructor(name: string, deps: GroupDependencies) {
    const { cluster, groupId, protocol, script } = deps
    this.name = name
    this.#deps = deps
    const random = () => script.randomFor(`${name} round ${this.#rounds}`)
    this.#coordinator = new CoordinatorClient(cluster, name, groupId, random)
    const its = { ...deps, coordinator: this.#coordinator, image: () => cluster.image! }
    let ids = 0
    this.#membership =
      protocol === 'classic' ? new ClassicMembership(its) : new ConsumerMembership(its, () => `${name}-${++ids}`)
  }

  get owned(): readonly string[] {
    return [...this.#offsets.keys()]
  }
  get detail(): string {
    return `${this.name} in ${this.#membership.epoch} owns ${this.owned.join(', ') || 'nothing'}`
  }

  /** Participates in the group until the workload stops, and then leaves the group. */
  async run(): Promise<void> {
    this.servedAtMs = 0
    while (!this.#deps.isStopping()) {
      try {
        await this.#participate()
      } catch (error) {
        if (error instanceof KafkaResponseError) this.#handleError(error)
        else if (error instanceof NetworkError) this.#coordinator.disconnect()
        else throw error
      }
      await this.#pause(50)
    }
    if (this.#membership.memberId !== '')
      await this.#membership.leave().catch(() => {
        /* The session will expire instead. */
      })
    this.#coordinator.disconnect()
  }

  #handleError(error: KafkaResponseError): void {
    if (NOT_A_MEMBER.has(error.code)) this.#membership.forget()
    this.#coordinator.disconnectIfMoved(error)
  }

  #pause(meanMs: number, random = this.#deps.script.randomFor(`${this.name} pause ${this.#rounds}`)): Promise<void> {
    return this.#deps.cluster.world.sleep(meanMs * (0.5 + unit(random)))
  }

  async #participate(): Promise<void> {
    const { script } = this.#deps
    // Other members may have committed offsets for these partitions in the meantime.
    this.#offsets.clear()
    await this.#applyAssignment(await this.#membership.join())
    while (!this.#deps.isStopping() && this.#membership.memberId !== '') {
      const step = `${this.name} ${++this.#rounds}`
      const random = script.randomFor(step)
      await this.#pause(ROUND_MS, random)
      if (script.take(step))
        await this.#act(random, (what) => {
          script.trace(step, what)
        })
      if (this.#membership.memberId !== '') await this.#applyAssignment(await this.#membership.heartbeat())
    }
  }

  async #act(random: Random, trace: (what: string) => void): Promise<void> {
    const what = random.below(60)
    if (what === 0) {
      trace('crashes')
      this.#coordinator.crash()
      this.#membership.forget()
    } else if (what === 1) {
      trace('leaves')
      await this.#membership.leave()
    } else {
      // Stall until the partitions have been reassigned, so that the following commit must be rejected.
      if (what === 2) {
        trace('stalls')
        await this.#deps.cluster.world.sleep(2 * SESSION_MS)
      }
      // Simulate a delayed request from the previous generation.
      const isLate = what === 3 && this.#deps.protocol === 'classic'
      await this.#commit(trace, this.#membership.epoch - Number(isLate))
    }
  }

  // ---- offsets ----------------------------------------------------------------------------------------------

  /** Applies an assignment, and fetches the committed offsets of the newly assigned partitions. */
  async #applyAssignment(owned: readonly string[]): Promise<void> {
    for (const partition of this.owned) if (!owned.includes(partition)) this.#offsets.delete(partition)
    if (owned.every((partition) => this.#offsets.has(partition))) return
    const { groupId, history, partitions } = this.#deps
    const fetched = history.fetching(this.name)
    const {
      groups: [group]
    } = await this.#coordinator.send(
      offsetFetch,
      {
        groups: [
          {
            groupId,
            memberId: null,
            topics: partitions.map(({ partition, topic }) => ({ name: topic, partitionIndexes: [partition] }))
          }
        ],
        requireStable: true
      },
      RESPONSE_TIMEOUT_MS,
      BY_NAME
    )
    expectOk(group!)
    const found = new Map<string, number>(
      group!.topics.flatMap(({ name, partitions: offsets }) =>
        offsets.map(({ committedOffset, partitionIndex }) => [`${name}-${partitionIndex}`, committedOffset] as const)
      )
    )
    fetched(found)
    for (const partition of owned) {
      if (!this.#offsets.has(partition)) this.#offsets.set(partition, (found.get(partition) ?? -1) + 1)
    }
  }

  async #commit(trace: (what: string) => void, epoch: number): Promise<void> {
    const { cluster, groupId, history, partitions, protocol } = this.#deps
    const { memberId } = this.#membership
    const offsets = new Map<string, number>(this.#offsets)
    const acknowledge = history.committing(memberId, protocol === 'classic' ? epoch : undefined, offsets)
    if (offsets.size > 0) {
      trace(`commits ${[...offsets].map(([partition, offset]) => `${partition}@${offset}`).join(', ')}`)
      const { topics } = await this.#coordinator.send(
        offsetCommit,
        {
          groupId,
          generationIdOrMemberEpoch: epoch,
          memberId,
          groupInstanceId: null,
          topics: partitions.flatMap(({ partition, topic }) => {
            const committedOffset = offsets.get(`${topic}-${partition}`)
            return committedOffset === undefined
              ? []
              : [
                  {
                    name: topic,
                    partitions: [{ partitionIndex: partition, committedOffset, committedMetadata: null }]
                  }
                ]
          })
        },
        RESPONSE_TIMEOUT_MS,
        BY_NAME
      )
      const errorCode = topics.flatMap((topic) => topic.partitions).find((one) => one.errorCode !== 0)?.errorCode ?? 0
      if (errorCode !== 0) trace(`commit rejected: ${errorName(errorCode)}`)
      if (OUTDATED.has(errorCode))
        cluster.world.coverage.reached('an offset commit with a stale generation is rejected')
      expectOk({ errorCode })
      acknowledge()
    }
    this.servedAtMs = cluster.world.nowMs
    for (const [partition, offset] of offsets) this.#offsets.set(partition, offset + 1)
  }
}
