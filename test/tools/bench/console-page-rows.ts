// Measures how long each page of the console takes to show its data in Chromium, on a secure cluster with 10,000
// partitions and 1,000 groups. REPLICAS=n sets the replication factor of the small topics (default 1).

import { setTimeout as sleep } from 'node:timers/promises'

import { chromium, type Page } from 'playwright-core'

import { connect, readClientFile, type Weir } from '../../../src/client/index.ts'
import { findChromium } from '../../system/console/browser/harness.ts'
import { until } from '../../support/ledger.ts'
import { median } from '../../support/numbers.ts'
import { countFromEnvironment, setPriority } from './environment.ts'
import { pidsOf, type Harness } from './harness.ts'
import type { Measurement } from './measurement.ts'
import { idleCpuPercent } from './process-usage.ts'

const TIMEOUT_MS = 300_000
const LOADS = 3
const AIM_MS = 1_000
/** The pages are measured once the nodes use less than this share of a core, or after SETTLE_MS. */
const IDLE_PERCENT = 25
const SETTLE_MS = 15_000
/** Lets the work that a page has started in the background finish before the next load. */
const PAUSE_MS = 300
const PASSWORD = 'password of the benchmark'
/** One large topic and 900 small ones. Each small topic has one group, and the large topic has ten. */
const LARGE = 'large'
const LARGE_PARTITIONS = 1_000
const LARGE_GROUPS = 10
const SMALL_TOPICS = 900
const SMALL_PARTITIONS = 10
const GROUPS = 1_000
const RECORDS_PER_PARTITION = 10
const TRANSACTIONAL_IDS = 100
const ACLS = 1_000
const QUOTAS = 100
const CONCURRENCY = 50

const SLOWEST_REQUEST = `Math.max(0, ...performance.getEntriesByType('resource')
  .filter(({ name }) => name.includes('/api/')).map(({ duration }) => duration))`

const ROW = 'tbody tr'
/** Each page, with an element that appears only once its data has loaded. */
const PAGES: readonly (readonly [path: string, selector: string])[] = [
  ['', '.health'],
  ['brokers/1', '.stats'],
  ['brokers/1/replicas', ROW],
  ['brokers/1/settings', ROW],
  ['brokers/1/history', '.timeline li'],
  ['topics', ROW],
  [`topics/${LARGE}`, ROW],
  [`topics/${LARGE}/records`, ROW],
  [`topics/${LARGE}/groups`, ROW],
  [`topics/${LARGE}/settings`, ROW],
  [`topics/${LARGE}/history`, '.timeline li'],
  ['groups', ROW],
  ['groups?sort=-lag', ROW],
  ['groups/group-0', ROW],
  ['groups/group-0/members', '.empty'],
  ['transactions', ROW],
  ['transactions/id-0', '.stats'],
  ['moves/balance', ROW],
  ['access', ROW],
  ['access/acls', ROW],
  ['access/explain?user=user-1&name=small-1', ROW],
  ['access/quotas', ROW],
  ['history', '.timeline li']
]

export async function consolePagesRow(harness: Harness): Promise<Measurement[]> {
  // The throttle keeps the moves in progress while their page is measured.
  const cluster = await harness.newCluster({ 'move.max.bytes.per.second': '1' }, true)
  try {
    await using weir = await connect({ ...readClientFile(cluster.clientFile!), timeoutMs: TIMEOUT_MS })
    await populate(weir, harness.options.report)
    // The brokers are still writing the checkpoints of thousands of new logs.
    const deadlineMs = performance.now() + SETTLE_MS
    let busy = Infinity
    while (busy > IDLE_PERCENT && performance.now() < deadlineMs) busy = await idleCpuPercent(pidsOf(cluster), 5_000)
    const pages = await measurePages(`https://${cluster.brokers[0]!.http}/console/`, weir, harness.options.report)
    return [{ figure: 'CPU of all nodes before the first page', value: busy, unit: '% of a core' }, ...pages]
  } finally {
    cluster.killAll()
    await cluster.close()
  }
}

async function forEach(count: number, act: (index: number) => Promise<unknown>): Promise<void> {
  let next = 0
  const work = async () => {
    while (next < count) await act(next++)
  }
  await Promise.all(Array.from({ length: CONCURRENCY }, work))
}

