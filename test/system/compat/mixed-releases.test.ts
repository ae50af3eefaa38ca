// Tests the promise that nodes of an earlier release and of this one work together until the upgrade is finalized.
// `weir drill rolling-upgrade` tests the same promise under load, with groups and transactions.

import { expect } from 'chai'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

import { LocalCluster, type LocalNode } from '../../../src/cli/local/local-cluster.ts'
import { connect } from '../../../src/client/index.ts'
import type { Weir } from '../../../src/client/types.ts'
import { ADMIN_KEYS, checkTopicConfigs, normalizeSetting } from '../../../src/lib/config/admin-keys.ts'
import { LEVEL_ONE_BROKER_SETTINGS, topicSettingLevel } from '../../../src/lib/config/level-one-settings.ts'
import { imageHash } from '../../../src/lib/metadata/image.ts'
import { encodeSnapshot } from '../../../src/lib/metadata/snapshot.ts'
import { featureLevelOf } from '../../../src/lib/metadata/codec.ts'
import { FEATURE_LEVELS } from '../../../src/lib/base/features.ts'
import { RELEASE_VERSION, versionText } from '../../../src/lib/base/release.ts'
import { entryName, QUARANTINE_DIR } from '../../../src/lib/storage/quarantine-format.ts'
import { run, skip } from '../interop/external-program.ts'
import { EACH_KIND, replayed } from '../../unit/src/lib/metadata/samples.ts'
import { contentsOf } from '../../support/directory-contents.ts'
import { until } from '../../support/ledger.ts'
import { builtPath, repoPath } from '../../support/paths.ts'
import { PROCESS_TIMEOUT_MS } from '../../support/timeouts.ts'
import { buildEarlierRelease, EARLIER_RELEASES, type EarlierRelease } from './earlier-release/build.ts'

const TOPIC = 'orders'
const WAIT_MS = 60_000

for (const release of EARLIER_RELEASES) {
  describe(`nodes of release ${release.name} and of this one @slow`, () => {
    testMixedReleases(release)
  })
}

