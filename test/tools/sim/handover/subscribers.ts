// The Subscribe clients of a handover seed. Each has one handler thread, and reconnects until it is asked to exit.

import type { SubscribeOpen, SubscribeResponse } from '../../../../src/lib/rpc/messages.ts'
import { pick } from '../swarm/swarm-plan.ts'
import { BufferedStream, type Position } from './buffered-stream.ts'
import type { Member } from './member.ts'

const RECONNECT_MS = 200
const HEARTBEAT_MS = 1_000
const SILENCE_MS_MAX = 8_000
/** A client that cannot discard delays a rebalance if its buffer takes longer than this. */
const BUFFER_MS_MAX = 3_000

/** Processes and acknowledges whole responses in order. It continues with its buffer after its stream has ended. */
export async function runSimpleSubscriber(member: Member, options: Partial<SubscribeOpen>): Promise<void> {
  const { brokers, handover, random } = member
  const { world } = handover
  while (!member.isLeaving) {
    const receivedAtMs = new WeakMap<SubscribeResponse, number>()
    const stream = new BufferedStream(member, pick(random, brokers), options, (response) =>
      receivedAtMs.set(response, world.nowMs)
    )
    for (let response; (response = await stream.next()) !== undefined;) {
      for (const record of response.records) {
        if (world.nowMs - receivedAtMs.get(response)! > BUFFER_MS_MAX) handover.delayFor(0)
        await member.apply(record)
      }
      stream.send({ ack: response.number })
    }
    await stream.close()
    await world.sleep(RECONNECT_MS)
  }
}

/** Follows the guide: it stops using revoked and lost partitions after the running record, and reports its position. */
export async function runCarefulSubscriber(member: Member): Promise<void> {
  const { handover } = member
  const { world } = handover
  void member.expectPartitions()
  let last: CarefulStream | undefined
  let mayBeHeld = false
  while (!member.isLeaving) {
    last = new CarefulStream(member, last?.memberId)
    await last.run()
    if (last.hasJoined) mayBeHeld = last.hasFailed
    await world.sleep(RECONNECT_MS)
  }
  if (!mayBeHeld) return
  // One in four exits without trying to release its partitions.
  const isReleased = member.random.below(4) > 0 && (await new CarefulStream(member, last!.memberId).release())
  if (!isReleased) void handover.delayForHold()
}

class CarefulStream {
  memberId: string | undefined
  hasJoined = false
  readonly #member: Member
  readonly #stream: BufferedStream
  #position: Position = { ack: 0 }
  #skipBefore = 0
  #hasSkipped = false
  #isLost = false

  constructor(member: Member, previousMemberId: string | undefined) {
    const { brokers, name, random } = member
    this.#member = member
    this.memberId = previousMemberId
    const options = { paced: true, assignments: true, heartbeats: true, clientId: name }
    this.#stream = new BufferedStream(
      member,
      pick(random, brokers),
      { ...options, ...(previousMemberId !== undefined && { previousMemberId }) },
      (response) => this.#read(response)
    )
  }

  get hasFailed(): boolean {
    return this.#stream.end !== 'OK'
  }
  get #isDead(): boolean {
    return this.#isLost || this.#stream.end !== undefined
  }

  async run(): Promise<void> {
    const stream = this.#stream
    void this.#sendHeartbeats()
    for (let response; (response = await stream.next()) !== undefined && !this.#isDead;) await this.#process(response)
    stream.send(this.#position)
    await stream.close()
  }

  /** Resolves with true if the status OK confirms that the previous member has left. */
  async release(): Promise<boolean> {
    await this.#stream.close()
    return !this.hasFailed
  }

  #read({ assignment, number }: SubscribeResponse): void {
    if (!assignment) return
    this.memberId = assignment.memberId
    this.hasJoined = true
    this.#member.hasPartitions ||= assignment.assigned.length > 0
    this.#isLost ||= assignment.lost.length > 0
    if (assignment.revoked.length === 0) return
    this.#skipBefore = number
    this.#stream.send(this.#position)
  }

  async #process({ assignment, number, records }: SubscribeResponse): Promise<void> {
    const member = this.#member
    const { coverage } = member.handover.world
    if (assignment && assignment.revoked.length > 0) {
      if (this.#hasSkipped) coverage.reached('handover: a member discards records')
      this.#stream.send({ ...this.#position, discard: number })
      this.#position = { ack: number }
      this.#hasSkipped = false
      return
    }
    for (const record of records) {
      this.#hasSkipped ||= number < this.#skipBefore || this.#isDead || member.isLeaving
      if (this.#hasSkipped) return
      await member.apply(record)
      if (this.#isDead) coverage.reached('handover: a handler outlasts its stream')
      this.#position = { ack: this.#position.ack, ackOffset: record.offset + 1 }
    }
    if (this.#hasSkipped) return
    this.#position = { ack: number }
    this.#stream.send(this.#position)
  }

  async #sendHeartbeats(): Promise<void> {
    const { handover, name } = this.#member
    const { world } = handover
    const stream = this.#stream
    for (await world.sleep(HEARTBEAT_MS); stream.end === undefined; await world.sleep(HEARTBEAT_MS)) {
      stream.send(this.#position)
      if (world.nowMs - stream.receivedAtMs > SILENCE_MS_MAX) handover.complain(`H3: a stream is silent: ${name}`)
    }
  }
}
