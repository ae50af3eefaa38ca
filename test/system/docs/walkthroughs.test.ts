// Follows the common tasks of the guides on real processes, and checks the output that they show.

import { expect } from 'chai'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

import { until } from '../../support/ledger.ts'
import { repoRoot } from '../../support/paths.ts'
import { scratch } from '../../support/scratch.ts'
import { OperatedCluster, type ClusterShape } from './operated-cluster.ts'
import { guides } from './pages.ts'
import { blocksUnder, commandsUnder } from './procedure.ts'
import {
  expectShown,
  findUnprintedLine,
  followSection,
  runScript,
  sectionsWithOutput,
  type FollowOptions
} from './shown-output.ts'

const WAIT_MS = 60_000
const ONE_BROKER = { controllers: 1, brokers: 1 }
const THREE_BROKERS = { controllers: 1, brokers: 3 }

type Follow = (heading: string, options?: FollowOptions) => Promise<string>

/** Starts the worker of the guide to operating queues, which stops when the result is disposed of. */
function startMailer(cluster: OperatedCluster, env: NodeJS.ProcessEnv = {}) {
  const [program] = blocksUnder('docs/operating-queues.md', 'Creating a queue to practice on', 'js')
  const source = program!.replace('127.0.0.1:7201', cluster.broker(1).grpc)
  const child = spawn(process.execPath, ['--input-type=module', '--eval', source], {
    cwd: repoRoot,
    env: { ...process.env, ...env },
    stdio: ['ignore', 'pipe', 'ignore']
  })
  const closed = once(child, 'close')
  let output = ''
  child.stdout.setEncoding('utf8').on('data', (text: string) => (output += text))
  return {
    waitFor: (line: string) => until(() => Promise.resolve(output.includes(line) ? undefined : output), WAIT_MS),
    async [Symbol.asyncDispose]() {
      child.kill('SIGINT')
      await closed
    }
  }
}

/** Repeats a command that changes nothing until it prints the lines of `shown`. */
function untilShown(cluster: OperatedCluster, command: string, shown: string): Promise<void> {
  return until(async () => findUnprintedLine(shown, (await cluster.shell(command)).out), WAIT_MS)
}

describe('the manual: the common tasks of the guides', () => {
  const newDir = scratch('walkthrough')
  const tested = new Set<string>()
  let cluster: OperatedCluster
  afterEach(async () => {
    await (cluster as OperatedCluster | undefined)?.close()
  })

  /** Declares the test of a page. It fails if it skips a section that shows output, unless that is in `handled`. */
  function walkthrough(
    page: string,
    shape: (dir: string) => ClusterShape,
    steps: (follow: Follow) => Promise<void>,
    handled: readonly string[] = []
  ): void {
    tested.add(page)
    it(`${page} shows what its commands print`, async () => {
      const dir = newDir()
      cluster = await OperatedCluster.start(dir, shape(dir))
      const followed = [...handled]
      await steps((heading, options) => {
        followed.push(heading)
        return followSection(cluster, page, heading, options)
      })
      expect(followed).to.include.members(sectionsWithOutput(page))
    })
  }

  walkthrough(
    'docs/bucket.md',
    (dir) => ({
      ...THREE_BROKERS,
      bucket: { url: pathToFileURL(join(dir, 'bucket')).href },
      brokerConfig: { 'remote.upload.interval.ms': '1000' }
    }),
    async (follow) => {
      await runScript(cluster, blocksUnder('docs/bucket.md', 'Trying a backup locally', 'sh')[1]!)
      const [, time] = /newest restore point +(\S+)/.exec(await follow('Checking the backup'))!
      await follow('Verifying the backup', { ignoresNumbers: true })
      await cluster.send('orders', 'a mistake')
      expect(await follow('Restoring a topic', { replace: { '2027-01-05T06:36:25.786Z': time! } })).to.not.include(
        'a mistake'
      )
      const [purge, restore] = commandsUnder('docs/bucket.md', 'Restoring a deleted topic')
      await runScript(cluster, purge!)
      // Wait for a point without the topic, so that the restore does not depend on timing.
      await follow('Checking the backup')
      const { err } = await cluster.shell(restore!)
      const [, option] = /the backup has it with (--at \S+)/.exec(err)!
      const [shown] = blocksUnder('docs/bucket.md', 'Restoring a deleted topic', 'text')
      expectShown(shown!, await runScript(cluster, `${restore} ${option}`))
      expect(await runScript(cluster, 'weir consume orders --until end')).to.include('alice\tpaid')
    },
    ['Restoring a deleted topic']
  )

  walkthrough(
    'docs/operating-queues.md',
    () => THREE_BROKERS,
    async (follow) => {
      const blocks = (language: string) => blocksUnder('docs/operating-queues.md', 'Redriving dead jobs', language)
      const [listDead, redrive, listQueues] = blocks('sh')
      const [dead, redriven, queues] = blocks('text')
      await follow('Creating a queue to practice on')
      const failing = startMailer(cluster, { SMTP: 'down' })
      try {
        await untilShown(cluster, listDead!, dead!)
      } finally {
        await failing[Symbol.asyncDispose]()
      }
      {
        await using mailer = startMailer(cluster)
        expectShown(redriven!, await runScript(cluster, redrive!))
        for (const name of ['alice', 'bob']) await mailer.waitFor(`sent to ${name}@example.com`)
        await untilShown(cluster, listQueues!, queues!)
        await follow('Counts')
        await follow('Single jobs')
        await mailer.waitFor('sent to carol@example.com')
        await follow('Pausing and changing a queue')
        await cluster.send('emails', 'erin@example.com')
        await mailer.waitFor('sent to erin@example.com')
        await untilShown(cluster, listQueues!, queues!)
        await follow('Dead letters')
      }
      await untilShown(cluster, 'weir queue describe mail', 'workers 0')
      await follow('Replaying or skipping jobs')
    },
    ['Redriving dead jobs']
  )

  walkthrough(
    'docs/command-line.md',
    () => THREE_BROKERS,
    async (follow) => void (await follow('Producing and consuming'))
  )

  walkthrough(
    'docs/upgrading.md',
    () => ONE_BROKER,
    async (follow) => void (await follow('Rolling upgrade'))
  )

  it('has a walkthrough for every guide that shows output', () => {
    expect(guides().filter((page) => sectionsWithOutput(page).length > 0)).to.have.members([...tested])
  })

  it('detects output that differs, or is out of order', () => {
    const printed = 'took  1.5 s\nsent back   2\nskipped 0\n'
    expect(findUnprintedLine('took 20 ms\n\nskipped 0', printed)).to.equal(undefined)
    expect(findUnprintedLine('sent back 1', printed)).to.equal('sent back 1')
    expect(findUnprintedLine('sent back 1', printed, true)).to.equal(undefined)
    expect(findUnprintedLine('skipped 0\nsent back 2', printed)).to.equal('sent back 2')
  })
})
