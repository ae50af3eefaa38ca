// `weir node`: lists brokers, and moves leadership and replicas away from one.

import type { Command } from 'commander'

import { weirError, type WeirError } from '../../base/error-code.ts'
import type { Decommission, TopicPartition } from '../../client/types.ts'
import { integer } from '../parse.ts'
import { bytesText, startProgress } from '../output/progress-bar.ts'
import { option, type CommandRun, type CommandLine } from '../command-run.ts'
import { facts, table } from '../output/table.ts'

const POLL_MS = 100
/** Most partitions that an error names. */
const NAMES_MAX = 10

export function addNode(program: Command, cli: CommandLine): void {
  const id = option(integer(0, 2 ** 31 - 1))
  const node = program.command('node').description('brokers')
  node.command('list').description('addresses, states, what each leads and holds').action(cli.action(list))
  node
    .command('describe')
    .argument('<id>', 'broker', id)
    .description('one broker, its disk, and the size of each replica on it')
    .action(cli.action(describe))
  node
    .command('drain')
    .argument('<id>', 'broker', id)
    .description('move all leaderships away from a broker, for example before it is stopped')
    .action(cli.action(drain))
  node
    .command('resume')
    .argument('<id>', 'broker', id)
    .description('let a drained broker lead again')
    .action(cli.action(resume))
  node
    .command('decommission')
    .argument('<id>', 'broker', id)
    .description('move everything off a broker, and forget it once it is stopped')
    .option('-y, --yes', 'do not ask')
    .action(cli.action(decommission))
}

async function list(run: CommandRun): Promise<void> {
  const { admin } = await run.connect()
  const { brokers } = await admin.describeCluster()
  await run.print({ nodes: brokers }, () =>
    table(
      ['id', 'state', 'address', 'http', 'rack', 'leads', 'replicas', 'epoch', 'metadata offset'],
      brokers.map((broker) => [
        broker.id,
        broker.state,
        broker.address,
        broker.httpAddress,
        broker.rack,
        broker.leads,
        broker.replicas,
        broker.brokerEpoch,
        broker.metadataOffset
      ])
    )
  )
}

async function describe(run: CommandRun, id: number): Promise<void> {
  const { admin } = await run.connect()
  const logDir = await admin.describeLogDir(id)
  const broker = (await admin.describeCluster()).brokers.find((one) => one.id === id)
  const replicas = [...logDir.replicas].sort((a, b) => b.sizeBytes - a.sizeBytes)
  await run.print(
    { ...broker, logDir: { ...logDir, replicas } },
    () =>
      facts([
        ['broker', id],
        ['state', broker?.state],
        ['address', broker?.address],
        ['http', broker?.httpAddress],
        ['rack', broker?.rack],
        ['leads', broker?.leads],
        ['directory', logDir.path],
        ['free', `${space(logDir.usableBytes)} of ${space(logDir.totalBytes)}`]
      ]) +
      table(
        ['topic', 'partition', 'size', 'lag'],
        replicas.map((replica) => [replica.topic, replica.partition, bytesText(replica.sizeBytes), replica.offsetLag])
      )
  )
}

function space(bytes: number): string {
  return bytes < 0 ? 'unknown' : bytesText(bytes)
}

/**
 * Repeats the request until the broker leads nothing or the deadline passes. A partition without other replicas never
 * moves.
 */
