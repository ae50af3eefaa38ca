// Follows the common tasks of the guides on real processes, and checks the output that they show.

import { expect } from 'chai'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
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
    'docs/rollback.md',
    (dir) => ({ ...ONE_BROKER, bucket: { url: pathToFileURL(join(dir, 'bucket')).href } }),
    async (follow) => {
      await runScript(cluster, 'weir topic create orders --partitions 1')
      const progress = (records: number, group: number, queue: number) =>
        runScript(
          cluster,
          `seq ${records} | weir produce orders
           weir group reset billing --to ${group} --topic orders --execute
           weir queue reset mail --to ${queue} --topic orders --execute`
        )
      await progress(60, 0, 0)
      const replace = { '2027-01-05T06:36:25.786Z': /\S+Z/.exec(await follow('Taking a restore point'))![0] }
      await progress(10, 70, 45)
      await follow('Seeing what will be repeated', { replace })
      await follow('Rolling back', { replace })
    }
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
    'docs/job-ids.md',
    () => THREE_BROKERS,
    async (follow) => {
      for (const heading of ['Jobs with ids', 'Canceling many jobs']) await follow(heading)
    }
  )

  walkthrough(
    'docs/command-line.md',
    () => THREE_BROKERS,
    async (follow) => {
      for (const heading of ['Producing and consuming', 'CSV', 'Searching records', 'Reading a time range'])
        await follow(heading)
      await follow('Switching between clusters', { replace: { 'broker-1:7201': cluster.broker(1).grpc } })
    }
  )

  walkthrough(
    'docs/operations.md',
    () => THREE_BROKERS,
    async (follow) => {
      await follow('Managing topics', { ignoresNumbers: true })
      await follow('Changing the number of partitions or replicas')
      await follow('Managing consumer groups')
      await follow('Resetting offsets')
      await follow('Retention')
      await follow('Undeleting a topic')
      await follow('Checking that a node can stop')
      await follow('Taking a broker out of service', { ignoresNumbers: true })
      await follow('Log compaction and tombstones', { ignoresNumbers: true })
    }
  )

  walkthrough(
    'docs/scaling.md',
    () => ({ controllers: 1, brokers: 4 }),
    async (follow) => {
      const assignment = Array.from({ length: 12 }, (_, partition) =>
        [0, 1, 2].map((index) => 1 + ((partition + index) % 3))
      )
      await cluster.use(({ admin }) => admin.createTopic({ name: 'flights', assignment }))
      // A plan needs a load report from every broker.
      await untilShown(cluster, 'weir cluster balance', 'to start, run again with --execute')
      await follow('Balancing the cluster')
      await follow('Throttling')
      await follow('Partition reassignment', { ignoresNumbers: true })
      const blocks = (language: string) => blocksUnder('docs/scaling.md', 'Decommissioning a broker', language)
      const [moveReplicas, unregister] = blocks('sh')
      const [moved, unregistered] = blocks('text')
      expectShown(moved!, await runScript(cluster, moveReplicas!))
      await cluster.stop(cluster.broker(4))
      expectShown(unregistered!, await runScript(cluster, unregister!))
      await follow('Automatic balancing')
    },
    ['Decommissioning a broker']
  )

  walkthrough(
    'docs/configuration.md',
    () => THREE_BROKERS,
    async (follow) => {
      await runScript(cluster, 'weir topic create flights')
      await follow('Changing settings at run time')
      await follow('Finding where a value comes from')
      await follow('Topic defaults')
      await follow('Shortening a retention')
      await follow('Configuring groups')
    }
  )

  walkthrough(
    'docs/schemas.md',
    () => ({ ...ONE_BROKER, schemaRegistry: true }),
    async (follow) => {
      writeFileSync(join(cluster.dir, 'order.avsc'), blocksUnder('docs/schemas.md', 'Registering a schema', 'json')[0]!)
      await follow('Registering a schema')
      await follow('Changing a schema')
    }
  )

  walkthrough(
    'docs/security.md',
    () => ({ ...ONE_BROKER, secure: true }),
    async (follow) => {
      for (const heading of ['Managing users', 'Authorization and ACLs', 'Quotas']) await follow(heading)
    }
  )

  walkthrough(
    'docs/monitoring.md',
    () => ({ controllers: 3, brokers: 3 }),
    async (follow) => {
      await cluster.waitUntilHealthy()
      await follow('Cluster health', { ignoresNumbers: true })
    }
  )

  walkthrough(
    'docs/troubleshooting.md',
    () => THREE_BROKERS,
    async (follow) => {
      await runScript(cluster, 'weir topic create orders --partitions 3')
      await cluster.stop(cluster.broker(3))
      await cluster.waitUntil(
        'shrunken ISRs',
        async (admin) => (await admin.listPartitions(['orders'], true)).length === 3
      )
      await follow('Finding the cause', { ignoresNumbers: true })
    }
  )

  walkthrough(
    'docs/upgrading.md',
    () => ONE_BROKER,
    async (follow) => {
      await follow('Rolling upgrade')
    }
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
