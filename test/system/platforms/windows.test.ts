// Tests the installed tarball with Node.js for Windows, under Wine.

import { expect } from 'chai'
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'

import { fixedPorts, freePorts } from '../../../src/cli/local/local-ports.ts'
import { connect } from '../../../src/client/index.ts'
import { retry } from '../../../src/lib/base/retry.ts'
import { LOG_FILE_BYTES } from '../../../src/lib/os/error-output.ts'
import { scratch } from '../../support/scratch.ts'
import { requirePrograms } from '../deploy/programs.ts'
import { codeBlocks } from '../docs/markdown.ts'
import { read } from '../docs/pages.ts'
import { blocksUnder } from '../docs/procedure.ts'
import { Wine, type WindowsProcess } from './wine/wine.ts'

const ONE_EACH = ['--controllers', '1', '--brokers', '1']

let wine: Wine

interface Up {
  readonly process: WindowsProcess
  /** The cluster's directory, as a path on this machine. */
  readonly data: string
  readonly bootstrap: string
  readonly console: string
  readonly schemaRegistry: string
  /** Runs a command line in cmd.exe, against this cluster. */
  run(command: string, input?: string): Promise<string>
}

/** Starts the command's script without cmd.exe, which would hide the exit code after Ctrl-C. */
function weir(...args: readonly string[]): WindowsProcess {
  const manifest = readFileSync(wine.project.path('node_modules/weir/package.json'), 'utf8')
  const { bin } = JSON.parse(manifest) as { bin: { weir: string } }
  return wine.start([join('node_modules/weir', bin.weir), ...args])
}

function freeBasePort(): Promise<number> {
  const run = async () => {
    const base = 12_000 + Math.floor(Math.random() * 17_000)
    await fixedPorts(base, { controllers: 3, brokers: 3 })
    return base
  }
  return retry({ run, attemptsMax: 100 })
}

