// The `bit-rot` drill. Each trial stops a broker, flips one bit in a sealed segment, restarts the broker and makes it
// the partition leader. In half of the trials, a consumer then reads the segment. In the other half, the broker's
// background checksum scan (scrub) must find the corruption. The drill measures the time from the restart until the
// file is repaired.

import { sleep } from '../lib/base/async.ts'
import { ErrorCode, WeirError } from '../lib/base/error-code.ts'
import type { Weir } from '../client/types.ts'
import type { Clock, Disk, Random, Timers } from '../lib/ports.ts'
import { STEADY_MS, until } from './polling.ts'

/** Small initial segments let the drill start without a long wait for a segment to be sealed. */
const SMALL_SEGMENTS = { 'segment.bytes': '16384' }
const LOG_FILE = /^\d{20}\.log$/

export interface RestartableBroker {
  readonly id: number
  /** The broker's `data.dir`. */
  readonly dir: string
  /** Stops the broker with `signal`, awaits `meanwhile`, restarts the broker, and resolves when it is back in sync. */
  restart(signal: 'SIGTERM' | 'SIGKILL', meanwhile: () => Promise<void>): Promise<void>
}

export interface RotDrillDependencies {
  readonly weir: Weir
  readonly clock: Clock
  readonly timers: Timers
  readonly disk: Disk
  readonly topic: string
  readonly brokers: readonly RestartableBroker[]
}

export interface RotVerdict {
  readonly flipped: number
  readonly repaired: number
  /** The number of trials in which the corruption was visible to a consumer, as altered records or as an error. */
  readonly served: number
  /** The CORRUPT_MESSAGE error that the consumer received when all replicas were corrupt, or '' if there was none. */
  readonly withoutGoodCopy: string
}

/** The location of one bit in the first segment of a partition. */
interface SegmentBit {
  readonly partition: number
  readonly preferredLeader: RestartableBroker
  /** The path of the segment file, relative to `data.dir`. */
  readonly file: string
  readonly position: number
  readonly mask: number
  /** The offset after the last record of the segment. */
  readonly endOffset: number
}

export class RotDrill {
  readonly #deps: RotDrillDependencies
  readonly #counts = { flipped: 0, repaired: 0, served: 0 }

  constructor(deps: RotDrillDependencies) {
    this.#deps = deps
  }

