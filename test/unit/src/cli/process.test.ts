// Tests the compiled CLI as a real process: exit codes, standard streams, and cleanup of a local cluster.

import { expect } from 'chai'
import { execFileSync, spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import {
  chmodSync,
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync
} from 'node:fs'
import { join } from 'node:path'

import { LocalCluster } from '../../../../src/cli/local/local-cluster.ts'
import { freePorts } from '../../../../src/cli/local/local-ports.ts'
import { connect } from '../../../../src/client/index.ts'
import { NO_LAST_POINT } from '../../../../src/lib/metadata/backup.ts'
import { NODE_FLAGS } from '../../../../src/lib/node/flags.ts'
import { failureOf } from '../../../support/failures.ts'
import { builtPath } from '../../../support/paths.ts'
import { scratch } from '../../../support/scratch.ts'

const MAIN = builtPath('src/cli/main.ts')
/** An address that refuses connections, because port 1 is privileged and unused. */
const CLOSED_ADDRESS = '127.0.0.1:1'

interface Process {
  readonly pid: number
}
interface Up {
  readonly schemaRegistry: string
  readonly readyMs: number
  readonly data: string
  readonly controllers: readonly Process[]
  readonly brokers: readonly Process[]
}
interface ProcessResult {
  readonly code: number | null
  readonly out: string
  readonly err: string
}

function start(args: readonly string[], env: Readonly<Record<string, string>> = {}): ChildProcess {
  return spawn(process.execPath, [MAIN, ...args], { stdio: ['pipe', 'pipe', 'pipe'], env: { ...process.env, ...env } })
}

async function weir(...args: readonly string[]): Promise<ProcessResult> {
  const child = start(args)
  child.stdin!.end()
  let out = ''
  let err = ''
  child.stdout!.setEncoding('utf8').on('data', (text: string) => {
    out += text
  })
  child.stderr!.setEncoding('utf8').on('data', (text: string) => {
    err += text
  })
  const [code] = (await once(child, 'close')) as [number | null]
  return { code, out, err }
}

/** True if the process is running. A zombie still has a pid but does not count as running. */
function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return !existsSync(`/proc/${pid}/stat`) || !readFileSync(`/proc/${pid}/stat`, 'latin1').includes(') Z ')
  } catch (error) {
    if (['ESRCH', 'ENOENT'].includes((error as NodeJS.ErrnoException).code ?? '')) return false
    throw error
  }
}

async function until(condition: () => boolean): Promise<void> {
  while (!condition())
    await new Promise((resolve) => {
      setTimeout(resolve, 10)
    })
}

