// The `publish` drill: publishes and subscribes through load balancers. Each trial kills the entry broker of a
// subscriber, a partition leader and the group's coordinator, one after the other, and then runs planned handovers.

import { sleep, withTimeout } from '../../lib/base/async.ts'
import { weirError, WeirError } from '../../lib/base/error-code.ts'
import { seededRandom } from '../../lib/base/seeded-random.ts'
import type { Weir } from '../../client/types.ts'
import type { DrillCluster, DrillNode } from '../drill-runner.ts'
import { RECOVERY_MAX_MS, until } from '../polling.ts'
import type { DrillScript } from '../scripts.ts'
import { Handovers } from './handovers.ts'
import { PARTITION_COUNT } from './java-partitions.ts'
import { publishReport, type Outage, type PublishDrillReport } from './publish-report.ts'
import { CALL_INTERVAL_MS, PUBLISHER_IDS, Publishers, type PublisherOptions } from './publishers.ts'
import type { PlacedRecord, RecordsClient } from './records-client.ts'
import { Subscriber } from './subscriber.ts'

const TOPIC = 'drill'
const GROUP = 'drill'
/** Long enough for every publisher to start a call, and too short for the suspended broker to be fenced. */
const SUSPEND_MS = 2 * CALL_INTERVAL_MS

export interface PublishDrillOptions extends PublisherOptions {
  readonly script: DrillScript
  readonly trials: number
  readonly seed: number
  readonly cluster: DrillCluster
  /** Connects to the brokers directly, to find the victims and to read the log. */
  readonly weir: Weir
  onTrial(trial: number, unavailableMs: number): void
}

/** The caller must close both clients afterwards, which stops the subscribers. */
export async function runPublishTrials(options: PublishDrillOptions): Promise<PublishDrillReport> {
  await options.weir.admin.createTopic({
    name: TOPIC,
    partitions: PARTITION_COUNT,
    replicationFactor: 3,
    configs: { 'min.insync.replicas': '2' }
  })
  return new PublishDrill(options).run()
}

class PublishDrill {
  readonly #options: PublishDrillOptions
  readonly #publishers: Publishers
  readonly #members: readonly Subscriber[]
  readonly #groupless: Subscriber
  readonly #subscribers: readonly Subscriber[]
  readonly #handovers: Handovers
  readonly #outages: Outage[] = []

