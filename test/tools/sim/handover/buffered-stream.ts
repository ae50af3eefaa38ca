// One `Records.Subscribe` stream of a handover seed. Like a gRPC library, it buffers every response at once, however
// slow the handler is. It also checks how much it is sent (H4), and why it ends (H3).

import { deferred } from '../../../../src/lib/base/async.ts'
import type { MessageStream, NetworkError, Peer } from '../../../../src/lib/ports.ts'
import type { SubscribeOpen, SubscribeRequest, SubscribeResponse } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { HeldRecords } from '../checkers/held-records.ts'
import type { SimNode } from '../sim-node.ts'
import { GROUP, TOPIC } from './handover-plan.ts'
import { ROUND_TRIP_MS_MAX, versionOf, type KeyedRecord, type Member } from './member.ts'

/** The part of drain.timeout.ms for which a broker waits for its subscribers, less the drift of its clock. */
const DRAIN_FRACTION = 0.89
const CLOSED_WITHIN_MS = 35_000

export type Position = Pick<SubscribeRequest, 'ack' | 'ackOffset' | 'discard'>

interface SentRecord {
  readonly number: number
  readonly offset: number
  readonly record: KeyedRecord
}

export class BufferedStream {
  /** The numbered responses that the handler has not taken. */
  readonly buffer: SubscribeResponse[] = []
  end: NetworkError | 'OK' | undefined
  receivedAtMs: number
  readonly #member: Member
  readonly #broker: SimNode
  readonly #startCount: number
  readonly #options: Partial<SubscribeOpen>
  readonly #peer: Peer
  readonly #stream: MessageStream<SubscribeRequest, SubscribeResponse>
  readonly #held = new HeldRecords()
  readonly #unacknowledged: SentRecord[] = []
  readonly #acks: { readonly atMs: number; readonly records: readonly SentRecord[] }[] = []
  #changed = deferred<void>()
  #number = 0
  /** The times at which the client made progress, or began to owe an ack. */
  readonly #progress: { readonly atMs: number; readonly isBusy: boolean }[] = []
  #ack = 0
  #isClosing = false

