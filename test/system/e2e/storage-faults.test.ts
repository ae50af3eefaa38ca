// Tests storage failures: a locked data directory, another node's data directory, a full disk, and files that were
// corrupted while the node was down. The node must either repair itself or report an actionable error. No acknowledged
// record may be lost.

import { spawn, spawnSync } from 'node:child_process'
import {
  copyFileSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync
} from 'node:fs'
import { join } from 'node:path'

import { expect } from 'chai'

import type { Weir } from '../../../src/client/types.ts'
import { WeirError } from '../../../src/lib/base/error-code.ts'
import { startCluster, type Cluster } from '../../../src/testing/cluster.ts'
import { until } from '../../support/ledger.ts'
import { builtPath } from '../../support/paths.ts'
import { expectSameReplicas } from '../../support/replicas.ts'
import { scratch } from '../../support/scratch.ts'
import { PROCESS_TIMEOUT_MS } from '../../support/timeouts.ts'

const RECORDS = 400
const TOPIC = 'kept'

/** Runs a node process with `config`, and returns its exit code and its stderr output. */
function run(
  kind: 'broker' | 'controller',
  dir: string,
  config: Readonly<Record<string, unknown>>
): Promise<{ readonly code: number | null; readonly stderr: string }> {
  const file = join(dir, `${kind}.json`)
  writeFileSync(file, JSON.stringify(config))
  const child = spawn(process.execPath, [builtPath(`${kind}/main.ts`), '--config', file], {
    stdio: ['ignore', 'ignore', 'pipe'],
    timeout: PROCESS_TIMEOUT_MS
  })
  let stderr = ''
  child.stderr.on('data', (chunk: Buffer) => {
    stderr += chunk.toString()
  })
  return new Promise((resolve) => {
    child.on('close', (code) => {
      resolve({ code, stderr })
    })
  })
}

async function fill(weir: Weir, topic: string): Promise<void> {
  const producer = weir.producer({ batchBytes: 4_096 })
  await Promise.all(
    Array.from({ length: RECORDS }, (_unset, index) =>
      producer.send({ topic, partition: index % 2, value: `${index} ${'.'.repeat(200)}` })
    )
  )
  await producer.close()
}

async function count(weir: Weir, topic: string): Promise<number> {
  const values = new Set<string>()
  for await (const record of weir.consumer({ topics: [topic], from: 'start', until: 'end' })) {
    values.add(Buffer.from(record.value!).toString().split(' ')[0]!)
  }
  return values.size
}