  constructor(options: PublishDrillOptions) {
    const subscribe = (client: RecordsClient, group: string) => new Subscriber(client, options.timers, TOPIC, group)
    this.#options = options
    this.#publishers = new Publishers(options, TOPIC)
    this.#members = [subscribe(options.distantClient, GROUP), subscribe(options.client, GROUP)]
    this.#groupless = subscribe(options.client, '')
    this.#subscribers = [this.#groupless, ...this.#members]
    this.#handovers = new Handovers(options, TOPIC, {
      until: (what, condition) => this.#until(what, condition),
      restart: (brokerId) => this.#restartGracefully(brokerId),
      untilPassed: (who, hasPassed) => this.#untilPassed(who, hasPassed)
    })
  }

  async run(): Promise<PublishDrillReport> {
    let failure: string | undefined
    try {
      await this.#runTrials()
      await this.#publishers.stop()
      await this.#untilDelivered()
    } catch (error) {
      if (!(error instanceof WeirError || error instanceof ClientFailure)) throw error
      failure = error.message
      await this.#publishers.stop()
    }
    return publishReport(this.#options, {
      acked: this.#publishers.acked,
      stored: await this.#readLog(),
      receivedByGroup: this.#members.flatMap(({ received }) => received),
      receivedWithoutGroup: this.#groupless.received,
      counts: this.#publishers.counts,
      reopenedStreams: this.#reopenedStreams,
      handovers: this.#handovers.history,
      distantProxy: this.#options.distantClient.proxy,
      outages: this.#outages,
      failure
    })
  }

  get #reopenedStreams(): number {
    return this.#subscribers.reduce((sum, { reopenedStreams }) => sum + reopenedStreams, 0)
  }

  async #runTrials(): Promise<void> {
    const { seed, trials, weir } = this.#options
    const random = seededRandom(seed)
    await this.#untilPublished()
    await this.#until('every subscriber to receive records', () =>
      this.#subscribers.every(({ received }) => received.length > 0)
    )
    for (let trial = 1; trial <= trials; trial++) {
      const subscriber = this.#subscribers[(trial - 1) % this.#subscribers.length]!
      await this.#until('an open stream', () => subscriber.entryBroker !== undefined)
      const stallsMs = [
        await this.#killAndRestart(subscriber.entryBroker!),
        await this.#killAndRestart(
          (await weir.admin.describeTopic(TOPIC)).partitions[random.below(PARTITION_COUNT)]!.leader
        ),
        await this.#killAndRestart((await weir.admin.describeGroup(GROUP)).coordinator)
      ]
      await this.#handovers.runTrial()
      this.#options.onTrial(trial, Math.max(...stallsMs))
    }
  }

  /** The broker stays down until all clients have recovered. Resolves with the time for which publishing stalled. */
  async #killAndRestart(brokerId: number): Promise<number> {
    const { clock, cluster, timers } = this.#options
    const { counts, gaps } = this.#publishers
    const victim = cluster.brokers.find(({ id }) => id === brokerId)!
    const replica = cluster.brokers.find(({ id }) => id !== brokerId)!
    const before = { retriedCalls: counts.retriedCalls, reopenedStreams: this.#reopenedStreams }
    gaps.watch(PUBLISHER_IDS, clock.monotonicMs())
    // A suspended replica delays the responses, so the kill interrupts calls whose records are already in a log.
    replica.kill('SIGSTOP')
    await sleep(timers, SUSPEND_MS)
    victim.kill('SIGKILL')
    replica.kill('SIGCONT')
    const killMs = clock.monotonicMs()
    await victim.exited
    // The first responses can belong to calls from before the kill.
    await this.#untilPublished()
    await this.#untilPublished()
    await this.#untilDelivered()
    const nowMs = clock.monotonicMs()
    const unavailableMs = gaps.longestMs(nowMs)
    this.#outages.push({
      unavailableMs,
      catchUpMs: nowMs - killMs,
      hasRetriedCall: counts.retriedCalls > before.retriedCalls,
      hasReopenedStream: this.#reopenedStreams > before.reopenedStreams
    })
    await this.#start(victim)
    return unavailableMs
  }

  async #restartGracefully(brokerId: number): Promise<void> {
    const { cluster, timers } = this.#options
    const broker = cluster.brokers.find(({ id }) => id === brokerId)!
    broker.kill('SIGTERM')
    await withTimeout(timers, broker.exited, RECOVERY_MAX_MS, () =>
      weirError('REQUEST_TIMED_OUT', `broker ${brokerId} did not exit within ${RECOVERY_MAX_MS} ms of SIGTERM`)
    )
    await this.#start(broker)
  }

  async #start(broker: DrillNode): Promise<void> {
    await broker.start()
    await broker.ready()
    await this.#until(
      'all replicas to be in sync',
      async () => (await this.#options.weir.admin.listPartitions(undefined, true)).length === 0
    )
  }

  #untilPublished(): Promise<void> {
    const startMs = this.#options.clock.monotonicMs()
    return this.#until('a response to every publisher', () =>
      PUBLISHER_IDS.every((id) => this.#publishers.gaps.lastMs(id) > startMs)
    )
  }

  async #untilDelivered(): Promise<void> {
    await Promise.all([
      this.#untilPassed('the subscriber without a group', (record) => this.#groupless.hasPassed(record)),
      this.#untilPassed('the group', (record) => this.#members.some((member) => member.hasPassed(record)))
    ])
  }

  /** Waits until `hasPassed` is true for every record that is acknowledged now. */
  #untilPassed(who: string, hasPassed: (record: PlacedRecord) => boolean): Promise<void> {
    const newest = new Map<number, PlacedRecord>()
    for (const record of this.#publishers.acked)
      if (record.offset > (newest.get(record.partition)?.offset ?? -1)) newest.set(record.partition, record)
    return this.#until(`${who} to catch up`, () => [...newest.values()].every(hasPassed))
  }

  #until(what: string, condition: () => Promise<boolean> | boolean): Promise<void> {
    return until(this.#options, what, () => {
      for (const { failure } of [this.#publishers, this.#handovers, ...this.#subscribers])
        if (failure !== undefined) throw new ClientFailure(failure)
      return condition()
    })
  }

  async #readLog(): Promise<readonly PlacedRecord[]> {
    const textOf = (bytes: Uint8Array | null) => Buffer.from(bytes ?? []).toString()
    const consumer = this.#options.weir.consumer({ topics: [TOPIC], from: 'start', until: 'end' })
    const stored: PlacedRecord[] = []
    for await (const { key, offset, partition, value } of consumer)
      stored.push({ key: textOf(key), value: textOf(value), partition, offset })
    return stored
  }
}

/** A publisher or subscriber has given up. */
class ClientFailure extends Error {}
