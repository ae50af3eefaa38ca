// The sources of test files that Jest, Vitest and `node:test` run against the installed packages.

import { readFileSync } from 'node:fs'

import { repoPath } from '../../support/paths.ts'

/** How a runner's test file declares tests, loads a package, and controls fake timers. */
export interface Runner {
  /** Declares `test` and `assert`. */
  readonly header: string
  load(name: string): string
  readonly useFakes: string
  /** Fakes only `Date`, and sets it to `now`. */
  readonly useFakeDate: string
  /** An expression that advances the fakes by `ms`. */
  readonly advance: string
  readonly useReal: string
}

export const JEST: Runner = {
  header: "const assert = require('node:assert')",
  load: (name) => `require('${name}')`,
  useFakes: 'jest.useFakeTimers({ now: 0 })',
  useFakeDate: "jest.spyOn(Date, 'now').mockReturnValue(now)",
  advance: 'jest.advanceTimersByTime(ms)',
  useReal: 'jest.useRealTimers()'
}

export const VITEST: Runner = {
  header: "import assert from 'node:assert'; import { test, vi } from 'vitest'",
  load: (name) => `await import('${name}')`,
  useFakes: 'vi.useFakeTimers({ now: 0 })',
  useFakeDate: "vi.useFakeTimers({ now, toFake: ['Date'] })",
  advance: 'vi.advanceTimersByTime(ms)',
  useReal: 'vi.useRealTimers()'
}

export const NODE_TEST: Runner = {
  header: "import assert from 'node:assert'; import { mock, test } from 'node:test'",
  load: (name) => `await import('${name}')`,
  useFakes: 'mock.timers.enable({ now: 0 })',
  useFakeDate: "mock.timers.enable({ now, apis: ['Date'] })",
  advance: 'mock.timers.tick(ms)',
  useReal: 'mock.timers.reset()'
}

/** Declares `roundTrip(weir)`, which sends a record to the topic `t` and reads it back. */
export const ROUND_TRIP = `
async function roundTrip(weir, options = {}) {
  const value = new Uint8Array(2_000).fill(65)
  const { offset } = await weir.producer({ lingerMs: 5, ...options }).send({ topic: 't', key: 'k', value })
  const consumer = weir.consumer({ topics: ['t'], from: 'start', until: 'end' })
  for await (const record of consumer) if (record.offset === offset) return assert.equal(Buffer.from(record.value).toString(), 'A'.repeat(2_000))
  assert.fail('the record is missing')
}`

const TOPICS = "topics: [{ name: 't', partitions: 1 }]"
export const SMALL_CLUSTER = `controllers: 1, brokers: 1, ${TOPICS}`

/** A file that uses a cluster for longer than a broker's session while the timers are fake, and afterward. */
export function fakeTimersFile(runner: Runner, enabled: 'before' | 'after', sdk: 'weir' | 'weir-client'): string {
  return `${runner.header}
    const realNow = Date.now
    ${enabled === 'before' ? runner.useFakes : ''}
    const { connect } = ${runner.load(sdk)}
    const { startCluster } = ${runner.load('weir/testing')}
    ${ROUND_TRIP}
    test('ignores fake timers', async () => {
      const cluster = await startCluster({ controllers: 1, ${TOPICS} })
      const weir = await connect({ bootstrap: cluster.bootstrap })
      try {
        ${enabled === 'after' ? runner.useFakes : ''}
        let hasFired = false
        setTimeout(() => (hasFired = true), 1)
        await roundTrip(weir)
        const [record] = await weir.consumer({ topics: ['t'], from: 'start' }).poll(20_000)
        assert(Math.abs(record.timestamp - realNow()) < 600_000, 'the timestamp is real')

        const idle = weir.consumer({ topics: ['t'], from: 'end' })
        for (const untilMs = realNow() + 3_500; realNow() < untilMs; ) assert.equal((await idle.poll(500)).length, 0)
        assert(!hasFired, 'the timers of the test stay fake')
        for (const ms of [1, 3_600_000]) ${runner.advance}
        assert(hasFired)
        await cluster.broker(await cluster.leaderOf('t', 0)).restart()
        await roundTrip(weir)

        ${runner.useReal}
        await cluster.ready()
        await roundTrip(weir)
      } finally {
        await weir.close()
        await cluster.close()
      }
    })`
}

/** A file that moves the time of the SDK and the cluster a year ahead, as it could in release 0.5. */
function fakeDateFile(runner: Runner): string {
  return `${runner.header}
    const { startCluster } = ${runner.load('weir/testing')}
    test('follows a fake Date', async () => {
      const now = Date.now() + 365 * 86_400_000
      ${runner.useFakeDate}
      const cluster = await startCluster({ ${SMALL_CLUSTER} })
      try {
        const weir = await cluster.connect()
        await weir.producer().send({ topic: 't', value: 'v' })
        const [record] = await weir.consumer({ topics: ['t'], from: 'start' }).poll(20_000)
        assert.equal(record.timestamp, now)
      } finally {
        await cluster.close()
      }
    })`
}