function testMixedReleases(from: EarlierRelease): void {
  const level = from.featureLevel
  let earlier = ''
  before(async function () {
    const built = await buildEarlierRelease(from)
    if ('missing' in built) return skip(this, built.missing)
    earlier = built.directory
  })
  /** Releases before 0.5 have the folders of src/lib directly in src. */
  const library = level < 4 ? 'dist/src' : 'dist/src/lib'
  const earlierModule = <T>(path: string) => import(pathToFileURL(join(earlier, library, path)).href) as Promise<T>

  it(`agree on the topic settings that are allowed at feature level ${level}`, async () => {
    const old = await earlierModule<{ checkTopicConfigs: typeof checkTopicConfigs }>('config/admin-keys.js')
    const common = ['', 'true', 'false', '0:1', '*', '0.5', '64MB', '10s', '9223372036854775807']
    const numbers = [-2, -1, 0, 1, 3, 9, 23, 24, 60, 61, 32_767, 32_768, 2 ** 23, 2 ** 23 + 1]
    for (const [name, key] of Object.entries(ADMIN_KEYS.topic)) {
      const own = key.type === 'int' ? [key.min, key.max] : key.type === 'enum' ? key.values : []
      for (const text of [...common, ...numbers, ...own, key.default].map(String)) {
        const value = normalizeSetting('topic', name, text)
        const entries = new Map([[name, value]])
        if (checkTopicConfigs(entries) !== undefined) continue
        const isUnderstood = old.checkTopicConfigs(entries) === undefined
        expect(topicSettingLevel(name, value) <= level, `${name}=${value}`).to.equal(isUnderstood)
      }
    }
  })

  it(`agree on the broker settings that can be stored at feature level ${level}`, async () => {
    const old = await earlierModule<{ ADMIN_KEYS: typeof ADMIN_KEYS }>('config/admin-keys.js')
    const stored = Object.entries(old.ADMIN_KEYS.broker).filter(([, key]) => key.dynamic === true)
    const allowed = Object.entries(ADMIN_KEYS.broker)
      .filter(([, key]) => key.dynamic === true && (key.featureLevel ?? level) <= level)
      .map(([name]) => name)
    expect(level === 1 ? [...LEVEL_ONE_BROKER_SETTINGS] : allowed).to.have.members(stored.map(([name]) => name))
    // Each broker applies these on its own, so releases need not agree. corrected.ts explains the new defaults.
    const raised: Record<string, number> = { 'max.connections': 100_000, 'max.connections.per.ip': 100_000 }
    for (const [name, key] of stored) {
      expect(ADMIN_KEYS.broker[name]?.dynamic, name).to.equal(true)
      expect(String(ADMIN_KEYS.broker[name]!.default), name).to.equal(String(raised[name] ?? key.default))
    }
  })

  it(`agree on a snapshot with every record of feature level ${level}`, async () => {
    const old = await earlierModule<{ decodeSnapshot(bytes: Uint8Array, offset: number): unknown }>(
      'metadata/snapshot.js'
    )
    const oldImage = await earlierModule<{ imageHash(image: unknown): string }>('metadata/image.js')
    const image = replayed(
      EACH_KIND.filter((record) => featureLevelOf(record) <= level).map((record) =>
        record.kind === 'featureLevel' ? { ...record, level } : record
      )
    )
    expect(oldImage.imageHash(old.decodeSnapshot(encodeSnapshot(image), 0))).to.equal(imageHash(image))
  })

  describe('in one cluster', () => {
    let cluster: LocalCluster
    let weir: Weir
    const written: string[] = []

    before(async () => {
      cluster = await LocalCluster.start({
        controllers: 3,
        brokers: 2,
        port: 'free',
        release: earlier,
        controllerConfig: { 'raft.snapshot.entries': '5' }
      })
      weir = await connect({ bootstrap: cluster.bootstrap, timeoutMs: WAIT_MS })
      await weir.admin.createTopic({ name: TOPIC, partitions: 1, replicationFactor: 2 })
    })
    after(async () => {
      await weir?.close()
      await cluster?.close()
    })

    const cli = (...args: readonly string[]) =>
      run(process.execPath, [builtPath('src/cli/main.js'), '--bootstrap', cluster.bootstrap.join(), ...args], {
        timeoutMs: WAIT_MS
      })

    async function launch(node: LocalNode, release: string | undefined): Promise<void> {
      node.kill('SIGTERM')
      await node.exited
      node.release = release
      await node.start()
    }

    /** Restarts the nodes one by one, and writes a record after each. */
    async function roll(nodes: readonly LocalNode[], release: string | undefined): Promise<void> {
      for (const node of nodes) {
        await launch(node, release)
        await node.ready()
        await writeRecord()
      }
    }

    async function writeRecord(): Promise<void> {
      await until(async () => (await weir.admin.describeHealth()).problems[0]?.message, WAIT_MS)
      const producer = weir.producer()
      written.push(`record ${written.length}`)
      await producer.send({ topic: TOPIC, value: written.at(-1)! })
      await producer.close()
    }

    async function expectAllRecords(): Promise<void> {
      const values: string[] = []
      for await (const { value } of weir.consumer({ topics: [TOPIC], from: 'start', until: 'end' })) {
        values.push(Buffer.from(value!).toString())
      }
      expect(values).to.deep.equal(written)
    }

    it('tell whether a node can stop before any node is upgraded', async () => {
      await weir.admin.createTopic({ name: 'single', assignment: [[1]] })
      const { reasons } = await weir.admin.canStop(1)
      expect(reasons.flatMap(({ partitions }) => partitions)).to.deep.include({ topic: 'single', partition: 0 })
      await weir.admin.deleteTopic('single')
      expect(await weir.admin.canStop(9).catch(String)).to.contain('broker 9 is not registered')
      if (level < 3) expect(await weir.admin.drainHost('127.0.0.1').catch(String)).to.contain('needs release 0.4')
      for (const options of [{ allowDowntime: true }, { controller: true }]) {
        await until(async () => (await weir.admin.canStop(1, options)).reasons[0]?.message, WAIT_MS)
      }
    })

    it('report their versions while the active controller runs the earlier release', async () => {
      await roll(cluster.brokers.slice(0, 1), undefined)
      const { state, featureLevel, nodes } = await weir.admin.describeUpgrade()
      expect([state, featureLevel]).to.deep.equal(['in-progress', level])
      expect(nodes.map(({ version }) => version)).to.deep.equal(
        Array.from({ length: 5 }, () => from.version).with(3, RELEASE_VERSION)
      )
      expect((await cli('node', 'list')).out)
        .to.include(RELEASE_VERSION)
        .and.include(versionText(from.version))
      const { code, err } = await cli('cluster', 'upgrade', 'finalize')
      expect(code).to.not.equal(0)
      expect(err).to.include('controller 1, controller 2, controller 3, broker 2')
    })

    if (level >= FEATURE_LEVELS.recordsService) {
      it('serve Publish, Subscribe and Work through a broker of either release', async () => {
        const program = repoPath('test/fixtures/compat/v5/programs/grpc.js')
        const results = await Promise.all(
          cluster.bootstrap.map((address) =>
            run(process.execPath, [program, address], { timeoutMs: PROCESS_TIMEOUT_MS })
          )
        )
        expect(results.map(({ err, out }) => err + out)).to.deep.equal(['done\n', 'done\n'])
      })
    }

    if (level === 1) {
      it('say that group settings need a newer release', async () => {
        const group = { scope: 'group', name: 'billing' } as const
        for (const call of [
          () => weir.admin.describeConfigs(group),
          () => weir.admin.alterConfigs(group, { set: { 'consumer.session.timeout.ms': '50s' } })
        ]) {
          const error = await call().catch((reason: unknown) => reason)
          expect((error as Error).message).to.include('feature level 2')
        }
      })

      it('say that the history needs a newer release', async () => {
        expect(await weir.admin.listHistory().catch(String)).to.include('the metadata history needs feature level 2')
      })
    }

    it('cannot finalize while one broker runs the earlier release', async () => {
      await roll(cluster.controllers, undefined)
      const direct = await connect({ bootstrap: [cluster.controllers[0]!.grpc], timeoutMs: WAIT_MS })
      const error = await direct.admin.finalizeUpgrade().catch((reason: unknown) => reason)
      await direct.close()
      expect(error).to.include({ name: 'INVALID_UPDATE_VERSION' })
      expect((error as Error).message).to.include(`broker 2 runs release ${versionText(from.version)}`)
    })

    it('can be rolled back after all nodes were upgraded', async () => {
      await roll(cluster.brokers.slice(1), undefined)
      expect(await weir.admin.describeUpgrade()).to.include({ state: 'ready', featureLevel: level })
      await weir.admin.setUser('alice', 'a long password')
      await weir.admin.createTopic({ name: 'deleted', partitions: 1, replicationFactor: 2 })
      await weir.admin.deleteTopic('deleted')
      const entry = join(
        cluster.brokers[0]!.dir,
        QUARANTINE_DIR,
        entryName({ source: `${TOPIC}-0`, createdMs: Date.now(), kind: 'committed' })
      )
      mkdirSync(entry, { recursive: true })
      writeFileSync(join(entry, '00000000000000000000.log'), 'a torn batch')
      const quarantined = contentsOf(entry)
      await roll([...cluster.controllers, ...cluster.brokers], earlier)
      expect(contentsOf(entry), 'the quarantine').to.deep.equal(quarantined)
      await expectAllRecords()
      expect((await weir.admin.listUsers()).map(({ name }) => name)).to.deep.equal(['alice'])
    })

    it('recover the data of each other after a crash of all brokers', async () => {
      const hasJournal = ({ dir }: LocalNode) => existsSync(join(dir, 'journal.state'))
      for (const release of [undefined, earlier]) {
        // A broker creates its journal in the background, after its first write.
        await until(async () => {
          const isReady = level === 1 || cluster.brokers.every(hasJournal)
          await writeRecord()
          return isReady ? undefined : 'a broker has no journal'
        }, WAIT_MS)
        for (const node of cluster.brokers) node.kill('SIGKILL')
        await Promise.all(cluster.brokers.map((node) => node.exited))
        for (const node of cluster.brokers) expect(hasJournal(node)).to.equal(level > 1)
        await Promise.all(cluster.brokers.map((node) => launch(node, release)))
        await Promise.all(cluster.brokers.map((node) => node.ready()))
        await writeRecord()
        await expectAllRecords()
      }
    })

    it('can finalize after a second upgrade', async () => {
      await roll([...cluster.brokers, ...cluster.controllers], undefined)
      expect((await cli('cluster', 'upgrade', 'finalize')).out).to.include('finalized feature level')
      expect(await weir.admin.describeUpgrade()).to.include({ state: 'finalized' })
    })

    it('stop a broker of the earlier release after finalization, and leave its logs unchanged', async () => {
      const node = cluster.brokers[1]!
      node.kill('SIGTERM')
      await node.exited
      const before = contentsOf(join(node.dir, `${TOPIC}-0`))
      await launch(node, earlier)
      expect(await node.exited).to.not.equal(0)
      expect(node.tail()).to.include('but the cluster has finalized level')
      expect(contentsOf(join(node.dir, `${TOPIC}-0`))).to.deep.equal(before)
      await roll([node], undefined)
      await expectAllRecords()
    })

    it('stop a controller of the earlier release after finalization', async () => {
      const node = cluster.controllers[2]!
      await launch(node, earlier)
      expect(await node.exited).to.not.equal(0)
      expect(node.tail()).to.include('newer release')
      await roll([node], undefined)
      await expectAllRecords()
    })
  })
}
