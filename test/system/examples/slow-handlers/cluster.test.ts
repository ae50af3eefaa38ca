// Runs the examples with slow handlers against broker processes, directly and through HAProxy with the manual's settings.

import { expect } from 'chai'
import { setTimeout as sleep } from 'node:timers/promises'

import { withProxyProcess } from '../../../../src/cli/drill-proxy/proxy-process.ts'
import { LocalCluster, type LocalNode } from '../../../../src/cli/local/local-cluster.ts'
import { connect, type Weir } from '../../../../src/client/index.ts'
import { BROKER_KEYS } from '../../../../src/lib/config/keys.ts'
import { until } from '../../../support/ledger.ts'
import { scratch } from '../../../support/scratch.ts'
import { codeBlocks } from '../../docs/markdown.ts'
import { read } from '../../docs/pages.ts'
import { buildExamples, ExampleProcesses, LANGUAGES, type ExampleProcess } from './example-programs.ts'

const DRAIN_TIMEOUT_MS = BROKER_KEYS['drain.timeout.ms'].default
const RECORD_MS = 100
const NEW_MEMBER_MS_MAX = 5_000
const PARTITIONS = 6
const BACKLOG_PER_PARTITION = 2_000
/** Replaces the manual's 50 s, so that a job can outlast it twice. */
const PROXY_TIMEOUT = '7s'
/** The shortest that a group may have. */
const LOCK_MS = 15_000
const LONG_JOB_MS = 16_000
/** A JVM exits with 143 after SIGTERM, even if it has shut down gracefully. */
const GRACEFUL_EXIT_CODES = [0, 143]