/** The four combinations of when the fakes are enabled and which package is the SDK, and a fake `Date`, by file name. */
export function fakeTimersFiles(runner: Runner, extension: string): Record<string, string> {
  const combinations = Object.fromEntries<string>(
    (['before', 'after'] as const).flatMap((enabled) =>
      (['weir', 'weir-client'] as const).map(
        (sdk) => [`fakes-${enabled}-${sdk}.test.${extension}`, fakeTimersFile(runner, enabled, sdk)] as const
      )
    )
  )
  return { ...combinations, [`fake-date.test.${extension}`]: fakeDateFile(runner) }
}

/** A file that uses every codec and both SDKs in jsdom. `pragma` selects the environment. */
export function jsdomFile(runner: Runner, pragma: string): string {
  return `/** ${pragma} jsdom */
    ${runner.header}
    const { startCluster } = ${runner.load('weir/testing')}
    const { connect } = ${runner.load('weir-client')}
    const { createSerializer } = ${runner.load('weir/schemas')}
    ${ROUND_TRIP}
    test('works in jsdom', async () => {
      assert(window.document)
      const cluster = await startCluster({ ${SMALL_CLUSTER} })
      const client = await connect({ bootstrap: cluster.bootstrap })
      try {
        const weir = await cluster.connect()
        for (const compression of ['none', 'gzip', 'snappy', 'lz4', 'zstd']) {
          for (const sdk of [weir, client]) await roundTrip(sdk, { compression })
        }
        for (const [type, schema] of [
          ['AVRO', { type: 'record', name: 'A', fields: [{ name: 'n', type: 'int' }] }],
          ['PROTOBUF', 'syntax = "proto3"; message A { int32 n = 1; }']
        ]) {
          const { serialize } = await createSerializer(weir.schemas, { subject: type, type, schema })
          await weir.producer().send({ topic: 't', value: serialize({ n: 1 }) })
        }
        const stop = new AbortController()
        const worker = weir.worker({ topics: ['t'], group: 'g', signal: stop.signal }, () => stop.abort())
        await assert.rejects(worker.closed, /aborted/)
      } finally {
        await client.close()
        await cluster.close()
      }
    })`
}

/**
 * Returns files that each have a cluster. Of every three, one fakes the timers before the import and one after it. Each
 * fails if the cluster leaves a handle that would keep the process alive.
 */
export function parallelFiles(runner: Runner, extension: string, count: number): Record<string, string> {
  const fileOf = (index: number) => `${runner.header}
    ${index % 3 === 1 ? runner.useFakes : ''}
    const { startCluster } = ${runner.load('weir/testing')}
    ${ROUND_TRIP}
    const { scheduler } = ${runner.load('node:timers/promises')}
    const pause = () => Object.getPrototypeOf(scheduler).wait.call(scheduler, 1)
    const handles = () => process.getActiveResourcesInfo().filter((kind) => /TCP|UDP|Process|Timeout/.test(kind)).length
    test('has its own cluster', async () => {
      await pause()
      const before = handles()
      const cluster = await startCluster({ ${TOPICS} })
      try {
        ${index % 3 === 2 ? runner.useFakes : ''}
        const weir = await cluster.connect()
        await roundTrip(weir)
        await cluster.broker(await cluster.leaderOf('t', 0)).kill()
        await roundTrip(weir)
      } finally {
        await cluster.close()
      }
      // A socket's handle is released a few turns of the event loop after it has closed.
      for (let turn = 0; turn < 50 && handles() > before; turn++) await pause()
      assert(handles() <= before, process.getActiveResourcesInfo().join())
    })`
  return Object.fromEntries(
    Array.from({ length: count }, (_, index) => [`parallel-${index}.test.${extension}`, fileOf(index)])
  )
}

/** Returns the files that docs/testing.md shows under these headings. A file's first line is a comment with its name. */
export function guideFiles(...headings: readonly string[]): Record<string, string> {
  const sections = readFileSync(repoPath('docs/testing.md'), 'utf8').split(/^#+ /m)
  const texts = headings.map((heading) => sections.find((section) => section.startsWith(`${heading}\n`))!)
  return Object.fromEntries(
    [...texts.join('').matchAll(/^```js\n\/\/ (\S+)\n(.*?)^```/gms)].map(([, name, source]) => [name!, source!])
  )
}

/** Moves files into a folder of the project. */
export function inFolder(folder: string, files: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(Object.entries(files).map(([name, source]) => [`${folder}/${name}`, source]))
}
