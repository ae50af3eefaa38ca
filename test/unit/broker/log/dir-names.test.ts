// Tests partition directories on disks that ignore case or reserve device names, and copies between such disks.

import { expect } from 'chai'

import type { LogManager } from '../../../../broker/log/log-manager.ts'
import type { WeirError } from '../../../../src/lib/base/error-code.ts'
import type { NamingRules } from '../../../../src/lib/ports.ts'
import { MemoryDisk } from '../../../../src/testing/memory-disk.ts'
import { failureOf } from '../../../support/failures.ts'
import { CONFIG, createDataDirFixture } from './log-fixture.ts'
import { batch } from './samples.ts'

const LINUX = { ignoresCase: false, reservesDeviceNames: false }
const MACOS = { ignoresCase: true, reservesDeviceNames: false }
const WINDOWS = { ignoresCase: true, reservesDeviceNames: true }
const TWINS = ['Orders', 'orders', 'ORDERS']
/** Each of these topics has its own id, and as many records as its position in the list. */
const TOPICS = ['', ...TWINS, 'aux.x', 'AUX.x', 'con', 'a'.repeat(249), 'A'.repeat(249)]

function replicaOf(topic: string) {
  return { topic, partition: 0, topicId: String(TOPICS.indexOf(topic)).repeat(32), config: CONFIG }
}

function newDisk(rules: NamingRules): MemoryDisk {
  return new MemoryDisk({ ...rules, defer: queueMicrotask })
}

async function start(disk: MemoryDisk): Promise<LogManager> {
  const manager = await createDataDirFixture(disk).open()
  manager.enableReplicaState()
  manager.enableJournal()
  return manager
}

/** Creates the topics concurrently, and flushes their records. */
async function fill(manager: LogManager, topics: readonly string[]): Promise<void> {
  const logs = await Promise.all(topics.map((topic) => manager.open(replicaOf(topic))))
  for (const [index, log] of logs.entries()) {
    expect(log.append(batch(0, { records: TOPICS.indexOf(topics[index]!) }), 0).ok).to.equal(true)
  }
  await Promise.all(logs.map((log) => log.flusher.flushNow()))
}

async function expectIntact(manager: LogManager, topics: readonly string[]): Promise<void> {
  for (const topic of topics.toReversed()) {
    expect((await manager.open(replicaOf(topic))).logEndOffset, topic).to.equal(TOPICS.indexOf(topic))
  }
}

async function dirsOf(disk: MemoryDisk): Promise<string[]> {
  return (await disk.list('/data')).filter((name) => /-0/.test(name)).map((name) => name.replace(/\.\w{32}/, '.ID'))
}

async function shutDownWith(rules: NamingRules, topics: readonly string[]): Promise<MemoryDisk> {
  const disk = newDisk(rules)
  const manager = await start(disk)
  await fill(manager, topics)
  await manager.close(1)
  return disk
}

function copy(from: MemoryDisk, to: MemoryDisk, rename = (path: string) => path): MemoryDisk {
  for (const { path } of from.view()) to.put(rename(path), from.copyOf(path))
  return to
}

