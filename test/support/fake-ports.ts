// The ports of a node under test: virtual time, a fake network, and an in-memory disk and stores that survive restarts.

import { seededRandom } from '../../src/lib/base/seeded-random.ts'
import type { LogFields, Logger, Metrics, OpenKeyValueStore, Ports, Tcp } from '../../src/lib/ports.ts'
import { MemoryDisk } from '../../src/testing/memory-disk.ts'
import { memoryStores, type MemoryStores } from '../../src/testing/memory-kv.ts'
import type { FakeNetwork } from './fake-network.ts'
import type { FakeTime } from './fake-time.ts'

export interface LogLine {
  readonly level: string
  readonly text: string
  readonly fields: LogFields
}

/** A logger that records every line. */
export class FakeLogger implements Logger {
  readonly lines: LogLine[] = []
  debug(text: string, fields: LogFields = {}): void {
    this.lines.push({ level: 'debug', text, fields })
  }
  info(text: string, fields: LogFields = {}): void {
    this.lines.push({ level: 'info', text, fields })
  }
  warn(text: string, fields: LogFields = {}): void {
    this.lines.push({ level: 'warn', text, fields })
  }
  error(text: string, fields: LogFields = {}): void {
    this.lines.push({ level: 'error', text, fields })
  }
  with(): Logger {
    return this
  }
  texts(level: string): string[] {
    return this.lines.filter((line) => line.level === level).map(({ text }) => text)
  }
}

/** Records the total of each counter and the last value of each gauge. */
export class FakeMetrics implements Metrics {
  readonly counts = new Map<string, number>()
  readonly gauges = new Map<string, number>()
  count(name: string, by = 1): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + by)
  }
  gauge(name: string, value: number | undefined): void {
    if (value === undefined) this.gauges.delete(name)
    else this.gauges.set(name, value)
  }

  observe(): void {
    /* histograms are not recorded */
  }
  onScrape(): void {
    /* nothing scrapes these metrics */
  }
}

export const noMetrics: Metrics = { count: () => {}, gauge: () => {}, observe: () => {}, onScrape: () => {} }

/**
 * Rethrows an internal error as an uncaught exception, so that the test fails even though the node caught the error.
 */
export function failOnInternalError(error: unknown): void {
  queueMicrotask(() => {
    throw error
  })
}

/** The storage of a node, which survives a restart. */
export interface FakeData {
  readonly disk: MemoryDisk
  readonly stores: MemoryStores
  readonly openKeyValueStore: OpenKeyValueStore
}

export function fakeData(time: FakeTime): FakeData {
  const stores = memoryStores()
  return {
    disk: new MemoryDisk({
      defer: (done) => {
        time.soon(done)
      }
    }),
    stores,
    openKeyValueStore: async (path) => {
      const store = await stores.open(path)
      return {
        get: (key) => time.io(store.get(key)),
        write: (batch, durability) => time.io(store.write(batch, durability)),
        range: (from, to, limit) => time.io(store.range(from, to, limit)),
        lostFile: () => store.lostFile(),
        close: () => store.close()
      }
    }
  }
}

export interface FakePorts extends Ports {
  readonly logger: FakeLogger
  /** The fatal errors that the node has reported by calling `die`. */
  readonly deaths: { readonly reason: string; readonly cause: unknown }[]
  /** Collects later internal errors in the returned array instead of failing the test. */
  captureInternalErrors(): unknown[]
}

const NO_TCP = 'the fake ports do not support TCP'
const noTcp: Tcp = {
  listen: () => Promise.reject(new Error(NO_TCP)),
  connect: (_address, handlers) => {
    queueMicrotask(() => handlers.close(NO_TCP))
    return { write: () => {}, destroy: () => {} }
  }
}

export function fakePorts(options: {
  readonly time: FakeTime
  readonly network: FakeNetwork
  readonly name: string
  readonly data: FakeData
  readonly seed: number
}): FakePorts {
  const { time, network, name, data, seed } = options
  const deaths: FakePorts['deaths'] = []
  let captured: unknown[] | undefined
  return {
    clock: time,
    timers: time,
    random: seededRandom(seed),
    disk: data.disk,
    openKeyValueStore: data.openKeyValueStore,
    network: network.node(name),
    tcp: noTcp,
    logger: new FakeLogger(),
    metrics: noMetrics,
    deaths,
    captureInternalErrors: () => (captured = []),
    onInternalError: (error) => {
      if (captured === undefined) failOnInternalError(error)
      else captured.push(error)
    },
    die: (reason, cause) => {
      deaths.push({ reason, cause })
      network.kill(name)
    }
  }
}