async function up(base: number, ...args: readonly string[]): Promise<Up> {
  const process = weir('up', ...args, '--port', String(base), '--format', 'json')
  const ready = JSON.parse(await process.printed(/^\{"readyMs".*\n/m)) as Up
  const bootstrap = `127.0.0.1:${base + 101}`
  return {
    ...ready,
    process,
    bootstrap,
    data: wine.onDrive(...ready.data.split('\\').slice(1)),
    run: (command, input = '') => wine.run(command, { input, env: { WEIR_BOOTSTRAP: bootstrap } })
  }
}

async function stop(process: WindowsProcess): Promise<void> {
  process.pressCtrlC()
  expect(await process.exitCode, process.output()).to.equal(0)
}

/** Gives each topic its name as a record. This process is the client, because starting one under Wine takes seconds. */
async function createTopics({ bootstrap }: Up, topics: readonly string[]): Promise<void> {
  const client = await connect({ bootstrap: [bootstrap] })
  try {
    for (const topic of topics) {
      await client.admin.createTopic({ name: topic, partitions: 1 })
      await client.producer().send({ topic, value: topic })
    }
  } finally {
    await client.close()
  }
}

async function readTopic({ bootstrap }: Up, topic: string): Promise<string[]> {
  const client = await connect({ bootstrap: [bootstrap] })
  try {
    const values = []
    for await (const { value } of client.consumer({ topics: [topic], from: 'start', until: 'end' })) {
      values.push(Buffer.from(value ?? '').toString())
    }
    return values
  } finally {
    await client.close()
  }
}

/** Saves the first example of a page in the given language as example.mjs, and starts it. */
function startExample(page: string, language: string, bootstrap = ''): WindowsProcess {
  const [code] = codeBlocks(read(page), language)
  wine.project.write({ 'example.mjs': code!.replace('127.0.0.1:7201', bootstrap) })
  return wine.start(['example.mjs'], { onServerCpu: true })
}

describe('Windows, under Wine', () => {
  const newDirectory = scratch('wine')

  before(async function () {
    requirePrograms(this, 'wine', 'wineserver', 'taskset')
    wine = new Wine(newDirectory())
    await wine.install()
  })
  after(() => (wine as Wine | undefined)?.close())

  it('runs the installed command from cmd.exe', async () => {
    expect(await wine.run('weir --version')).to.match(/^\d+\.\d+\.\d+\s*$/)
  })

  it("runs the README's cluster inside a test", async () => {
    const example = startExample('README.md', 'ts')
    expect(await example.exitCode, example.output()).to.equal(0)
    expect(example.output()).to.contain("[ 'before', 'after' ]")
  })

  it('shuts down cleanly on Ctrl-C, and restarts on the same data', async () => {
    const base = await freeBasePort()
    const first = await up(base, ...ONE_EACH, '--data', 'C:\\My Data\\first cluster')
    await createTopics(first, ['kept'])
    await stop(first.process)
    for (const node of ['broker-1', 'controller-1']) {
      expect(readFileSync(join(first.data, node, 'log'), 'utf8'), node).to.contain('shutdown complete')
    }
    const second = await up(base, ...ONE_EACH, '--data', 'c:/My Data/first cluster/')
    expect(await readTopic(second, 'kept')).to.deep.equal(['kept'])
    await stop(second.process)
  })

  describe("with the quick start's cluster @slow", () => {
    let cluster: Up
    before(async () => {
      cluster = await up(await freeBasePort(), '--ephemeral')
    })

    it("runs the quick start's commands", async () => {
      let output = ''
      for (const line of blocksUnder('README.md', 'Quick start', 'sh')[1]!.trim().split('\n')) {
        const [, input, command] = /^(?:printf '(.*)' \| )?(.*)$/.exec(line)!
        output += await cluster.run(command!, input?.replaceAll('\\n', '\r\n'))
      }
      for (const text of ['hello\n', 'good morning\n', 'hi\n', 'again\n', 'healthy']) expect(output).to.contain(text)
    })

    it('runs the first example of the SDK guide', async () => {
      const example = startExample('docs/sdk.md', 'ts', cluster.bootstrap)
      expect(await example.exitCode, example.output()).to.equal(0)
      expect(example.output()).to.equal('OAK {"delay":12}\n')
    })

    it('runs the worker of the queue guide until Ctrl-C', async () => {
      await cluster.run('weir topic create emails')
      await cluster.run('weir produce emails', 'alice@example.com\r\n')
      const example = startExample('docs/queues.md', 'js', cluster.bootstrap)
      await example.printed(/sending to alice@example\.com, attempt 1/)
      example.pressCtrlC()
      await example.exitCode
    })

    it('serves the console and the schema registry from their own processes', async () => {
      expect(await (await fetch(cluster.console)).text()).to.contain('<html')
      const response = await fetch(`${cluster.schemaRegistry}/subjects/orders-value/versions`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ schema: '"string"' })
      })
      expect(await response.json()).to.include({ id: 1 })
    })

    it('deletes the temporary data on Ctrl-C', async () => {
      expect(existsSync(cluster.data)).to.equal(true)
      await stop(cluster.process)
      expect(existsSync(cluster.data)).to.equal(false)
    })
  })

  for (const [bucket, dir] of [
    ['.\\my bucket #1', 'My Projects/café app/my bucket #1'],
    ['C:\\Buckets\\100% full', 'Buckets/100% full'],
    ['file:///C:/Buckets/by%20url', 'Buckets/by url']
  ] as const) {
    it(`backs up to the bucket ${bucket}, and restores a topic from it @slow`, async () => {
      const base = await freeBasePort()
      const options = [...ONE_EACH, '--data', `C:\\${dir} data`, '--bucket', bucket]
      const first = await up(base, ...options)
      await createTopics(first, ['saved'])
      // A clean shutdown takes a last restore point.
      await stop(first.process)
      const cluster = await up(base, ...options)
      await cluster.run('weir topic restore saved --as restored')
      expect(await readTopic(cluster, 'restored')).to.deep.equal(['saved'])
      await stop(cluster.process)
      expect(readdirSync(wine.onDrive(dir))).to.not.deep.equal([])
    })
  }

  it('keeps topics whose names Windows folds or reserves across a restart @slow', async () => {
    const base = await freeBasePort()
    const topics = ['Orders', 'orders', 'aux.x']
    const first = await up(base, ...ONE_EACH, '--data', 'names')
    await createTopics(first, topics)
    await stop(first.process)
    const second = await up(base, ...ONE_EACH, '--data', 'names')
    for (const topic of topics) expect(await readTopic(second, topic)).to.deep.equal([topic])
    await stop(second.process)
  })

  it('shuts down a controller and the brokers of --processes cleanly @slow', async () => {
    const [ports] = (await freePorts({ controllers: 1, brokers: 0 })).controllers
    const common = ['cluster.id: laptop', 'node.id: 1', `controllers: 1@127.0.0.1:${ports!.grpc}`, "http: ''"]
    const listen = (port: number) => `listen: 127.0.0.1:${port}`
    wine.project.write({
      'controller.yaml': [...common, listen(ports!.grpc), 'data.dir: C:\\My Data\\controller'].join('\r\n'),
      'broker.yaml': [...common, listen((await freeBasePort()) + 101), 'data.dir: C:\\My Data\\brokers'].join('\r\n')
    })
    const controller = weir('controller', '--config', '.\\controller.yaml')
    await controller.printed(/"listening"/)
    const brokers = weir('broker', '--config', '.\\broker.yaml', '--processes', '2', '--port-step', '1')
    await brokers.printed(/all brokers are listening/)
    await stop(brokers)
    expect(brokers.output().match(/shutdown complete/g), brokers.output()).to.have.length(2)
    await stop(controller)
    expect(controller.output()).to.contain('shutdown complete')
  })

  it("rotates a node's full log file @slow", async () => {
    wine.project.write({ 'rotated/broker-1/log': 'old\n'.repeat(LOG_FILE_BYTES / 4) })
    const cluster = await up(await freeBasePort(), ...ONE_EACH, '--data', 'rotated')
    await stop(cluster.process)
    const log = join(cluster.data, 'broker-1', 'log')
    expect(statSync(`${log}.1`).size).to.equal(LOG_FILE_BYTES)
    expect(readFileSync(log, 'utf8').slice(0, 100_000)).to.match(/^\{/).and.contain('shutdown complete')
  })

  it('runs a drill that stops and kills nodes, and rejects one that suspends them @slow', async () => {
    await wine.run('weir drill kill-leader --trials 1')
    const paused = weir('drill', 'pause-leader', '--trials', '1')
    expect(await paused.exitCode, paused.output()).to.equal(1)
    expect(paused.output()).to.contain('Windows cannot send SIGSTOP')
  })
})