  /** `onResponse` stands for a background thread, which sees each response before the handler does. */
  constructor(
    member: Member,
    broker: SimNode,
    options: Partial<SubscribeOpen>,
    onResponse?: (response: SubscribeResponse) => void
  ) {
    const { plan, world } = member.handover
    this.#member = member
    this.#broker = broker
    this.#startCount = broker.startCount
    this.#options = options
    this.receivedAtMs = world.nowMs
    this.#peer = member.ports.network.dial(broker.address)
    this.#stream = this.#peer.open(methods.records.subscribe)
    this.#stream.handle({
      message: (response) => {
        this.#receive(response)
        onResponse?.(response)
        this.#changed.resolve()
      },
      close: (error) => {
        this.#onEnd(error)
        this.#changed.resolve()
      }
    })
    const open = { topics: [TOPIC], group: GROUP, offsets: [], readUncommitted: false, maxRecords: 0 }
    this.#stream.send({ open: { ...open, ackTimeoutMs: plan.timeoutMs, ...options }, ack: 0 })
    member.handover.openStreams.add(this)
    void member.signaled.then(() => this.#changed.resolve())
  }

  /** Waits for a response. Returns undefined if the member is leaving, or the stream has ended and none is left. */
  async next(): Promise<SubscribeResponse | undefined> {
    while (!this.#member.isLeaving) {
      if (this.buffer.length > 0 || this.end !== undefined) return this.buffer.shift()
      this.#changed = deferred<void>()
      await this.#changed.promise
    }
    return undefined
  }

  send(position: Position): void {
    if (this.end !== undefined || this.#isClosing) return
    const { ack, ackOffset = 0, discard = 0 } = position
    const { plan, world } = this.#member.handover
    plan.script.trace(`${this.#member.name} sends`, JSON.stringify(position))
    const firstLeft = this.#unacknowledged.findIndex(
      ({ number, offset }) => number > ack + 1 || (number > ack && offset >= ackOffset)
    )
    const records = this.#unacknowledged.splice(0, firstLeft < 0 ? Infinity : firstLeft)
    const isProgress = records.length > 0 || Math.max(ack, discard) > this.#ack
    this.#ack = Math.max(this.#ack, ack, discard)
    if (isProgress) this.#progress.push({ atMs: world.nowMs, isBusy: this.#ack < this.#number })
    this.#acks.push({ atMs: world.nowMs, records })
    this.#held.acknowledged(records.length, this.#member.busyMs)
    if (discard > 0) {
      this.#unacknowledged.length = 0
      this.#held.discarded()
    }
    this.#stream.send({ open: null, ...position })
  }

  /** Half-closes the stream unless it has ended, and waits for its status. */
  async close(): Promise<void> {
    const { handover, name } = this.#member
    this.#isClosing = true
    if (this.end === undefined) this.#stream.end()
    if (!(await handover.world.until(() => this.end !== undefined, CLOSED_WITHIN_MS))) {
      handover.complain(`H3: a half-closed stream gets no status: ${name}`)
    }
    this.#peer.close()
  }

  #receive(response: SubscribeResponse): void {
    const { handover, name } = this.#member
    const { assignment, number, partition, records } = response
    this.receivedAtMs = handover.world.nowMs
    if (assignment) this.#member.trace(`gets ${number}: ${describeAssignment(assignment)}`)
    if (number === this.#number) return
    if (this.#number === 0) this.#member.trace(`has a stream through ${this.#broker.name}`)
    if (this.#ack === this.#number) this.#progress.push({ atMs: this.receivedAtMs, isBusy: true })
    handover.plan.script.trace(`${name} gets`, `${number}: ${records.length} from ${partition}@${records[0]?.offset}`)
    this.#number = number
    this.buffer.push(response)
    for (const record of records) this.#unacknowledged.push({ number, offset: record.offset, record })
    const problem = this.#held.received(records.length, this.#member.busyMs)
    if (problem !== undefined && this.#options.paced === true) handover.complain(`${problem}: ${name}`)
  }

  #onEnd(error: NetworkError | undefined): void {
    const { handover, name } = this.#member
    this.end = error ?? 'OK'
    handover.openStreams.delete(this)
    if (this.#number === 0) return
    this.#member.trace(`ends its stream with ${this.#unacknowledged.length} records left: ${error?.message ?? 'OK'}`)
    if (error === undefined && this.#isClosing) return
    if (!this.#isBrokerStopped && !this.#isStuck) {
      handover.complain(`H3: a member is expelled: ${name}, with ${String(this.end)}`)
    }
    this.excuseOverdue()
  }

  /** If a documented timeout has expired, exempts the records that the client holds from H1. */
  excuseOverdue(): void {
    const { order, plan, stoppedAtMs, world } = this.#member.handover
    const isDrainOver =
      this.#isBrokerStopped && world.nowMs >= stoppedAtMs.get(this.#broker)! + DRAIN_FRACTION * plan.drainTimeoutMs
    if (this.#options.assignments === true || !(isDrainOver || this.#isStuck)) return
    const inFlight = this.#acks.filter(({ atMs }) => !this.#hasArrived(atMs)).flatMap(({ records }) => records)
    const overdue = [...inFlight, ...this.#unacknowledged]
    for (const { record } of overdue) order.excuse(versionOf(record))
    if (overdue.length === 0) return
    world.coverage.reached(`handover: a buffer outlasts the ${isDrainOver ? 'drain' : 'ack'} timeout`)
  }

  get #isBrokerStopped(): boolean {
    const broker = this.#broker
    return broker.isStopping || !broker.isUp || broker.startCount > this.#startCount
  }

  /** True if the broker may have waited `ack_timeout_ms` for progress. */
  get #isStuck(): boolean {
    const { plan, world } = this.#member.handover
    const last = this.#progress.findLast(({ atMs }) => this.#hasArrived(atMs))
    return last?.isBusy === true && world.nowMs - last.atMs >= 0.99 * plan.timeoutMs - ROUND_TRIP_MS_MAX
  }

  /** True if the broker knew of a request from that time when it sent what the client receives now. */
  #hasArrived(sentAtMs: number): boolean {
    return sentAtMs < this.#member.handover.world.nowMs - ROUND_TRIP_MS_MAX
  }
}

function describeAssignment({
  assigned,
  lost,
  memberId,
  revoked
}: NonNullable<SubscribeResponse['assignment']>): string {
  const [change, partitions] = Object.entries({ assigned, revoked, lost }).find(([, list]) => list.length > 0) ?? [
    '',
    []
  ]
  return `${change} ${partitions.map(({ partition }) => partition).join()} as ${memberId.slice(0, 8)}`
}