async function populate(weir: Weir, report: (text: string) => void): Promise<void> {
  const { admin } = weir
  const small = Array.from({ length: SMALL_TOPICS }, (_, at) => ({ name: `small-${at}`, partitions: SMALL_PARTITIONS }))
  // The large topic avoids broker 3, so that there is something to balance and to move.
  const assignment = Array.from({ length: LARGE_PARTITIONS }, (_, at) => (at % 2 === 0 ? [1, 2] : [2, 1]))
  const created = await admin.createTopics([
    ...small.map((topic) => ({ ...topic, replicationFactor: countFromEnvironment('REPLICAS', 1) })),
    { name: LARGE, assignment }
  ])
  const failure = created.find(({ error }) => error !== undefined)?.error
  if (failure !== undefined) throw failure
  const topics = [...small, { name: LARGE, partitions: LARGE_PARTITIONS }]
  await forEach(topics.length, (at) => admin.offsets(topics[at]!.name, 'end'))
  report('created the topics')
  const producer = weir.producer({ deliveryTimeoutMs: TIMEOUT_MS })
  await forEach(topics.length, (at) => {
    const { name: topic, partitions } = topics[at]!
    const send = (_: unknown, index: number) =>
      producer.send({ topic, partition: index % partitions, value: `{"n":${index}}` })
    return Promise.all(Array.from({ length: partitions * RECORDS_PER_PARTITION }, send))
  })
  report('produced the records')
  await forEach(GROUPS, (at) => {
    const topic = at < LARGE_GROUPS ? LARGE : `small-${at % SMALL_TOPICS}`
    return admin.resetGroup(`group-${at}`, 1, { partitions: [{ topic }], execute: true })
  })
  await forEach(TRANSACTIONAL_IDS, async (at) => {
    await using transactional = weir.producer({ transactionalId: `id-${at}` })
    await transactional.transaction((transaction) => transaction.send({ topic: 'small-0', value: 'x' }))
  })
  const acl = (at: number) => ({
    principal: `User:user-${at}`,
    operation: 'READ',
    resourceType: 'TOPIC',
    resourceName: `small-${at}`
  })
  await admin.addAcls(Array.from({ length: ACLS }, (_, at) => acl(at)))
  await forEach(QUOTAS, (at) => admin.setQuota({ user: `user-${at}` }, { producer_byte_rate: 1e6 }))
  await admin.setUser('admin', PASSWORD)
  await until(
    async () => ((await admin.listPartitions([], true)).length === 0 ? undefined : 'replicas are out of sync'),
    TIMEOUT_MS
  )
  report('created the groups')
}

async function measurePages(url: string, { admin }: Weir, report: (text: string) => void): Promise<Measurement[]> {
  const browser = await chromium.launch({ executablePath: findChromium(), args: ['--disable-gpu'] })
  try {
    const { processInfo } = await (await browser.newBrowserCDPSession()).send('SystemInfo.getProcessInfo')
    setPriority(processInfo.map(({ id }) => id))
    const context = await browser.newContext({ viewport: { width: 1360, height: 860 }, ignoreHTTPSErrors: true })
    const page = await context.newPage()
    const lines: Measurement[] = [
      { figure: 'login page, including the start of the console', value: await loadMs(page, url, 'form'), unit: 'ms' }
    ]
    const login = await context.request.post(`${url}api/session`, { data: { user: 'admin', password: PASSWORD } })
    if (!login.ok()) throw new Error(`the login failed: ${await login.text()}`)
    const measure = async (path: string, selector: string) => {
      const loads: number[] = []
      let apiMs = 0
      while (loads.length < LOADS) {
        loads.push(await loadMs(page, url + path, selector))
        apiMs = Math.max(apiMs, await page.evaluate<number>(SLOWEST_REQUEST))
        await page.goto('about:blank')
        await sleep(PAUSE_MS)
      }
      const note = `median ${Math.round(median(loads))} ms, slowest API request ${Math.round(apiMs)} ms`
      lines.push({
        figure: `/${path}, slowest of ${LOADS}`,
        value: Math.max(...loads),
        unit: 'ms',
        aim: { most: AIM_MS },
        note
      })
      report(`/${path}: ${loads.map(Math.round).join(', ')} ms; ${note}`)
    }
    for (const [path, selector] of PAGES) await measure(path, selector)
    const moves = Array.from({ length: LARGE_PARTITIONS }, (_, partition) => ({
      topic: LARGE,
      partition,
      replicas: [1, 3]
    }))
    await admin.movePartitions(moves, { queue: true })
    await measure('moves', ROW)
    return lines
  } finally {
    await browser.close()
  }
}

/** Returns the time from the start of a navigation to the end of the first frame that contains `selector`. */
async function loadMs(page: Page, url: string, selector: string): Promise<number> {
  await page.goto(url, { waitUntil: 'commit' })
  return page.evaluate<number>(`new Promise((resolve, reject) => {
    const check = () => {
      if (document.querySelector(${JSON.stringify(selector)})) setTimeout(() => resolve(performance.now()))
      else if (performance.now() < 30000) requestAnimationFrame(check)
      else reject(new Error(location.href + ' shows: ' + document.body.innerText))
    }
    requestAnimationFrame(check)
  })`)
}
