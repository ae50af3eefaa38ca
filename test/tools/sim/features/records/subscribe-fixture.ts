// The fixture for scenarios with slow `Records.Subscribe` members, which buffer their responses as gRPC libraries do.

import type { SubscribeOpen, SubscribeRequest, SubscribeResponse } from '../../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import type { MessageStream } from '../../../../../src/lib/ports.ts'
import { numbered, produce } from '../../scenario-records.ts'
import { scenario, type Scenario } from '../../scenario.ts'

export const GROUP = 'g'
export const TOPIC = 'orders'
export const RECOMMENDED = { paced: true, assignments: true, heartbeats: true }
const IDLE_MS = 5

export interface MemberOptions extends Partial<SubscribeOpen> {
  /** The entry broker of the first stream. Each later stream uses the next broker. */
  readonly broker: number
  readonly handlerMs: number
  /** If true, the member reports its position within a response, and skips the records of a dead or revoked stream. */
  readonly skips?: boolean
  readonly ackEvery?: number
  readonly reconnects?: boolean
}

export interface GroupScenario extends Scenario {
  readonly join: (name: string, options: MemberOptions) => SlowMember
  /** The records in the order in which their handlers finished. */
  readonly applied: { readonly member: string; readonly partition: number; readonly offset: number }[]
  /** Returns the number of records that were applied after a later record of their partition. */
  readonly overtaken: () => number
}

/** Runs `act` on a topic with two partitions of `count` records each. */
export function groupScenario(seed: number, count: number, act: (scenario: GroupScenario) => Promise<void>) {
  return scenario(seed, 2, async (base) => {
    await base.weir.admin.createTopic({ name: TOPIC, partitions: 2 })
    await base.weir.admin.waitForTopic(TOPIC, 10_000)
    for (const partition of [0, 1]) await produce(base.weir, TOPIC, numbered('r', count), partition)
    const applied: GroupScenario['applied'] = []
    const overtaken = () => {
      const newest = [-1, -1]
      return applied.filter(
        ({ offset, partition }) => offset < (newest[partition] = Math.max(newest[partition]!, offset))
      ).length
    }
    const context: GroupScenario = {
      ...base,
      applied,
      overtaken,
      join: (name, options) => new SlowMember(context, name, options)
    }
    await act(context)
  })
}

export class SlowMember {
  handlerMs: number
  isFrozen = false
  /** The changes of ownership as they were received, such as "assigned 0,1". */
  readonly events: string[] = []
  /** The final status of each stream that has ended. */
  readonly ends: string[] = []
  appliedCount = 0
  /** The records that the current stream has received and the handler has not finished. */
  heldCount = 0
  stream!: MessageStream<SubscribeRequest, SubscribeResponse>
  readonly #scenario: GroupScenario
  readonly #name: string
  readonly #options: MemberOptions
  #memberId: string | undefined

  constructor(context: GroupScenario, name: string, options: MemberOptions) {
    this.#scenario = context
    this.#name = name
    this.#options = options
    this.handlerMs = options.handlerMs
    void this.#run()
  }

  async #run(): Promise<void> {
    const { cluster, world } = this.#scenario
    const { network } = cluster.clientPorts(this.#name)
    for (let at = this.#options.broker - 1; ; at++) {
      const peer = network.dial(cluster.brokers[at % cluster.brokers.length]!.address)
      await this.#consume(peer.open(methods.records.subscribe))
      peer.close()
      if (this.#options.reconnects === false) return
      await world.sleep(200)
    }
  }

  async #consume(stream: SlowMember['stream']): Promise<void> {
    const { applied, world } = this.#scenario
    const { ackEvery = 1, skips = false } = this.#options
    const inbox: SubscribeResponse[] = []
    const state = { isOpen: true, isLost: false, revokedIn: 0 }
    let position: SubscribeRequest = { open: null, ack: 0 }
    this.stream = stream
    this.heldCount = 0
    stream.handle({
      message: (response) => {
        const { assignment, number, records, topic } = response
        this.heldCount += records.length
        if (assignment) this.#noteAssignment(assignment)
        if (assignment?.revoked.length) state.revokedIn = number
        if (assignment?.lost.length) state.isLost = true
        else if (topic !== '' || assignment) inbox.push(response)
      },
      close: (error) => {
        state.isOpen = false
        this.ends.push(error?.message ?? 'OK')
      }
    })
    const defaults = {
      topics: [TOPIC],
      group: GROUP,
      offsets: [],
      readUncommitted: false,
      maxRecords: 0,
      ackTimeoutMs: 0
    }
    const open = { ...defaults, clientId: this.#name, previousMemberId: this.#memberId, ...this.#options }
    stream.send({ open, ack: 0 })
    void (async () => {
      for (; open.heartbeats === true && state.isOpen; await world.sleep(1_000))
        if (!this.isFrozen) stream.send(position)
    })()
    const isSkipped = (number: number) => skips && (!state.isOpen || state.isLost || number < state.revokedIn)
    while (state.isOpen || inbox.length > 0) {
      if (this.isFrozen || inbox.length === 0) {
        await world.sleep(IDLE_MS)
        continue
      }
      const { number, partition, records } = inbox.shift()!
      for (const { offset } of records) {
        if (!isSkipped(number)) {
          if (this.handlerMs > 0) await world.sleep(this.handlerMs)
          applied.push({ member: this.#name, partition, offset })
          this.appliedCount++
          if (skips) position = { open: null, ack: position.ack, ackOffset: offset + 1 }
        }
        this.heldCount--
      }
      if (isSkipped(number)) continue
      if (skips && number === state.revokedIn) stream.send({ ...position, discard: number })
      if (number % ackEvery === 0) stream.send((position = { open: null, ack: number }))
    }
  }

  #noteAssignment(assignment: NonNullable<SubscribeResponse['assignment']>): void {
    this.#memberId = assignment.memberId
    for (const change of ['assigned', 'revoked', 'lost'] as const) {
      const partitions = assignment[change].map(({ partition }) => partition).sort((a, b) => a - b)
      if (partitions.length > 0) this.events.push(`${change} ${partitions.join()}`)
    }
  }
}
