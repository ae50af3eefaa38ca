// A Kafka share consumer in a swarm simulation. It sends heartbeats to the coordinator, runs one share session for each
// broker, and sometimes crashes.

import { ErrorCode } from '../../../../../src/lib/base/error-code.ts'
import { shareGroupHeartbeat } from '../../../../../src/lib/kafka/messages/share-group-messages.ts'
import type { Random } from '../../../../../src/lib/ports.ts'
import type { CommittedLog } from '../../checkers/committed-log.ts'
import { CoordinatorClient, expectOk, KafkaResponseError } from '../../group-coordinator-client.ts'
import { GROUP, type QueueMembership } from './swarm-queue.ts'
import { ShareSession, type SessionOwner } from './share-session.ts'
import { pick } from '../swarm-plan.ts'
import type { Swarm } from '../swarm.ts'

const NOT_A_MEMBER: ReadonlySet<number> = new Set([ErrorCode.UNKNOWN_MEMBER_ID, ErrorCode.FENCED_MEMBER_EPOCH])
const JOIN_EPOCH = 0
const LEAVE_EPOCH = -1
const RETRY_MS = 200
/** Heartbeats are sent at least this often, so that a member with a long interval still learns of new partitions. */
const HEARTBEAT_MS_MAX = 1_000

export class ShareMember {
  readonly #swarm: Swarm
  readonly #name: string
  readonly #queue: QueueMembership
  #epoch = JOIN_EPOCH
  /** As in the Java client, the heartbeat after an error repeats all fields. */
  #sendsSubscription = true
  #assignment: readonly { readonly topicId: string; readonly partitions: readonly number[] }[] = []

  constructor(swarm: Swarm, name: string, queue: QueueMembership) {
    this.#swarm = swarm
    this.#name = name
    this.#queue = queue
  }

  async run(): Promise<void> {
    for (let incarnation = 0; !this.#queue.isDone(); incarnation++) {
      await this.#runProcess(`${this.#name}.${incarnation}`)
      await this.#swarm.world.sleep(300)
    }
  }

  /** Runs one process until it crashes or closes. A process keeps its member id for its whole life. */
  async #runProcess(memberId: string): Promise<void> {
    const swarm = this.#swarm
    const { cluster, plan, world } = swarm
    const random = plan.script.randomFor(memberId)
    const coordinator = new CoordinatorClient(cluster, this.#name, GROUP, () => random)
    const endMs = world.nowMs + random.below(pick(random, [3_000, 10_000, 60_000]))
    const owner = this.#newOwner(memberId, random)
    const sessions = cluster.observed.brokers.map(({ id }) => new ShareSession(swarm, owner, id))
    const running = sessions.map((session) => session.run())
    this.#forget()
    while (!this.#queue.isDone() && !(swarm.isRunning && world.nowMs >= endMs)) {
      await world.sleep(await this.#heartbeat(coordinator, memberId))
    }
    const crashes = swarm.isRunning && random.below(2) === 0
    plan.script.trace(`${this.#name} ${memberId}`, crashes ? 'crashes' : 'closes')
    for (const session of sessions) session.stop(crashes)
    if (crashes) return coordinator.crash()
    await Promise.all(running)
    this.#epoch = LEAVE_EPOCH
    await this.#heartbeat(coordinator, memberId)
    coordinator.disconnect()
  }

  #newOwner(memberId: string, random: Random): SessionOwner {
    const version = pick(random, [1, 2, 2] as const)
    return {
      ...this.#queue,
      host: this.#name,
      memberId,
      version,
      limitsRecords: version === 2 && random.below(2) === 0,
      maxRecords: pick(random, this.#queue.plan.hasBurst ? [20, 500] : [1, 5, 500]),
      failsOneIn: pick(random, [2, 5, 20]),
      isAssigned: ({ identity: { partition, topicId } }: CommittedLog) =>
        this.#assignment.some((topic) => topic.topicId === topicId && topic.partitions.includes(partition))
    }
  }

  #forget(): void {
    this.#epoch = JOIN_EPOCH
    this.#assignment = []
  }

  /** Resolves with the delay before the next heartbeat. */
  async #heartbeat(coordinator: CoordinatorClient, memberId: string): Promise<number> {
    try {
      const response = await coordinator.send(shareGroupHeartbeat, {
        groupId: GROUP,
        memberId,
        memberEpoch: this.#epoch,
        rackId: null,
        subscribedTopicNames: this.#sendsSubscription || this.#epoch === JOIN_EPOCH ? this.#swarm.topics : null
      })
      expectOk(response)
      this.#sendsSubscription = false
      this.#epoch = response.memberEpoch
      this.#assignment = response.assignment?.topicPartitions ?? this.#assignment
      return Math.min(response.heartbeatIntervalMs, HEARTBEAT_MS_MAX)
    } catch (error) {
      this.#swarm.note(error)
      this.#sendsSubscription = true
      if (!(error instanceof KafkaResponseError)) coordinator.disconnect()
      else if (NOT_A_MEMBER.has(error.code)) this.#forget()
      else coordinator.disconnectIfMoved(error)
      return RETRY_MS
    }
  }
}
