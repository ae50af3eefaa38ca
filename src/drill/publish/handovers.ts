// The planned part of each trial of the `publish` drill: a group with a slow member goes through graceful restarts of
// brokers and through rebalances. The group has no members during the kills, after which it could repeat old records.

import { sleep } from '../../lib/base/async.ts'
import type { Weir } from '../../client/types.ts'
import type { Clock, Timers } from '../../lib/ports.ts'
import { PARTITION_COUNT } from './java-partitions.ts'
import { PacedMember } from './paced-member.ts'
import type { HandoverHistory } from './publish-report.ts'
import type { DrillClients, PlacedRecord, RecordsClient } from './records-client.ts'

const GROUP = 'drill-handovers'
const SLOW_RECORD_MS = 100
/** Several times the `drain.timeout.ms` of a local cluster, so that the broker exits during such a record. */
const LONG_RECORD_MS = 4_000
/** The slow member processes this many records before each handover, so that its window has opened. */
const WARM_UP_RECORDS = 10

interface HandoverOptions extends DrillClients {
  readonly clock: Clock
  readonly timers: Timers
  readonly weir: Weir
}

/** The steps that the planned part shares with the rest of the drill. */
interface DrillSteps {
  until(what: string, condition: () => boolean): Promise<void>
  /** Stops the broker with SIGTERM, starts it, and waits until all replicas are in sync. */
  restart(brokerId: number): Promise<void>
  /** Waits until `hasPassed` is true for every record that is acknowledged now. */
  untilPassed(who: string, hasPassed: (record: PlacedRecord) => boolean): Promise<void>
}

export class Handovers {
  readonly history: HandoverHistory = { applied: [], restarts: 0, rebalances: 0, joinsMs: [] }
  readonly #options: HandoverOptions
  readonly #topic: string
  readonly #steps: DrillSteps
  readonly #members = new Set<PacedMember>()
  /** The highest applied offset of each partition. */
  readonly #highest = new Map<number, number>()
  #nextRecordMs = SLOW_RECORD_MS
  #step = ''

  constructor(options: HandoverOptions, topic: string, steps: DrillSteps) {
    this.#options = options
    this.#topic = topic
    this.#steps = steps
  }

  /** Why a member has given up. */
  get failure(): string | undefined {
    return [...this.#members].find(({ failure }) => failure !== undefined)?.failure
  }

  async runTrial(): Promise<void> {
    const { client, clock, distantClient, weir } = this.#options
    const fast = await this.#join('fast', client)
    const slow = await this.#join('slow', distantClient, () => this.#processSlowly())

    await this.#untilBusy(slow)
    await this.#restart(slow.entryBroker!, 'the entry broker')

    await this.#untilBusy(slow)
    this.#nextRecordMs = LONG_RECORD_MS
    await this.#steps.until('the slow member to start a long record', () => this.#nextRecordMs !== LONG_RECORD_MS)
    await this.#restart(slow.entryBroker!, 'the entry broker during a long record')

    await this.#untilBusy(slow)
    await this.#restart((await weir.admin.describeGroup(GROUP)).coordinator, 'the coordinator')

    await this.#untilBusy(slow)
    const joinMs = clock.monotonicMs()
    const added = await this.#join('added', client)
    // The first records of the new member can come from a partition of the fast one.
    await this.#untilBalanced()
    this.history.joinsMs.push(clock.monotonicMs() - joinMs)

    await this.#untilBusy(slow)
    await this.#leave(slow)
    await this.#steps.untilPassed(
      'the group of the slow member',
      ({ offset, partition }) => (this.#highest.get(partition) ?? -1) >= offset
    )
    await this.#leave(added)
    await this.#leave(fast)
  }

  /** Resolves when the new member has applied a record. It applies each record after `work`. */
  async #join(name: string, client: RecordsClient, work?: () => Promise<void>): Promise<PacedMember> {
    this.#step = `the ${name} member joined`
    const member = new PacedMember({
      ...this.#options,
      client,
      open: { topics: [this.#topic], group: GROUP, clientId: `drill-${name}` },
      handle: async (record) => {
        await work?.()
        this.history.applied.push({ ...record, step: this.#step })
        this.#highest.set(record.partition, Math.max(record.offset, this.#highest.get(record.partition) ?? -1))
      }
    })
    if (this.#members.size > 0) this.history.rebalances++
    this.#members.add(member)
    await this.#steps.until(`the ${name} member to receive records`, () => member.processed > 0)
    return member
  }

  async #leave(member: PacedMember): Promise<void> {
    this.#step = 'a member left'
    member.leave()
    await this.#steps.until('a member to leave its group', () => member.hasLeft)
    this.#members.delete(member)
    if (this.#members.size > 0) this.history.rebalances++
  }

  async #restart(brokerId: number, role: string): Promise<void> {
    this.#step = `the restart of ${role} (broker ${brokerId})`
    await this.#steps.restart(brokerId)
    this.history.restarts++
  }

  #processSlowly(): Promise<void> {
    const done = sleep(this.#options.timers, this.#nextRecordMs)
    this.#nextRecordMs = SLOW_RECORD_MS
    return done
  }

  /** A handover tests nothing unless the slow member has records that it could still apply. */
  #untilBusy(slow: PacedMember): Promise<void> {
    const goals = [...this.#members].map((member) => ({ member, goal: member.processed + WARM_UP_RECORDS }))
    return this.#steps.until(
      'every member to process records, and the slow one to buffer some',
      () => goals.every(({ goal, member }) => member.processed >= goal) && slow.hasBufferedRecords
    )
  }

  #untilBalanced(): Promise<void> {
    const share = PARTITION_COUNT / this.#members.size
    return this.#steps.until('the slow member to hand a partition over', () =>
      [...this.#members].every(({ partitionCount }) => partitionCount === share)
    )
  }
}
