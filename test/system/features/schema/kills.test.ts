// Registers the same schemas over REST through three brokers at once, while brokers and whole clusters are killed with
// SIGKILL. Set ROUNDS=10 for a longer run.

import { expect } from 'chai'

import { noop } from '../../../../src/lib/base/async.ts'
import { groupByKey } from '../../../../src/lib/base/maps.ts'
import { LocalCluster } from '../../../../src/cli/local/local-cluster.ts'
import { connect } from '../../../../src/client/index.ts'
import type { Weir } from '../../../../src/client/types.ts'
import { pause, until } from '../../../support/ledger.ts'
import { numberedSchema, postSchema, settledCoordinator, whileKilled } from '../../../support/registry-cluster.ts'

const ROUNDS = Number(process.env['ROUNDS'] ?? 1)
const WRITERS = 4
const ACKNOWLEDGMENTS_PER_PHASE = 30
const PROGRESS_WITHIN_MS = 60_000

interface Registration {
  readonly subject: string
  readonly version: number
  readonly id: number
  readonly schema: string
}

/** Each writer sends a new schema to all brokers at once: twice under one subject, and once under another. */
class Writers {
  readonly acknowledged: Registration[] = []
  failed = 0
  readonly #urls: readonly string[]
  readonly #counts: number[]
  readonly #running: Promise<unknown>
  #next = 0
  #isStopped = false

  constructor(urls: readonly string[]) {
    this.#urls = urls
    this.#counts = urls.map(() => 0)
    this.#running = Promise.all(Array.from({ length: WRITERS }, () => this.#write()))
    this.#running.catch(noop)
  }

  /** Waits until every running broker has acknowledged more registrations. */
  async progress({ brokers }: LocalCluster): Promise<void> {
    const goals = this.#counts.map((count) => count + ACKNOWLEDGMENTS_PER_PHASE)
    const findStalled = () =>
      Promise.resolve(brokers.find(({ alive }, at) => alive && this.#counts[at]! < goals[at]!)?.name)
    await Promise.race([this.#running, until(findStalled, PROGRESS_WITHIN_MS)])
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#running
  }

  async #write(): Promise<void> {
    while (!this.#isStopped) {
      const number = this.#next++
      const subjectAt = (at: number) => `${at === number % 3 ? 'copies' : 'orders'}-${Math.floor(number / 100)}`
      await Promise.all(this.#urls.map((_, at) => this.#register(at, subjectAt(at), numberedSchema(number))))
    }
  }

  /** Never retries, because a retry would restore a version that another broker has acknowledged and then lost. */
  async #register(at: number, subject: string, schema: string): Promise<void> {
    const response = await postSchema(this.#urls[at]!, subject, schema).catch(() => undefined)
    const text = await response?.text().catch(() => undefined)
    if (response === undefined || text === undefined || response.status >= 500) {
      this.failed++
      return pause(100)
    }
    expect(response.status, text).to.equal(200)
    const { id, version } = JSON.parse(text) as Registration
    this.acknowledged.push({ subject, version, id, schema })
    this.#counts[at]!++
  }
}

function textOf({ id, schema, subject, version }: Registration): string {
  return `version ${version} of ${subject}, id ${id}: ${schema}`
}

async function storedAt(url: string): Promise<readonly Registration[]> {
  const response = await fetch(`${url}/schemas`)
  expect(response.status).to.equal(200)
  return (await response.json()) as Registration[]
}

function checkStored(stored: readonly Registration[], acknowledged: readonly Registration[]): void {
  const texts = new Set(stored.map(textOf))
  expect(
    acknowledged.map(textOf).filter((text) => !texts.has(text)),
    'lost registrations'
  ).to.deep.equal([])
  const distinct = (keyOf: (one: Registration) => unknown) => new Set(stored.map(keyOf)).size
  const pairs = distinct(({ id, schema }) => `${id} ${schema}`)
  expect(
    distinct(({ id }) => id),
    'one schema for each id'
  ).to.equal(pairs)
  expect(
    distinct(({ schema }) => schema),
    'one id for each schema'
  ).to.equal(pairs)
  expect(
    distinct(({ id, subject }) => `${id} ${subject}`),
    'one version for each schema'
  ).to.equal(stored.length)
  for (const [subject, versions] of groupByKey(stored, (one) => one.subject))
    expect(
      versions.map(({ version }) => version),
      subject
    ).to.deep.equal(versions.map((_, at) => at + 1))
}

describe('schema registration under kills @slow', function () {
  this.timeout(ROUNDS * 240_000)
  let cluster: LocalCluster
  let weir: Weir

  before(async () => {
    cluster = await LocalCluster.start({ controllers: 1, brokers: 3, port: 'free', schemaRegistry: true })
    weir = await connect({ bootstrap: cluster.bootstrap })
  })
  after(async () => {
    await weir.close()
    cluster.killAll()
    await cluster.close()
  })

  it('gives each schema one id, and loses none', async () => {
    const { brokers, controllers, schemaRegistries } = cluster
    const writers = new Writers(schemaRegistries)
    const progress = () => writers.progress(cluster)
    const recovered = () => progress().then(() => settledCoordinator(cluster, weir))
    try {
      for (let round = 0; round < ROUNDS; round++) {
        await whileKilled([await recovered()], progress)
        const coordinator = await recovered()
        await whileKilled([brokers.find((node) => node !== coordinator)!], progress)
        await recovered()
        await whileKilled([...controllers, ...brokers], progress)
      }
      await progress()
    } finally {
      await writers.stop()
    }
    const { acknowledged, failed } = writers
    for (const url of schemaRegistries) checkStored(await storedAt(url), acknowledged)
    const count = (key: keyof Registration) => new Set(acknowledged.map((one) => one[key])).size
    console.log(
      `      ${acknowledged.length} acknowledged registrations of ${count('schema')} schemas with ${count('id')} ids, ` +
        `none lost; ${failed} failed requests; ${ROUNDS} × SIGKILL of the coordinator, a follower and all nodes`
    )
  })
})
