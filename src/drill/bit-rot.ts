// The drill `bit-rot`: flips one bit in a sealed segment of a stopped replica, starts its broker and lets it lead. In
// every other trial a consumer reads the segment, in the others the scrub has to find the bit. Measures the time from
// the start until the file is as it was.

import { sleep } from '../base/async.ts'
import { ErrorCode, WeirError } from '../base/error-code.ts'
import type { Weir } from '../client/types.ts'
import type { Clock, Disk, Random, Timers } from '../ports.ts'
import { STEADY_MS, until } from './steady.ts'

/** The first segments of each partition are so small, so that the drill need not wait for sealed ones. */
const SMALL_SEGMENTS = { 'segment.bytes': '16384' }
const LOG_FILE = /^\d{20}\.log$/

export interface RottingBroker {
  readonly id: number
  /** Its data.dir. */
  readonly dir: string
  /** Ends it with `signal`, awaits `meanwhile`, and resolves when it is in sync again. */
  restart(signal: 'SIGTERM' | 'SIGKILL', meanwhile: () => Promise<void>): Promise<void>
}

export interface RotDrillDependencies {
  readonly weir: Weir
  readonly clock: Clock
  readonly timers: Timers
  readonly disk: Disk
  readonly topic: string
  readonly brokers: readonly RottingBroker[]
}

export interface RotVerdict {
  readonly flipped: number
  readonly repaired: number
  /** Trials in which a consumer got other records than before, or an error. */
  readonly served: number
  /** The error that named the damage when all copies had it; empty when the consumer got no such error. */
  readonly withoutGoodCopy: string
}

/** One bit in the first segment of a partition. */
interface Bit {
  readonly partition: number
  readonly preferredLeader: RottingBroker
  /** Below data.dir. */
  readonly file: string
  readonly position: number
  readonly mask: number
  /** Of the segment. */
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
        await until(this.#deps, 'a segment is sealed', async () => (await this.#segments(broker, partition)).length > 1)
      }
    }
    await admin.alterConfigs({ scope: 'topic', name: topic }, { unset: Object.keys(SMALL_SEGMENTS) })
    await sleep(timers, STEADY_MS)
  }

  /** Resolves with the time from the start of the broker to the repair, ms. Rejects with WeirError without one. */
  async runTrial(random: Random): Promise<number> {
    const { clock } = this.#deps
    const bit = await this.#draw(random)
    const broker = bit.preferredLeader
    const records = await this.#read(bit)
    const sound = await this.#xor(broker, bit, 0)
    const trial = this.#counts.flipped++
    let startMs = 0
    await broker.restart(trial % 4 < 2 ? 'SIGTERM' : 'SIGKILL', async () => {
      await this.#xor(broker, bit, bit.mask)
      startMs = clock.monotonicMs()
    })
    await this.#elect(bit)
    if (trial % 2 === 0 && (await this.#read(bit)) !== records) this.#counts.served++
    await until(this.#deps, `${bit.file} is repaired`, async () => (await this.#xor(broker, bit, 0)) === sound)
    this.#counts.repaired++
    return clock.monotonicMs() - startMs
  }

  /** Flips one more bit in all copies, and then back in one of them, which must heal the others. */
  async judge(random: Random): Promise<RotVerdict> {
    const { brokers, topic } = this.#deps
    const bit = await this.#draw(random)
    const records = await this.#read(bit)
    // After its restart the leader has none of these records in memory.
    await bit.preferredLeader.restart('SIGTERM', async () => {
      await Promise.all(brokers.map((broker) => this.#xor(broker, bit, bit.mask)))
    })
    await this.#elect(bit)
    const got = await this.#read(bit)
    const isNamed =
      got instanceof WeirError &&
      got.code === ErrorCode.CORRUPT_MESSAGE &&
      got.message.includes(`${topic}-${bit.partition}: offsets`)
    await bit.preferredLeader.restart('SIGTERM', async () => {
      await this.#xor(bit.preferredLeader, bit, bit.mask)
    })
    await until(this.#deps, 'the records can be read again', async () => (await this.#read(bit)) === records)
    return { ...this.#counts, withoutGoodCopy: isNamed ? `${got.name}: ${got.message}` : '' }
  }

  async #segments({ dir }: RottingBroker, partition: number): Promise<readonly string[]> {
    const { disk, topic } = this.#deps
    return (await disk.list(`${dir}/${topic}-${partition}`)).filter((name) => LOG_FILE.test(name))
  }

  async #draw(random: Random): Promise<Bit> {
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

  /** Flips the bits of `mask` in the byte, and resolves with what it was. */
  async #xor({ dir }: RottingBroker, { file, position }: Bit, mask: number): Promise<number> {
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

  async #elect({ partition }: Bit): Promise<void> {
    await this.#deps.weir.admin.electLeaders([{ topic: this.#deps.topic, partition }])
  }

  /** The records of the segment as one text, or the error that the consumer got. */
  async #read({ endOffset, partition }: Bit): Promise<string | WeirError> {
    const { topic, weir } = this.#deps
    const consumer = weir.consumer({ partitions: [{ topic, partition }], from: 'start', until: endOffset })
    let text = ''
    try {
      await until(this.#deps, 'the segment is read', async () => {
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
