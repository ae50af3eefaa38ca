// Runs the gRPC examples of earlier releases against this build. Each is compiled with stubs from its own release's
// protocol files, by the commands of its own manual. LANGUAGES selects from Python (the default), Go and Java.

import { expect } from 'chai'
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { shellWord } from '../../../src/lib/base/shell-word.ts'
import { LocalCluster } from '../../../src/cli/local/local-cluster.ts'
import { connect } from '../../../src/client/index.ts'
import { until } from '../../support/ledger.ts'
import { scratch } from '../../support/scratch.ts'
import { codeBlocks } from '../docs/markdown.ts'
import { Terminal } from '../examples/terminal.ts'
import { skip } from '../interop/external-program.ts'
import { installPython } from '../interop/installed.ts'
import { buildEarlierRelease, EARLIER_RELEASES } from './earlier-release/build.ts'

const LANGUAGES = (process.env['LANGUAGES'] ?? 'Python').split(',')
const WAIT_MS = 60_000

describe('the gRPC examples of earlier releases @slow', function () {
  this.timeout(600_000)
  const newDir = scratch('earlier-examples')
  let cluster: LocalCluster

  beforeEach(async () => {
    cluster = await LocalCluster.start({ controllers: 1, brokers: 3, port: 'free' })
  })
  afterEach(async () => {
    cluster?.killAll()
    await cluster?.close()
  })

  /** Opens a terminal in a project that has installed the release, and a `python` with gRPC. */
  async function openProject(context: Mocha.Context, name: string) {
    const release = await buildEarlierRelease(EARLIER_RELEASES.find((one) => one.name === name)!)
    if ('missing' in release) return skip(context, release.missing)
    const python = await installPython('examples/python/requirements.txt')
    if ('missing' in python) return skip(context, python.missing)
    const directory = newDir()
    mkdirSync(join(directory, 'node_modules'))
    symlinkSync(release.directory, join(directory, 'node_modules/weir'))
    const terminal = new Terminal(directory)
    await terminal.run(`export PATH=${shellWord(join(python.directory, 'bin'))}:"$PATH"`)
    /** Returns the code blocks under a heading, with this cluster's address and without the installation of gRPC. */
    const blocks = (page: string, heading: string, language = 'sh') => {
      const sections = readFileSync(join(release.directory, page), 'utf8').split(/^#+ /m)
      return codeBlocks(sections.find((text) => text.startsWith(`${heading}\n`))!, language).map((block) =>
        block.replaceAll('127.0.0.1:7201', cluster.bootstrap[0]!).replace(/^.*pip install .*\n/m, '')
      )
    }
    return { blocks, directory, root: release.directory, terminal }
  }

  it('of 0.4 produce, fetch and work a queue in Python', async function () {
    const { blocks, directory, root, terminal } = await openProject(this, '0.4')
    for (const folder of ['proto', 'examples']) cpSync(join(root, folder), join(directory, folder), { recursive: true })
    await using weir = await connect({ bootstrap: cluster.bootstrap, timeoutMs: WAIT_MS })
    for (const name of ['flights', 'emails']) {
      await weir.admin.createTopic({ name, partitions: 1 })
      await weir.admin.waitForTopic(name, WAIT_MS)
    }
    await terminal.run(blocks('docs/grpc.md', 'Python example')[0]!)
    writeFileSync(join(directory, 'client.py'), blocks('docs/grpc.md', 'Python example', 'python')[0]!)
    expect(await terminal.run(`python client.py ${cluster.bootstrap[0]}`)).to.equal("[b'one', b'two']\n")

    const [generate, work] = blocks('docs/queues.md', 'Workers in other languages')[0]!.split('\n')
    // The manual of 0.4 omits this file, which queues.proto imports.
    await terminal.run(`${generate} groups.proto`)
    using worker = terminal.start(work!)
    await using producer = weir.producer()
    for (const value of ['alice', 'bob']) await producer.send({ topic: 'emails', value })
    await worker.prints(/^0 0 1 alice\n0 1 1 bob\n$/)
  })

  for (const language of LANGUAGES) {
    it(`of 0.5 publish, subscribe and work a queue in ${language}, also after their broker restarts`, async function () {
      const { blocks, terminal } = await openProject(this, '0.5')
      const [setup, programs] = blocks('docs/grpc.md', language)
      await terminal.run(setup!)
      const [create, publish, subscribe, work] = programs!.split('\n')
      expect(await terminal.run(`${create}\n${publish}`)).to.match(/^topic orders exists\n(\d) 0 created\n\1 1 paid\n$/)
      using subscriber = terminal.start(subscribe!)
      using worker = terminal.start(work!)
      await subscriber.prints(/^\d 0 created\n\d 1 paid$/m)
      await worker.prints(/^\d 0 1 created\n\d 1 1 paid$/m)
      await using weir = await connect({ bootstrap: cluster.bootstrap, timeoutMs: WAIT_MS })
      await until(async () => {
        const { partitions } = await weir.admin.describeGroup('billing')
        return partitions.some(({ offset }) => offset === 2) ? undefined : 'the acks are not committed'
      }, WAIT_MS)

      const broker = cluster.brokers[0]!
      broker.kill('SIGTERM')
      await broker.exited
      using publisher = terminal.start(publish!)
      await broker.start()
      await publisher.prints(/^\d 2 created\n\d 3 paid$/m)
      await subscriber.prints(/reconnecting.*\n\d 2 created\n\d 3 paid$/m)
      await worker.prints(/^\d 3 \d paid$/m)
    })
  }
})