describe('weir as a process @slow', () => {
  const dir = scratch('process')

  it('exits with 0 on success, 2 on a usage error, and 3 if the cluster is unreachable', async () => {
    const [done, usage, late, config] = await Promise.all([
      weir('config', 'list', '--node', 'broker', '--format', 'json'),
      weir('topik', 'list'),
      weir('topic', 'list', '--bootstrap', CLOSED_ADDRESS, '--timeout', '300ms', '--format', 'json'),
      weir('broker', '--config', 'no-such-file.json')
    ])
    expect(done.code, done.err).to.equal(0)
    expect(JSON.parse(done.out)).to.have.property('keys')
    expect(usage).to.include({ code: 2, out: '' }).and.have.property('err').contain('topic')
    expect(late.code, late.err).to.equal(3)
    expect(JSON.parse(late.out)).to.have.nested.property('error.code')
    expect(config.code).to.equal(2)
    expect(config.err).to.contain('no-such-file.json')
  })

  it('reports an error if stdout is not writable', async () => {
    const full = openSync('/dev/full', 'w')
    const child = spawn(process.execPath, [MAIN, 'config', 'list'], { stdio: ['ignore', full, 'pipe'] })
    closeSync(full)
    let err = ''
    child.stderr!.setEncoding('utf8').on('data', (text: string) => {
      err += text
    })
    expect(await once(child, 'close')).to.deep.equal([1, null])
    expect(err).to.match(/^error: failed to write to stdout: ENOSPC.*\n$/)
  })

  it('passes its flags to Node when run from a shell, without relying on `env -S`', async () => {
    const bin = dir()
    // Install the executable as npm would, next to a fake `node` that prints its arguments.
    const command = join(bin, 'weir')
    writeFileSync(command, readFileSync(MAIN))
    writeFileSync(join(bin, 'node'), '#!/bin/sh\nprintf "%s\\n" "$@"\n')
    for (const file of ['weir', 'node']) chmodSync(join(bin, file), 0o755)
    const child = spawn(command, ['topic', 'a b'], { env: { PATH: `${bin}:${process.env['PATH']}` } })
    let out = ''
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      out += text
    })
    await once(child, 'close')
    expect(out.trimEnd().split('\n')).to.deep.equal([...NODE_FLAGS, command, 'topic', 'a b'])
    expect(readFileSync(MAIN, 'utf8').split('\n')[0]).to.match(/^#!\S+$/)
  })

  it('runs and shuts down a node even if its log lines cannot be written', async () => {
    const {
      controllers: [ports]
    } = await freePorts({ controllers: 1, brokers: 0 })
    const address = `127.0.0.1:${ports!.grpc}`
    const http = `127.0.0.1:${ports!.http}`
    const location = dir()
    const config = join(location, 'config.json')
    mkdirSync(join(location, 'data'))
    writeFileSync(
      config,
      JSON.stringify({
        'node.id': 1,
        'cluster.id': 'c',
        listen: address,
        http,
        'data.dir': join(location, 'data'),
        controllers: `1@${address}`
      })
    )
    const full = openSync('/dev/full', 'w')
    const child = spawn(process.execPath, [MAIN, 'controller', '--config', config], {
      stdio: ['ignore', 'ignore', full]
    })
    closeSync(full)
    const ended = once(child, 'exit')
    const isReady = () =>
      fetch(`http://${http}/health`).then(
        ({ ok }) => ok,
        () => false
      )
    while (child.exitCode === null && !(await isReady()))
      await new Promise((resolve) => {
        setTimeout(resolve, 20)
      })
    expect(await (await fetch(`http://${http}/metrics`)).text()).to.contain('weir_log_lines_lost_total 0')
    child.kill('SIGTERM')
    expect(await ended).to.deep.equal([0, null])
  })

  it('lists the core commands in --help', async () => {
    const { out } = await weir('--help')
    for (const verb of [
      'up',
      'controller',
      'broker',
      'topic',
      'produce',
      'consume',
      'cluster',
      'node',
      'quorum',
      'partition',
      'log',
      'config'
    ]) {
      expect(out).to.match(new RegExp(`^  ${verb} `, 'm'))
    }
  })
})

