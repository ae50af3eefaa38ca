// The `publish` drill: publishes and subscribes through a load balancer. Each trial kills the entry broker of a
// subscriber, a partition leader and the group's coordinator, one after the other.

import { sleep } from '../../lib/base/async.ts'
import { WeirError } from '../../lib/base/error-code.ts'
import { seededRandom } from '../../lib/base/seeded-random.ts'
import type { Weir } from '../../client/types.ts'
import type { DrillCluster } from '../drill-runner.ts'
import { until } from '../polling.ts'
import type { DrillScript } from '../scripts.ts'
import { PARTITION_COUNT } from './java-partitions.ts'
import { publishReport, type Outage, type PublishDrillReport } from './publish-report.ts'
import { CALL_INTERVAL_MS, PUBLISHER_IDS, Publishers, type PublisherOptions } from './publishers.ts'
import type { PlacedRecord } from './records-client.ts'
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

/** The caller must close `options.client` afterwards, which stops the subscribers. */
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
  readonly #outages: Outage[] = []

  constructor(options: PublishDrillOptions) {
    const subscribe = (group: string) => new Subscriber(options.client, options.timers, TOPIC, group)
    this.#options = options
    this.#publishers = new Publishers(options, TOPIC)
    this.#members = [subscribe(GROUP), subscribe(GROUP)]
    this.#groupless = subscribe('')
    this.#subscribers = [this.#groupless, ...this.#members]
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
      reopenedStreams: this.#subscribers.reduce((sum, { reopenedStreams }) => sum + reopenedStreams, 0),
      outages: this.#outages,
      failure
    })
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
      this.#options.onTrial(trial, Math.max(...stallsMs))
    }
  }

  /** The broker stays down until all clients have recovered. Resolves with the time for which publishing stalled. */
  async #killAndRestart(brokerId: number): Promise<number> {
    const [{ clock, cluster, timers, weir }, { gaps }] = [this.#options, this.#publishers]
    const victim = cluster.brokers.find(({ id }) => id === brokerId)!
    const replica = cluster.brokers.find(({ id }) => id !== brokerId)!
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
    this.#outages.push({ unavailableMs, catchUpMs: nowMs - killMs })
    await victim.start()
    await victim.ready()
    await this.#until(
      'all replicas to be in sync',
      async () => (await weir.admin.listPartitions(undefined, true)).length === 0
    )
    return unavailableMs
  }

  #untilPublished(): Promise<void> {
    const startMs = this.#options.clock.monotonicMs()
    return this.#until('a response to every publisher', () =>
      PUBLISHER_IDS.every((id) => this.#publishers.gaps.lastMs(id) > startMs)
    )
  }

  /** Waits until the subscriptions have reached every record that is acknowledged now. */
  async #untilDelivered(): Promise<void> {
    const newest = new Map<number, PlacedRecord>()
    for (const record of this.#publishers.acked)
      if (record.offset > (newest.get(record.partition)?.offset ?? -1)) newest.set(record.partition, record)
    const hasCaughtUp = (subscribers: readonly Subscriber[]) =>
      [...newest.values()].every((record) => subscribers.some((one) => one.hasPassed(record)))
    await this.#until('the subscriber without a group to catch up', () => hasCaughtUp([this.#groupless]))
    await this.#until('the group to catch up', () => hasCaughtUp(this.#members))
  }

  #until(what: string, condition: () => Promise<boolean> | boolean): Promise<void> {
    return until(this.#options, what, () => {
      for (const { failure } of [this.#publishers, ...this.#subscribers])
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
