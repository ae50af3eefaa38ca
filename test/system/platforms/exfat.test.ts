// Runs the installed package on exFAT, which ignores case, forbids some characters and has no hard links.

import { expect } from 'chai'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { accessSync, constants, cpSync, mkdirSync, readdirSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import type { Weir } from '../../../src/client/index.ts'
import { tryRead } from '../../../src/lib/os/disk-error.ts'
import { PortReservations } from '../../../src/lib/os/port-reservations.ts'
import { failureOf } from '../../support/failures.ts'
import { until } from '../../support/ledger.ts'
import { untilBackedUp } from '../../support/restore-point.ts'
import { scratch } from '../../support/scratch.ts'
import { PROCESS_TIMEOUT_MS } from '../../support/timeouts.ts'
import { Release, stopProcess } from '../compat/take/release.ts'
import { requirePrograms } from '../deploy/programs.ts'
import { skip } from '../interop/external-program.ts'
import { installProject, type Project } from './project.ts'

const TOPICS = ['Orders', 'orders', 'ORDERS', 'aux.log']
const IMAGE_BYTES = 2 ** 30

/** Mounts a new file system at `dir`/volume, and returns the function that unmounts it. */
function mountExfat(dir: string): () => void {
  const run = (program: string, ...args: string[]) =>
    execFileSync(program, args, { encoding: 'utf8', stdio: 'pipe', timeout: PROCESS_TIMEOUT_MS }).trim()
  const image = join(dir, 'image')
  const volume = join(dir, 'volume')
  writeFileSync(image, '')
  truncateSync(image, IMAGE_BYTES)
  mkdirSync(volume)
  run('mkfs.exfat', image)
  const device = run('losetup', '--find', '--show', image)
  try {
    run('mount.exfat-fuse', device, volume)
  } finally {
    // The kernel frees the device once it is no longer in use.
    run('losetup', '--detach', device)
  }
  const unmount = () => {
    process.off('exit', unmount)
    run('umount', '--lazy', volume)
  }
  process.prependListener('exit', unmount)
  return unmount
}

describe('a data directory on exFAT', () => {
  const newDirectory = scratch('exfat')
  const ports = new PortReservations()
  let project: Project
  let release: Release
  let volume: string
  let unmount: (() => void) | undefined
  let stop: ((signal: 'SIGINT' | 'SIGKILL') => Promise<void>) | undefined
  let base: number

  before(async function () {
    requirePrograms(this, 'mkfs.exfat', 'mount.exfat-fuse', 'losetup', 'umount')
    const canUse = (path: string) => tryRead(() => accessSync(path, constants.W_OK) ?? true)
    if (!['/dev/fuse', '/dev/loop-control'].every(canUse)) skip(this, 'needs root, FUSE and loop devices')
    project = await installProject(newDirectory())
    release = new Release(project.path('node_modules/weir'))
    const dir = newDirectory()
    unmount = mountExfat(dir)
    volume = join(dir, 'volume')
    // The highest port of a cluster is about 2,000 above its base.
    do base = await ports.reserve()
    while (base > 30_000)
  })
  afterEach(() => stop?.('SIGINT'))
  after(async () => {
    unmount?.()
    await ports.release()
  })

  async function up(data: string, ...args: string[]): Promise<{ weir: Weir; dir: string }> {
    const options = ['--controllers', '1', '--brokers', '1', '--port', String(base), '--data', data, ...args]
    const { document, process: child } = await release.up(options)
    const weir = await (await release.sdk()).connect({ bootstrap: [document.brokers[0]!.grpc] })
    stop = async (signal) => {
      stop = undefined
      await weir.close()
      if (signal === 'SIGINT') return stopProcess(child, signal)
      const closed = once(child, 'close')
      const pids = [...document.brokers, ...document.controllers].map(({ pid }) => pid)
      for (const pid of [...pids, child.pid!]) process.kill(pid, signal)
      await closed
      await until(() =>
        pids.some((pid) => tryRead(() => readdirSync(`/proc/${pid}/fd`))?.length) ? 'alive' : undefined
      )
    }
    return { weir, dir: document.brokers[0]!.dir }
  }

  async function write(weir: Weir, topics: readonly string[], round: number): Promise<void> {
    await Promise.all(
      topics.map(async (name) => {
        await weir.admin.createTopic({ name, partitions: 1, replicationFactor: 1, ifNotExists: true })
        await weir.producer().send({ topic: name, value: `${name} ${round}` })
      })
    )
  }

  async function expectRounds(weir: Weir, topics: readonly string[], rounds: readonly number[]): Promise<void> {
    for (const topic of topics) {
      const values: string[] = []
      for await (const { value } of weir.consumer({ topics: [topic], from: 'start', until: 'end' })) {
        values.push(Buffer.from(value!).toString())
      }
      expect(values).to.deep.equal(rounds.map((round) => `${topic} ${round}`))
    }
  }

  const log = (...args: string[]) => project.run(process.execPath, [release.main, 'log', ...args])

  it('keeps topics that differ only in case through a kill and a restart', async () => {
    const data = join(volume, 'my data #1 é')
    const { weir, dir } = await up(data)
    await write(weir, TOPICS, 1)
    await stop!('SIGKILL')
    await log('verify', dir)
    const { replicas } = JSON.parse((await log('inventory', dir)).stdout) as { replicas: { topic: string }[] }
    expect(replicas.map(({ topic }) => topic)).to.include.members(TOPICS)
    const twins = readdirSync(dir).filter((name) => /orders-0$/i.test(name))
    const exported = await Promise.all(twins.map(async (name) => (await log('export', join(dir, name))).stdout))
    expect(exported.map((line) => (JSON.parse(line) as { topic: string }).topic)).to.have.members(TOPICS.slice(0, 3))
    await write((await up(data)).weir, TOPICS, 2)
    await stop!('SIGINT')
    await log('verify', dir)
    await expectRounds((await up(data)).weir, TOPICS, [1, 2])
    expect(readdirSync(dir).filter((name) => name.endsWith('-stray'))).to.deep.equal([])
  })

  it('undeletes and restores such topics, with a bucket on the same disk @slow', async () => {
    const { weir } = await up(join(volume, 'deleted'), '--bucket', join(volume, 'bucket #2 100%'))
    await write(weir, ['Orders'], 1)
    await weir.admin.deleteTopic('Orders')
    await write(weir, ['orders'], 1)
    await weir.admin.undeleteTopic('Orders')
    await expectRounds(weir, ['Orders', 'orders'], [1])
    await untilBackedUp(weir.admin)
    await stop!('SIGINT')
    const restored = await up(join(volume, 'restored'))
    const from = ['--from', join(volume, 'bucket #2 100%'), '--bootstrap', `127.0.0.1:${base + 101}`]
    await project.run(process.execPath, [release.main, 'cluster', 'restore', '--yes', ...from])
    await expectRounds(restored.weir, ['Orders', 'orders'], [1])
  })

  it('opens a copy from Linux, unless the copy has merged two directories @slow', async () => {
    const original = newDirectory()
    await write((await up(original)).weir, ['Orders', 'aux.log'], 1)
    await stop!('SIGINT')
    cpSync(original, join(volume, 'copy'), { recursive: true })
    const { weir } = await up(join(volume, 'copy'))
    await write(weir, ['orders'], 1)
    await expectRounds(weir, ['Orders', 'orders', 'aux.log'], [1])
    await stop!('SIGINT')
    await write((await up(original)).weir, ['orders'], 1)
    await stop!('SIGINT')
    cpSync(original, join(volume, 'merged'), { recursive: true })
    expect(String(await failureOf(up(join(volume, 'merged'))))).to.include('because this disk ignores case')
  })
})