describe('partition directory names', () => {
  for (const [name, rules] of Object.entries({ LINUX, MACOS, WINDOWS })) {
    it(`keep all topics apart through a power loss and a restart, with the rules of ${name}`, async () => {
      const disk = newDisk(rules)
      const topics = TOPICS.slice(1)
      await fill(await start(disk), topics)
      disk.losePower()
      const recovered = await start(disk)
      await recovered.setAsideStrays((topic) => topics.includes(topic))
      await expectIntact(recovered, topics)
      await recovered.close(1)
      await expectIntact(await start(disk), topics)
      const dirs = await dirsOf(disk)
      expect(dirs).to.have.length(topics.length)
      expect(dirs.every(({ length }) => length <= 255)).to.equal(true)
      expect(dirs.some((dir) => /^aux\./i.test(dir))).to.equal(!rules.reservesDeviceNames)
      if (!rules.ignoresCase) expect(dirs).to.have.members(topics.map((topic) => `${topic}-0`))
    })
  }

  it('delete and set aside only the directory of the given topic', async () => {
    const disk = await shutDownWith(MACOS, TWINS)
    expect(await dirsOf(disk)).to.deep.equal(['1+orders-0', '2+ORDERS-0', 'Orders-0'])
    const manager = await start(disk)
    await manager.setAsideStrays((topic) => topic !== 'ORDERS')
    await manager.open(replicaOf('Orders'))
    await manager.delete(replicaOf('Orders'))
    expect(await dirsOf(disk)).to.deep.equal(['1+orders-0', 'ORDERS-0.ID-stray'])
    await expectIntact(manager, ['orders'])
  })

  it("use Kafka's name again once the other topic is deleted", async () => {
    const disk = newDisk(MACOS)
    const manager = await start(disk)
    await fill(manager, ['Orders'])
    await manager.delete(replicaOf('Orders'))
    await fill(manager, ['orders'])
    expect(await dirsOf(disk)).to.deep.equal(['orders-0'])
  })

  for (const [deleted, created] of [
    ['Orders', 'orders'],
    ['aux.x', 'AUX.x']
  ] as const) {
    it(`let ${deleted} be undeleted beside a new ${created}`, async () => {
      const disk = newDisk(WINDOWS)
      const kept = [{ ...replicaOf(deleted), partitions: [0], isErasable: false, missedMarkers: [] }]
      const fixture = createDataDirFixture(disk)
      const first = await fixture.open()
      first.enableReplicaState()
      await fill(first, [deleted])
      await first.closeDeleted(replicaOf(deleted))
      first.retained.keep(kept, () => true)
      await fixture.time.advance(60_000)
      await fill(first, [created])
      expect((await dirsOf(disk)).filter((dir) => dir.endsWith('-retained') && !/^aux\./i.test(dir))).to.have.length(1)
      await first.close(1)
      await expectIntact(await start(disk), [deleted, created])
    })
  }

  it('stay as they are in a copy from another kind of disk', async () => {
    for (const [from, to, topics] of [
      [LINUX, WINDOWS, ['Orders', 'aux.x']],
      [WINDOWS, LINUX, [...TWINS, 'aux.x']]
    ] as const) {
      const original = await shutDownWith(from, topics)
      const disk = copy(original, newDisk(to))
      const manager = await start(disk)
      await expectIntact(manager, topics)
      expect(await dirsOf(disk)).to.deep.equal(await dirsOf(original))
      await fill(manager, ['AUX.x'])
      await expectIntact(manager, [...topics, 'AUX.x'])
    }
  })

  it('reject a copy that has merged two directories, and accept one that follows the advice', async () => {
    const original = await shutDownWith(LINUX, ['Orders', 'orders'])
    const merged = copy(original, newDisk(MACOS))
    const before = merged.view()
    const { hint, message } = (await failureOf(start(merged))) as WeirError
    expect(message).to.include('/data/Orders-0 has files of both Orders-0 and orders-0')
    expect(hint).to.include('rename orders-0 to 1+orders-0')
    expect(merged.view()).to.deep.equal(before)
    const renamed = copy(original, newDisk(MACOS), (path) => path.replace('/orders-0', '/1+orders-0'))
    await expectIntact(await start(renamed), ['Orders', 'orders'])
  })

  it('set aside a second directory of a partition if it belongs to an earlier topic', async () => {
    for (const [topics, outdated] of [
      [['orders'], '1+orders-0'],
      [['Orders', 'orders'], '2+orders-0']
    ] as const) {
      const disk = await shutDownWith(MACOS, topics)
      disk.put(`/data/${outdated}/partition.metadata`, disk.copyOf('/data/meta.properties'))
      await expectIntact(await start(disk), topics)
      expect(await dirsOf(disk))
        .to.include('orders-0.ID-stray')
        .and.not.include(outdated)
    }
  })
})