describe('storage faults', function () {
  const newDir = scratch('storage')

  describe('startup checks', () => {
    let dir: string
    let cluster: Cluster
    const common = { controllers: '1@127.0.0.1:1', listen: '127.0.0.1:0' }

    before(async () => {
      dir = newDir()
      cluster = await startCluster({ controllers: 1, brokers: 1, directory: dir })
    })
    after(() => cluster.close())

    const idOf = (kind: string): string =>
      /^cluster[.]id=(.*)$/m.exec(readFileSync(join(dir, `${kind}-1`, 'meta.properties'), 'utf8'))![1]!

    for (const kind of ['broker', 'controller'] as const) {
      it(`reject a data directory that is in use (${kind})`, async () => {
        const { code, stderr } = await run(kind, newDir(), {
          ...common,
          'node.id': 1,
          'cluster.id': idOf(kind),
          'data.dir': join(dir, `${kind}-1`)
        })
        expect(code, stderr).to.equal(1)
        expect(stderr)
          .to.include(join(dir, `${kind}-1`))
          .and.match(/in use|another process/)
      })
    }

    it('reject the data directory of another node or another cluster', async () => {
      const copy = newDir()
      for (const kind of ['broker', 'controller'] as const) {
        const mine = join(copy, kind)
        mkdirSync(mine)
        copyFileSync(join(dir, `${kind}-1`, 'meta.properties'), join(mine, 'meta.properties'))
        const config = { ...common, 'cluster.id': idOf(kind), 'data.dir': mine }
        const controllers = '7@127.0.0.1:1'
        const node = await run(kind, copy, { ...config, controllers, 'node.id': 7 })
        expect(node.code, node.stderr).to.equal(1)
        expect(node.stderr).to.match(/\b1\b/).and.match(/\b7\b/).and.include('meta.properties')
        const other = await run(kind, copy, { ...config, 'node.id': 1, 'cluster.id': 'elsewhere' })
        expect(other.code, other.stderr).to.equal(1)
        expect(other.stderr).to.include('elsewhere').and.include(idOf(kind))
      }
    })

    it('report each configuration error on its own line, and exit with code 2', async () => {
      const { code, stderr } = await run('broker', newDir(), {
        ...common,
        'cluster.id': 'no spaces please',
        'nod.id': 1,
        'fetch.max.bytes': 'many'
      })
      expect(code).to.equal(2)
      const lines = stderr.trim().split('\n')
      for (const word of ['cluster.id', 'nod.id', 'fetch.max.bytes', 'node.id', 'data.dir']) {
        expect(
          lines.some((line) => line.includes(word)),
          `${word} in\n${stderr}`
        ).to.equal(true)
      }
    })
  })

  describe('files corrupted while the node was down', () => {
    let dir: string
    let cluster: Cluster
    let weir: Weir

    before(async () => {
      dir = newDir()
      cluster = await startCluster({ directory: dir })
      weir = await cluster.connect()
      await weir.admin.createTopic({
        name: TOPIC,
        partitions: 2,
        replicationFactor: 3,
        configs: { 'min.insync.replicas': '2', 'segment.bytes': '16384', 'max.message.bytes': '8192' }
      })
      await fill(weir, TOPIC)
    })
    after(() => cluster.close())

    /**
     * Kills broker 1, corrupts its files that match the pattern, restarts it, and checks that it recovers all records.
     */
    async function expectRecovery(matches: RegExp, corrupt: (path: string) => void): Promise<void> {
      await cluster.broker(1).kill()
      const root = join(dir, 'broker-1')
      const hit = readdirSync(root, { recursive: true, encoding: 'utf8' }).filter((name) => matches.test(name))
      expect(hit, String(matches)).to.not.have.length(0)
      for (const name of hit) corrupt(join(root, name))
      await cluster.broker(1).start()
      await cluster.ready()
      expect(await count(weir, TOPIC)).to.equal(RECORDS)
      await expectSameReplicas(cluster, weir, TOPIC)
    }

    const garbage = (path: string) => {
      writeFileSync(path, Buffer.alloc(statSync(path).size + 37, 0xa5))
    }
    const halve = (path: string) => {
      truncateSync(path, Math.floor(statSync(path).size / 2))
    }

    it('recovers from overwritten producer snapshots', () => expectRecovery(/\.snapshot$/, garbage))
    it('recovers from segments truncated to half their size', () => expectRecovery(/\.log$/, halve))
    it('recovers from overwritten segments', () => expectRecovery(/\.log$/, garbage))
    it('recovers from overwritten indexes', () => expectRecovery(/index$/, garbage))
    it('recovers from deleted indexes', () =>
      expectRecovery(/index$/, (path) => {
        rmSync(path)
      }))
    it('recovers from overwritten checkpoints', () => expectRecovery(/-checkpoint$/, garbage))
    it('recovers from a deleted partition.metadata', () =>
      expectRecovery(/partition\.metadata$/, (path) => {
        rmSync(path)
      }))

    it('rejects a corrupt metadata log with a hint, while the other controllers keep serving', async () => {
      const controller = cluster.controller(1)
      await controller.kill()
      const meta = join(dir, 'controller-1', 'meta')
      const files = readdirSync(meta).filter((file) => /\.(log|ldb)$|MANIFEST/.test(file))
      for (const name of files) garbage(join(meta, name))
      const rejection = await controller.start().then(
        () => undefined,
        (error: unknown) => error
      )
      expect(rejection).to.be.an('error')
      expect((rejection as Error).message).to.include('controller-1')
      expect(rejection instanceof WeirError ? rejection.hint : undefined, String(rejection)).to.be.a('string')
      await weir.admin.createTopic({ name: 'meanwhile', partitions: 1, replicationFactor: 3 })
      rmSync(join(dir, 'controller-1'), { recursive: true })
      await controller.start()
      await cluster.ready()
      expect(await count(weir, TOPIC)).to.equal(RECORDS)
    })
  })

  describe('a full disk', () => {
    const mounted: string[] = []
    after(() => {
      for (const path of mounted) spawnSync('umount', ['-l', path])
    })

    it('moves leadership, loses no acknowledged record, and accepts writes again after a trim', async function () {
      const dir = newDir()
      const small = join(dir, 'broker-1')
      mkdirSync(small)
      if (spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=4m', 'tmpfs', small]).status !== 0) return this.skip()
      mounted.push(small)
      const cluster = await startCluster({ directory: dir })
      try {
        const weir = await cluster.connect()
        await weir.admin.createTopic({ name: TOPIC, partitions: 2, replicationFactor: 3 })
        await weir.admin.createTopic({ name: 'alone', partitions: 1, replicationFactor: 1, assignment: [[1]] })
        const value = 'x'.repeat(10_000)
        const producer = weir.producer({ deliveryTimeoutMs: 20_000 })
        const sent = await Promise.allSettled(
          Array.from({ length: 600 }, (_unset, index) =>
            producer.send({ topic: TOPIC, partition: index % 2, value: `${index} ${value}` })
          )
        )
        for (const result of sent) if (result.status === 'rejected') throw result.reason
        expect(await count(weir, TOPIC)).to.equal(600)
        await producer.close()
        await until(async () => {
          const { brokers } = await weir.admin.describeCluster()
          return brokers.some(({ full, id }) => id === 1 && full) ? undefined : 'broker 1 is not full'
        })
        const alone = weir.producer({ deliveryTimeoutMs: 1_000 })
        // Emptying the journal may free some space again, but not enough for 600 records.
        let rejection: unknown
        for (let left = 600; left > 0 && rejection === undefined; left--) {
          rejection = await alone.send({ topic: 'alone', partition: 0, value }).then(
            () => undefined,
            (error: unknown) => error
          )
        }
        expect(rejection).to.be.instanceOf(WeirError)
        await alone.close()
        for (const partition of [0, 1]) await weir.admin.trimPartition({ topic: TOPIC, partition }, 'end')
        await weir.admin.trimPartition({ topic: 'alone', partition: 0 }, 'end')
        const again = weir.producer({ deliveryTimeoutMs: 20_000 })
        await again.send({ topic: 'alone', partition: 0, value })
        await again.close()
        expect(cluster.broker(1).state).to.equal('running')
      } finally {
        await cluster.close()
      }
    })
  })
})