async function drain(run: CommandRun, id: number): Promise<void> {
  const { admin } = await run.connect()
  const deadlineMs = run.io.nowMs() + run.timeoutMs
  let moved = 0
  for (let isFirst = true; ; isFirst = false) {
    const step = await admin.drainBroker(id)
    moved += step.moved
    if (step.remaining === 0) break
    const isLate = run.io.nowMs() > deadlineMs
    if (isFirst || isLate) {
      const led = (await admin.listPartitions()).filter(({ leader }) => leader === id)
      if (led.length > 0 && led.every(({ replicas }) => replicas.length === 1)) {
        throw weirError(
          'ELIGIBLE_LEADERS_NOT_AVAILABLE',
          `broker ${id} alone has ${namesOf(led, led.length)} (${moved} others moved)`,
          `stop it, and they are away until it is back; or move them first, with \`weir partition move\``
        )
      }
      if (isLate) {
        throw weirError(
          'REQUEST_TIMED_OUT',
          `broker ${id} still leads ${namesOf(led, step.remaining)} after ${run.timeoutMs} ms (${moved} moved)`,
          'no other replica of theirs is in sync: look at `weir partition list --unhealthy`, or allow more --timeout'
        )
      }
    }
    await run.io.sleep(POLL_MS)
  }
  await run.print(
    { id, moved, remaining: 0 },
    () => `broker ${id} leads nothing now (${moved} moved); \`weir node resume ${id}\` lets it lead again\n`
  )
}

async function resume(run: CommandRun, id: number): Promise<void> {
  const { admin } = await run.connect()
  await admin.resumeBroker(id)
  await run.print({ id }, () => `broker ${id} may lead again\n`)
}

/** Repeats the request until the broker has no replicas or the deadline passes. Moves under way continue after that. */
async function decommission(run: CommandRun, id: number, options: { readonly yes?: boolean }): Promise<void> {
  const { admin } = await run.connect()
  const { nowMs, sleep, bars, note } = run.io
  const total = (await admin.describeCluster()).brokers.find((broker) => broker.id === id)?.replicas ?? 0
  if (!(await run.confirm(`this moves ${total} replicas from broker ${id} to others, for good`, options.yes))) return
  const deadlineMs = nowMs() + run.timeoutMs
  const progress = await startProgress({
    total,
    what: `broker ${id}`,
    show: (done) => `${done} replicas`,
    terminal: bars,
    nowMs,
    write: note
  })
  let warned = false
  try {
    for (;;) {
      const step = await admin.decommissionBroker(id)
      const { remaining, forgotten } = step
      progress.update(total - remaining)
      if (remaining === 0) {
        return await run.print({ id, remaining, forgotten }, () =>
          forgotten
            ? `broker ${id} is forgotten\n`
            : `broker ${id} holds nothing any more: stop it, then repeat this, and it is forgotten\n`
        )
      }
      const stuck = step.leaderless > 0 ? cannotMove(id, step) : undefined
      if (stuck !== undefined && remaining === step.leaderless) throw stuck
      if (stuck !== undefined && !warned) run.note(`${stuck.message}; the others move on`)
      warned = stuck !== undefined
      if (nowMs() > deadlineMs) {
        throw weirError(
          'REQUEST_TIMED_OUT',
          `${remaining} replicas are on broker ${id} after ${run.timeoutMs} ms`,
          'those under way move on (`weir partition moves`); repeat this, with more --timeout, for the others'
        )
      }
      await sleep(POLL_MS)
    }
  } finally {
    progress.stop()
  }
}

function cannotMove(id: number, { leaderless, firstLeaderless }: Decommission): WeirError {
  const holders = [...new Set(firstLeaderless.flatMap(({ isr }) => isr))].sort((a, b) => a - b)
  const start = holders.length === 0 ? '' : `start broker ${holders.join(', ')}, which has them, and repeat this; or `
  return weirError(
    'ELIGIBLE_LEADERS_NOT_AVAILABLE',
    `${namesOf(firstLeaderless, leaderless)} cannot move from broker ${id}: no running broker has all their records`,
    `${start}give them up, with \`weir partition elect --unclean TOPIC:PARTITION\` or \`weir topic delete TOPIC\``
  )
}

/** The first of `total` partitions by name, and how many more there are. */
function namesOf(partitions: readonly TopicPartition[], total: number): string {
  const names = partitions.slice(0, NAMES_MAX).map(({ topic, partition }) => `${topic}:${partition}`)
  return `${names.join(', ')}${total > names.length ? ` and ${total - names.length} more` : ''}`
}