  /** Resolves when every replica has a sealed segment. */
  async start(): Promise<void> {
    const {
      brokers,
      timers,
      topic,
      weir: { admin }
    } = this.#deps
    await admin.alterConfigs({ scope: 'topic', name: topic }, { set: SMALL_SEGMENTS })
    for (const { partition } of await admin.listPartitions([topic])) {
      for (const broker of brokers) {
        await until(
          this.#deps,
          'a segment to be sealed',
          async () => (await this.#segments(broker, partition)).length > 1
        )
      }
    }
    await admin.alterConfigs({ scope: 'topic', name: topic }, { unset: Object.keys(SMALL_SEGMENTS) })
    await sleep(timers, STEADY_MS)
  }

  /** Resolves with the milliseconds from the broker's restart to the repair. Rejects with WeirError on timeout. */
  async runTrial(random: Random): Promise<number> {
    const { clock } = this.#deps
    const bit = await this.#pickBit(random)
    const broker = bit.preferredLeader
    const records = await this.#read(bit)
    const original = await this.#xor(broker, bit, 0)
    const trial = this.#counts.flipped++
    let startMs = 0
    await broker.restart(trial % 4 < 2 ? 'SIGTERM' : 'SIGKILL', async () => {
      await this.#xor(broker, bit, bit.mask)
      startMs = clock.monotonicMs()
    })
    await this.#elect(bit)
    if (trial % 2 === 0 && (await this.#read(bit)) !== records) this.#counts.served++
    await until(this.#deps, `${bit.file} to be repaired`, async () => (await this.#xor(broker, bit, 0)) === original)
    this.#counts.repaired++
    return clock.monotonicMs() - startMs
  }

  /**
   * Runs the final check and returns the verdict. Corrupts all replicas, expects a consumer error, then restores one
   * replica and waits until the records are readable again.
   */
  async evaluate(random: Random): Promise<RotVerdict> {
    const { brokers, topic } = this.#deps
    const bit = await this.#pickBit(random)
    const records = await this.#read(bit)
    // Restart the leader so that it cannot serve these records from its cache.
    await bit.preferredLeader.restart('SIGTERM', async () => {
      await Promise.all(brokers.map((broker) => this.#xor(broker, bit, bit.mask)))
    })
    await this.#elect(bit)
    const got = await this.#read(bit)
    const isReported =
      got instanceof WeirError &&
      got.code === ErrorCode.CORRUPT_MESSAGE &&
      got.message.includes(`${topic}-${bit.partition}: offsets`)
    await bit.preferredLeader.restart('SIGTERM', async () => {
      await this.#xor(bit.preferredLeader, bit, bit.mask)
    })
    await until(this.#deps, 'the records to be readable again', async () => (await this.#read(bit)) === records)
    return { ...this.#counts, withoutGoodCopy: isReported ? `${got.name}: ${got.message}` : '' }
  }

  async #segments({ dir }: RestartableBroker, partition: number): Promise<readonly string[]> {
    const { disk, topic } = this.#deps
    return (await disk.list(`${dir}/${topic}-${partition}`)).filter((name) => LOG_FILE.test(name))
  }

  async #pickBit(random: Random): Promise<SegmentBit> {
    const { brokers, disk, topic, weir } = this.#deps
    const partitions = await weir.admin.listPartitions([topic])
    const { partition, replicas } = partitions[random.below(partitions.length)]!
    const preferredLeader = brokers.find(({ id }) => id === replicas[0])!
    const [first, second] = await this.#segments(preferredLeader, partition)
    const file = `${topic}-${partition}/${first}`
    const opened = await disk.open(`${preferredLeader.dir}/${file}`, { create: false })
    const position = random.below(opened.size())
    await opened.close()
    return { partition, preferredLeader, file, position, mask: 1 << random.below(8), endOffset: parseInt(second!, 10) }
  }

  /**
   * XORs the byte at `position` in the segment file with `mask`, and resolves with the byte's previous value. Pass a
   * mask of 0 to read the byte without changing it.
   */
  async #xor({ dir }: RestartableBroker, { file, position }: SegmentBit, mask: number): Promise<number> {
    const opened = await this.#deps.disk.open(`${dir}/${file}`, { create: false })
    try {
      const byte = new Uint8Array(1)
      await opened.read(byte, position)
      if (mask !== 0) opened.writeNow([Uint8Array.of(byte[0]! ^ mask)], position)
      return byte[0]!
    } finally {
      await opened.close()
    }
  }

  async #elect({ partition }: SegmentBit): Promise<void> {
    await this.#deps.weir.admin.electLeaders([{ topic: this.#deps.topic, partition }])
  }

  /** Consumes the segment and resolves with its records serialized as text, or with the consumer's error. */
  async #read({ endOffset, partition }: SegmentBit): Promise<string | WeirError> {
    const { topic, weir } = this.#deps
    const consumer = weir.consumer({ partitions: [{ topic, partition }], from: 'start', until: endOffset })
    let text = ''
    try {
      await until(this.#deps, 'the segment to be consumed', async () => {
        for (const { key, offset, timestamp, value } of await consumer.poll(STEADY_MS)) {
          text += `${offset} ${timestamp} ${key?.join()} ${value?.join()}\n`
        }
        return consumer.finished
      })
      return text
    } catch (error) {
      if (error instanceof WeirError) return error
      throw error
    } finally {
      await consumer.close()
    }
  }
}