describe('the examples with slow handlers', function () {
  this.timeout(600_000)
  const newDir = scratch('slow-handlers')
  let cluster: LocalCluster
  let weir: Weir
  let processes: ExampleProcesses
  /** The topic and the group of the current test. */
  let name: string
  let tests = 0

  before(async () => {
    const brokerConfig = { 'drain.timeout.ms': String(DRAIN_TIMEOUT_MS) }
    cluster = await LocalCluster.start({ controllers: 1, brokers: 3, port: 'free', brokerConfig })
    weir = await connect({ bootstrap: cluster.bootstrap })
  })

  after(async () => {
    await weir.close()
    cluster.killAll()
    await cluster.close()
  })

  /** Each partition has one key, so its offsets are the versions of that key. */
  async function createBacklog(partitions: number, recordsPerPartition: number): Promise<void> {
    await weir.admin.createTopic({ name, partitions, replicationFactor: 3 })
    await using producer = weir.producer()
    await Promise.all(
      Array.from({ length: partitions * recordsPerPartition }, (_, index) =>
        producer.send({ topic: name, partition: index % partitions, key: `key-${index % partitions}`, value: 'update' })
      )
    )
  }

  async function createJobs(count: number): Promise<void> {
    const set = { 'share.record.lock.duration.ms': String(LOCK_MS), 'share.auto.offset.reset': 'earliest' }
    await weir.admin.alterConfigs({ scope: 'group', name }, { set })
    await createBacklog(1, count)
  }

  function withHaproxy(use: (address: string) => Promise<void>): Promise<void> {
    const brokerOf = (id: string) => cluster.brokers[Number(id) - 1]!
    const configOf = (address: string) =>
      codeBlocks(read('docs/grpc-proxies.md'), 'haproxy')[0]!
        .replaceAll('50s', PROXY_TIMEOUT)
        .replace('127.0.0.1:7200', address)
        .replaceAll(/\S+:720(\d) port 730\1$/gm, (_, id: string) => {
          return `${brokerOf(id).grpc} port ${brokerOf(id).http.split(':')[1]}`
        })
    return withProxyProcess({ command: 'haproxy', configOf, argumentsOf: (file) => ['-db', '-f', file] }, newDir(), use)
  }

  /** Each route provides the addresses of three clients. */
  const routes = {
    directly: (use: (addresses: readonly string[]) => Promise<void>) => use(cluster.bootstrap),
    'through HAProxy': (use: (addresses: readonly string[]) => Promise<void>) =>
      withHaproxy((address) => use([address, address, address]))
  }

  async function restart(broker: LocalNode): Promise<void> {
    broker.kill('SIGTERM')
    expect(await broker.exited, `the exit code of ${broker.name}`).to.equal(0)
    await broker.start()
    await broker.ready()
    await until(
      async () => ((await weir.admin.describeHealth()).healthy ? undefined : 'the cluster is unhealthy'),
      60_000
    )
  }

  const subscribe = (address: string, ms = RECORD_MS) => processes.start('subscribe', [address, name, name], ms)
  const work = (address: string, ms: number) => processes.start('work', [address, name, name], ms)

  async function waitForMore(phase: 'start' | 'end', count: number, ...members: ExampleProcess[]): Promise<void> {
    const goals = members.map((member) => ({ member, goal: member.count(phase) + count }))
    for (const { member, goal } of goals) {
      await processes.waitFor(`${member.name} to ${phase} ${count} more`, () => member.count(phase) >= goal)
    }
  }

  async function stop(...members: ExampleProcess[]): Promise<void> {
    for (const member of members) member.signal('SIGTERM')
    for (const member of members) expect(await member.exitCode(), processes.logs).to.be.oneOf(GRACEFUL_EXIT_CODES)
  }

  /** Compares each applied record with the newest of its key that any member had applied before. */
  function measureOrder() {
    const newest = new Map<number, number>()
    const counts = { applied: 0, outOfOrder: 0, repeated: 0, skipped: 0 }
    for (const { offset, partition } of processes.events('end')) {
      const before = newest.get(partition) ?? -1
      counts.applied++
      if (offset < before) counts.outOfOrder++
      if (offset === before) counts.repeated++
      counts.skipped += Math.max(offset - before - 1, 0)
      newest.set(partition, Math.max(offset, before))
    }
    report(JSON.stringify(counts))
    return counts
  }

  function report(text: string): void {
    console.log(`      ${text}`)
  }

  async function waitForUnfinishedJobs(count: number): Promise<void> {
    await until(async () => {
      const { ready, inFlight, waiting } = await weir.admin.describeQueue(name)
      return ready === count && inFlight + waiting === 0 ? undefined : JSON.stringify({ ready, inFlight, waiting })
    })
  }

  for (const language of LANGUAGES) {
    describe(`in ${language}`, () => {
      let builtDir: string
      before(async () => {
        builtDir = await buildExamples(language)
      })
      beforeEach(() => {
        name = `orders-${++tests}`
        processes = new ExampleProcesses(language, builtDir, newDir())
      })
      afterEach(() => processes.killAll())

      for (const [route, withAddresses] of Object.entries(routes)) {
        const tag = route === 'directly' ? ' @slow' : ''

        it(`gives a new member work within 5 s, and keeps key order in a rolling restart, ${route}${tag}`, async () => {
          await createBacklog(PARTITIONS, BACKLOG_PER_PARTITION)
          await withAddresses(async ([first, second, third]) => {
            const members = [subscribe(first!)]
            await waitForMore('end', 30, ...members)
            const startedMs = performance.now()
            members.push(subscribe(second!))
            // The limit excludes the start of the runtime, which takes a JVM several seconds on a busy machine.
            const hasJoined = async () => (await weir.admin.describeGroup(name)).members.length > 1
            await until(async () => ((await hasJoined()) ? undefined : `no second member${processes.logs}`), 60_000)
            const joinedMs = performance.now()
            await processes.waitFor('the new member to have work', () => members[1]!.count('start') > 0)
            const [sinceStartMs, waitedMs] = [startedMs, joinedMs].map((ms) => Math.round(performance.now() - ms))
            report(
              `a new member had work ${waitedMs} ms after joining, and ${sinceStartMs} ms after its process started`
            )
            members.push(subscribe(third!))
            await waitForMore('end', 10, ...members)
            for (const broker of cluster.brokers) {
              await restart(broker)
              await waitForMore('end', 10, ...members)
            }
            await stop(...members)
            expect(measureOrder(), processes.logs).to.include({ outOfOrder: 0, skipped: 0 })
            expect(waitedMs).to.be.at.most(NEW_MEMBER_MS_MAX)
          })
        })

        it(`runs a job once in a rolling restart, ${route} @slow`, async () => {
          await createJobs(1)
          await withAddresses(async ([first, second]) => {
            const worker = work(first!, 600_000)
            await waitForMore('start', 1, worker)
            work(second!, 0)
            for (const broker of cluster.brokers) await restart(broker)
            // A lock that was not claimed expires in this time.
            await sleep(LOCK_MS + 2_000)
            expect(processes.events('start'), processes.logs).to.have.length(1)
          })
        })
      }

      it("keeps key order if a record outlasts its broker's shutdown @slow", async () => {
        await createBacklog(2, BACKLOG_PER_PARTITION)
        const slow = subscribe(cluster.bootstrap[0]!, 2 * DRAIN_TIMEOUT_MS)
        await waitForMore('start', 1, slow)
        const fast = subscribe(cluster.bootstrap[1]!)
        await waitForMore('end', 1, fast)
        await waitForMore('start', 1, slow)
        await restart(cluster.brokers[0]!)
        await waitForMore('start', 1, slow)
        await stop(slow, fast)
        expect(measureOrder(), processes.logs).to.include({ outOfOrder: 0, skipped: 0 })
      })

      it('releases the partitions that are held for it when it stops @slow', async () => {
        await createBacklog(1, 10)
        const slow = subscribe(cluster.bootstrap[0]!, 4 * DRAIN_TIMEOUT_MS)
        await waitForMore('start', 1, slow)
        const fast = subscribe(cluster.bootstrap[1]!)
        await Promise.all([restart(cluster.brokers[0]!), stop(slow)])
        await processes.waitFor('the other member', () => fast.count('end') >= 9)
        expect(measureOrder(), processes.logs).to.include({ outOfOrder: 0, skipped: 0 })
      })

      it('releases the partitions that are held for it when its handler fails @slow', async () => {
        await createBacklog(1, 10)
        const failing = processes.start('subscribe', [cluster.bootstrap[0]!, name, name], 2 * DRAIN_TIMEOUT_MS, 'fail')
        await waitForMore('start', 1, failing)
        const fast = subscribe(cluster.bootstrap[1]!)
        await restart(cluster.brokers[0]!)
        expect(await failing.exitCode(), processes.logs).to.equal(1)
        expect(failing.stderr).to.include('the handler failed')
        await processes.waitFor('the other member', () => fast.count('end') === 10)
      })

      it('takes the partitions of a frozen member behind HAProxy, which then applies no buffered record', async () => {
        await createBacklog(1, BACKLOG_PER_PARTITION)
        await withHaproxy(async (address) => {
          const frozen = subscribe(address)
          await waitForMore('end', 30, frozen)
          frozen.signal('SIGSTOP')
          const frozenMs = performance.now()
          const other = subscribe(address, 0)
          await waitForMore('start', 1, other)
          report(`the other member had the partition after ${Math.round(performance.now() - frozenMs)} ms`)
          await processes.waitFor('the last record', () => processes.stdout.includes(` ${BACKLOG_PER_PARTITION - 1} `))
          const applied = frozen.count('end')
          await stop(other)
          frozen.signal('SIGCONT')
          await processes.waitFor('a new assignment', () => /reconnecting[^]*assigned/.test(frozen.stderr))
          await stop(frozen)
          expect(frozen.count('end') - applied, 'records besides the running one').to.be.at.most(1)
        })
      })

      it('runs a job once that outlasts the timeouts of HAProxy, and finishes it after SIGTERM', async () => {
        await createJobs(2)
        await withHaproxy(async (address) => {
          const worker = work(address, LONG_JOB_MS)
          await waitForMore('start', 1, worker)
          await sleep(LONG_JOB_MS - 2_000)
          await stop(worker)
          expect(processes.stdout).to.equal('work-1 start 0 0 1 update\nwork-1 end 0 0 1 update\n')
          expect(worker.stderr).to.equal('')
          await waitForUnfinishedJobs(1)
        })
      })

      it('takes the job of a frozen worker behind HAProxy @slow', async () => {
        await createJobs(1)
        await withHaproxy(async (address) => {
          const frozen = work(address, LONG_JOB_MS)
          await waitForMore('start', 1, frozen)
          frozen.signal('SIGSTOP')
          const frozenMs = performance.now()
          await waitForMore('end', 1, work(address, 0))
          report(`the other worker had the job after ${Math.round(performance.now() - frozenMs)} ms`)
          frozen.signal('SIGCONT')
          await processes.waitFor('the failed settlement', () => frozen.stderr.includes('a job may run again'))
          await stop(frozen)
          await waitForUnfinishedJobs(0)
        })
      })
    })
  }
})