describe('a local cluster @slow', () => {
  const dir = scratch('local-cluster')

  it('serves requests, restarts a killed node, and keeps its data across a restart', async () => {
    const data = dir()
    const notes: string[] = []
    const onNote = (text: string) => {
      notes.push(text)
    }
    const options = { controllers: 1, brokers: 1, data, port: 'free', onNote } as const
    const cluster = await LocalCluster.start(options)
    const [broker] = cluster.brokers
    try {
      expect(cluster.data).to.equal(data)
      await withClient(cluster, async (client) => {
        await client.admin.createTopic({ name: 't', partitions: 1, replicationFactor: 1 })
        await client.admin.waitForTopic('t', 10_000)
      })
      const { pid } = broker!
      broker!.kill('SIGKILL')
      expect(await broker!.exited).to.equal('SIGKILL')
      expect(broker!.alive).to.equal(false)
      await broker!.start()
      await broker!.ready()
      expect(broker!.pid).to.not.equal(pid)
      expect(notes).to.have.length(1)
      expect(notes[0]).to.contain('broker 1').and.to.contain('SIGKILL')
    } finally {
      await cluster.close()
    }
    expect(await broker!.exited).to.equal(0)
    const again = await LocalCluster.start(options)
    try {
      await withClient(again, async (client) => {
        expect((await client.admin.listTopics()).map(({ name }) => name)).to.deep.equal(['t'])
      })
    } finally {
      again.killAll()
      await again.close()
    }
    const all = [...cluster.brokers, ...again.brokers, ...again.controllers]
    expect(all.filter(({ pid }) => isAlive(pid))).to.deep.equal([])
    expect(String(await failureOf(LocalCluster.start({ ...options, controllers: 3 })))).to.contain('1 controllers')
  })

  it('starts an even number of controllers, with a warning', async () => {
    const notes: string[] = []
    const cluster = await LocalCluster.start({
      controllers: 2,
      brokers: 1,
      port: 'free',
      onNote: (text) => {
        notes.push(text)
      }
    })
    cluster.killAll()
    await cluster.close()
    expect(cluster.controllers).to.have.length(2)
    expect(notes[0]).to.equal(
      'warning: use an odd number of controllers; a quorum of 2 tolerates no more failures than a quorum of 1'
    )
  })

  it('reports why startup failed and removes its temporary directory', async () => {
    const error = await failureOf(
      LocalCluster.start({
        controllers: 1,
        brokers: 1,
        port: 'free',
        brokerConfig: { 'max.parked.requests': 'many' }
      })
    )
    expect((error as Error).message)
      .to.contain('broker 1')
      .and.to.contain('exit code 2')
    expect((error as { readonly hint: string }).hint).to.contain('max.parked.requests')
    const [, log] = /last lines of (.*):$/m.exec((error as { readonly hint: string }).hint)!
    expect(existsSync(log!), 'its temporary directory').to.equal(false)
  })

  it('takes a last restore point when it stops, or says that it could not', async () => {
    const path = dir()
    const notes: string[] = []
    const points = () => readdirSync(path, { recursive: true }).filter((name) => String(name).endsWith('.point')).length
    const run = async (brokers: number, beforeClose: () => void) => {
      const earlier = points()
      const cluster = await LocalCluster.start({
        controllers: 1,
        brokers,
        port: 'free',
        brokerConfig: { 'remote.storage.url': `file://${path}`, 'remote.upload.interval.ms': '600000' },
        onNote: (text) => void notes.push(text)
      })
      try {
        await until(() => points() > earlier)
        await withClient(cluster, async ({ admin }) => {
          await admin.createTopic({ name: 't', partitions: 2 })
          await admin.waitForTopic('t', 30_000)
        })
        beforeClose()
      } finally {
        await cluster.close()
      }
    }
    let before = 0
    await run(2, () => (before = points()))
    expect(points()).to.be.above(before)
    await run(1, () => rmSync(path, { recursive: true }))
    expect(notes.at(-1)).to.contain(NO_LAST_POINT)
  })

  it('stops all nodes and removes its data however `weir up` exits', async () => {
    for (const end of ['SIGTERM', 'SIGHUP', 'SIGKILL', 'its parent'] as const) {
      // Use a base port that is far from the default and that no other test uses.
      const child = start(
        ['up', '--controllers', '1', '--brokers', '1', '--port', '23700', '--format', 'json'],
        end === 'its parent' ? { WEIR_PARENT_PIPE: '1' } : {}
      )
      const [line] = (await once(child.stdout!.setEncoding('utf8'), 'data')) as [string]
      const up = JSON.parse(line) as Up
      expect(up.controllers).to.deep.equal([
        { id: 1, grpc: '127.0.0.1:23701', http: '127.0.0.1:24001', pid: up.controllers[0]!.pid }
      ])
      expect(up.brokers).to.deep.equal([
        {
          id: 1,
          grpc: '127.0.0.1:23801',
          kafka: '127.0.0.1:25692',
          http: '127.0.0.1:23901',
          schemaRegistry: up.schemaRegistry,
          pid: up.brokers[0]!.pid,
          dir: `${up.data}/broker-1`
        }
      ])
      expect(up.readyMs).to.be.a('number')
      expect(JSON.parse(readFileSync(`${up.data}/broker-1/config.json`, 'utf8'))).to.include({ 'node.id': 1 })
      const pids = [...up.controllers, ...up.brokers].map(({ pid }) => pid)
      expect(pids.filter(isAlive)).to.deep.equal(pids)
      if (end === 'SIGTERM') {
        expect(await (await fetch(`${up.schemaRegistry}/subjects`)).json()).to.deep.equal([])
        const second = await weir('up', '--port', '23700')
        expect(second).to.include({ code: 2 }).and.have.property('err').contain('port 23701')
      }
      if (end === 'its parent') child.stdin!.end()
      else child.kill(end)
      const [code] = (await once(child, 'close')) as [number | null]
      expect(code, end).to.equal(end === 'SIGKILL' ? null : 0)
      await until(() => !pids.some(isAlive))
      expect(existsSync(up.data), `temporary data directory after ${end}`).to.equal(false)
    }
  })

  it('exits with 1 if a node of `weir up` does not shut down cleanly', async () => {
    const child = start(['up', '--controllers', '1', '--brokers', '1', '--port', '23700', '--format', 'json'])
    const [line] = (await once(child.stdout!.setEncoding('utf8').resume(), 'data')) as [string]
    const { brokers, controllers } = JSON.parse(line) as Up
    // Without its controller, the broker is still draining when it is killed.
    process.kill(controllers[0]!.pid, 'SIGSTOP')
    let output = ''
    for (const stream of [child.stdout!, child.stderr!]) {
      stream.on('data', (text: Buffer | string) => {
        output += String(text)
      })
    }
    child.kill('SIGINT')
    await until(() => output.includes('draining'))
    process.kill(brokers[0]!.pid, 'SIGKILL')
    expect(await once(child, 'close')).to.deep.equal([1, null])
    expect(output).to.contain('did not shut down cleanly: broker 1 (SIGKILL)')
  })

  it('says how to log in to the console with --secure', async () => {
    const size = ['--controllers', '1', '--brokers', '1']
    const child = start(['up', '--secure', ...size, '--port', '23700', '--data', join(dir(), 'my app #1')], {})
    const closed = once(child, 'close')
    try {
      const text = String(await once(child.stdout!, 'data'))
      expect(text).to.match(/schema registry +https:/)
      expect(text).to.match(/console login.* as admin.*`weir user set admin`/)
      expect(existsSync(/console CA +(.*ca\.pem)/.exec(text)![1]!)).to.equal(true)
      const pasted = `${/export WEIR_CLIENT=.*/.exec(text)![0]}\nprintf %s "$WEIR_CLIENT"`
      const client = execFileSync('sh', ['-c', pasted], { encoding: 'utf8' })
      expect(client).to.match(/my app #1.*admin\.json$/)
      expect((await weir('user', 'set', 'admin', '--client', client)).out).to.include('password')
    } finally {
      child.kill('SIGTERM')
      await closed
    }
  })

  it('started by a drill is cleaned up when the terminal closes', async () => {
    const temporary = dir()
    // Node.js keeps its compile cache in the temporary directory on purpose.
    const env = { TMPDIR: temporary, NODE_DISABLE_COMPILE_CACHE: '1' }
    const child = start(['drill', 'kill-leader', '--trials', '1000'], env)
    let output = ''
    child.stderr!.setEncoding('utf8').on('data', (text: string) => {
      output += text
    })
    await until(() => output.includes('ready in'))
    expect(readdirSync(temporary)).to.have.length(1)
    child.kill('SIGHUP')
    await once(child, 'close')
    expect(readdirSync(temporary)).to.deep.equal([])
  })

  it('rejects a data directory that is in use without writing to it', async () => {
    const data = dir()
    const options = { controllers: 1, brokers: 1, data, port: 'free' } as const
    const first = await LocalCluster.start(options)
    try {
      const files = ['cluster.json', 'controller-1/config.json', 'broker-1/config.json']
      const read = () => files.map((file) => readFileSync(join(data, file), 'utf8'))
      const before = read()
      const second = await weir('up', '--controllers', '1', '--brokers', '2', '--data', data, '--port', '23700')
      expect(second)
        .to.include({ code: 2, out: '' })
        .and.to.have.property('err')
        .contain(`${data} is in use`)
        .and.contain(`process ${process.pid}`)
      expect(read()).to.deep.equal(before)
      expect(existsSync(join(data, 'broker-2'))).to.equal(false)
      // The first cluster's configuration is intact, so a restarted broker still finds the controller.
      first.brokers[0]!.kill('SIGKILL')
      await first.brokers[0]!.exited
      await first.brokers[0]!.start()
      await first.brokers[0]!.ready()
    } finally {
      await first.close()
    }
  })
})

async function withClient(
  cluster: LocalCluster,
  use: (client: Awaited<ReturnType<typeof connect>>) => Promise<void>
): Promise<void> {
  const client = await connect({ bootstrap: cluster.bootstrap })
  try {
    await use(client)
  } finally {
    await client.close()
  }
}
