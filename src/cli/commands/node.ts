// `weir node`: lists, describes, drains and decommissions brokers, and checks whether a node can stop.

import type { Command } from 'commander'

import { weirError, type WeirError } from '../../lib/base/error-code.ts'
import { countText, plural } from '../../lib/base/quantities.ts'
import { partitionName } from '../../lib/base/topic-partition.ts'
import type { Admin, CanStopOptions, Decommission, StopCheck, StopReason, TopicPartition } from '../../client/types.ts'
import { brokerTarget, targetIds, targetName, type BrokerTarget, type HostOption } from '../broker-target.ts'
import { hostColumn } from '../output/host-column.ts'
import { integer, parseDuration, parseIds, UsageError } from '../parse.ts'
import { pollCheck } from '../poll-check.ts'
import { summarizeMoves } from '../../client/admin/move-summary.ts'
import { movesSummaryText } from '../output/move-text.ts'
import { bytesText, startProgress } from '../output/progress-bar.ts'
import { EXIT, option, type CommandRun, type CommandLine, type ExitCode } from '../command-run.ts'
import { keyValueTable, table } from '../output/table.ts'
import { orNone, stallNotes } from './partition-moves.ts'
import { nodeVersionText } from './upgrade.ts'

const POLL_MS = 100
const LIST_MOVES_MS = 1_000
/** The maximum number of partitions listed in an error message. */
const NAMES_MAX = 10

export function addNode(program: Command, cli: CommandLine): void {
  const id = option(integer(0, 2 ** 31 - 1))
  const node = program.command('node').description('manage brokers')
  node
    .command('list')
    .description('list brokers with their state, version, addresses and partition counts')
    .action(cli.action(list))
  node
    .command('describe')
    .argument('<id>', 'broker id', id)
    .description('show the state, disk usage and replica sizes of a broker')
    .action(cli.action(describe))
  node
    .command('can-stop')
    .argument('[id]', 'node id', id)
    .description('check that a node can stop without an outage, and exit with code 4 otherwise')
    .option('--host <host>', 'check all brokers of this host together')
    .option('--controller', 'check the controller with this id instead of the broker')
    .option('--wait <duration>', 'wait up to this long for the stop to become safe', option(parseDuration))
    .option('--reserve', 'if safe, fail the checks of other nodes until this one stops, for at most 60 s')
    .option('--allow-downtime', 'accept an outage that is due to having too few replicas or voters')
    .option('--allow-unknown', 'succeed if the id is not part of the cluster')
    .action(cli.action(canStop))
  node
    .command('drain')
    .argument('[id]', 'broker id', id)
    .description('move all partition leadership off a broker and take it out of the ISRs, until it is resumed')
    .option('--host <host>', 'drain all brokers of this host')
    .option('--force', 'drain even if partitions fall below min.insync.replicas or have no other replica')
    .action(cli.action(drain))
  node
    .command('resume')
    .argument('[id]', 'broker id', id)
    .description('allow a drained broker to lead partitions again')
    .option('--host <host>', 'resume all brokers of this host')
    .action(cli.action(resume))
  node
    .command('decommission')
    .argument('[ids]', 'broker ids, such as 4 or 4,5', option(parseIds))
    .description('move all replicas off brokers, and unregister them once they are stopped')
    .option('--host <host>', 'decommission all brokers of this host')
    .option('-y, --yes', 'skip the confirmation prompt')
    .action(cli.action(decommission))
}

async function list(run: CommandRun): Promise<void> {
  const { admin } = await run.connect()
  const cluster = await admin.describeCluster()
  // A node of release 0.2 omits the versions from the description, so they have to be collected from the brokers.
  const probed = cluster.featureLevel === undefined ? (await admin.describeUpgrade()).nodes : []
  const brokers = cluster.brokers.map((broker) => {
    const { version, maxFeatureLevel } = probed.find(({ kind, id }) => kind === 'broker' && id === broker.id) ?? broker
    return { ...broker, version, maxFeatureLevel }
  })
  const column = hostColumn(brokers)
  // Scripts wait for the state `active`, so standbys get a column of their own.
  const standby = (cell: string) => (brokers.some((one) => one.standby === true) ? [cell] : [])
  await run.print({ nodes: brokers, controllers: cluster.controllers }, () =>
    table(
      [
        'id',
        'state',
        'address',
        'http',
        'rack',
        'leads',
        'replicas',
        'epoch',
        'metadata offset',
        'version',
        ...column('host'),
        ...standby('standby')
      ],
      brokers.map((broker) => [
        broker.id,
        broker.state,
        broker.address,
        broker.httpAddress,
        broker.rack,
        broker.leads,
        broker.replicas,
        broker.brokerEpoch,
        broker.metadataOffset,
        nodeVersionText(broker),
        ...column(broker.host),
        ...standby(broker.standby === true ? 'yes' : 'no')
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
      keyValueTable([
        ['broker', id],
        ['state', broker?.state],
        ...(broker?.standby === true ? [['standby', 'yes'] as const] : []),
        ['version', nodeVersionText(broker ?? {})],
        ['address', broker?.address],
        ['http', broker?.httpAddress],
        ['rack', broker?.rack],
        ['host', broker?.host],
        ['leads', broker?.leads],
        ['directory', logDir.path],
        ['free', `${formatSpace(logDir.usableBytes)} of ${formatSpace(logDir.totalBytes)}`]
      ]) +
      table(
        ['topic', 'partition', 'size', 'lag'],
        replicas.map((replica) => [replica.topic, replica.partition, bytesText(replica.sizeBytes), replica.offsetLag])
      )
  )
}

function formatSpace(bytes: number): string {
  return bytes < 0 ? 'unknown' : bytesText(bytes)
}

async function canStop(
  run: CommandRun,
  id: number | undefined,
  { host, wait, ...options }: CanStopOptions & HostOption & { readonly wait?: number }
): Promise<ExitCode> {
  const target = brokerTarget(id, host)
  if (host !== undefined && (options.controller ?? options.allowUnknown) === true) {
    throw new UsageError('--host cannot be combined with --controller or --allow-unknown')
  }
  const { admin } = await run.connect({ lazy: true, mayBeStarting: wait !== undefined })
  const check = await pollCheck(
    run,
    wait ?? 0,
    () => checkStop(admin, target, options),
    ({ reasons }) => reasons
  )
  const kind = options.controller === true ? 'controller' : host === undefined ? 'broker' : 'host'
  const lines = [
    `${kind} ${id ?? host} is ${check.safe ? '' : 'not '}safe to stop`,
    ...check.reasons.map(reasonText),
    ...check.warnings.map((warning) => `warning: ${reasonText(warning)}`)
  ]
  if (check.reasons.some(({ permanent }) => permanent)) {
    const lacksVoters = check.reasons.some(({ code, permanent }) => permanent && code === 'no-majority')
    lines.push(`add ${lacksVoters ? 'voters' : 'replicas'}, or accept the outage with --allow-downtime`)
  }
  await run.print({ kind, ...target, ...check }, () => `${lines.join('\n  ')}\n`)
  return check.safe ? EXIT.success : EXIT.checkFailed
}

function checkStop(admin: Admin, target: BrokerTarget<number>, options: CanStopOptions = {}): Promise<StopCheck> {
  return 'host' in target ? admin.canStopHost(target.host, options) : admin.canStop(target.id, options)
}

function reasonText({ message, partitions }: StopReason): string {
  return partitions.length === 0 ? message : `${message} (${formatPartitionNames(partitions, 0)})`
}

/**
 * Repeats the drain request until the broker leads no partitions or the timeout expires. The leadership of a partition
 * with a single replica cannot move.
 */
async function drain(
  run: CommandRun,
  id: number | undefined,
  { force = false, host }: HostOption & { readonly force?: boolean }
): Promise<void> {
  const target = brokerTarget(id, host)
  const name = targetName(target)
  const { admin } = await run.connect()
  const ids = await targetIds(admin, target)
  const options = { onlyIfSafe: !force, persistent: true }
  // The controller makes the decision. This check names the partitions, and also works with earlier releases.
  const { reasons } = await checkStop(admin, target)
  for (const reason of reasons.filter(({ partitions }) => partitions.length > 0))
    run.note(`warning: without ${name}, ${reasonText(reason)}`)
  const deadlineMs = run.io.nowMs() + run.timeoutMs
  let moved = 0
  for (let isFirst = true; ; isFirst = false) {
    const step = await ('host' in target
      ? admin.drainHost(target.host, options)
      : admin.drainBroker(target.id, options))
    moved += step.moved
    if (step.remaining === 0) break
    const isTimedOut = run.io.nowMs() > deadlineMs
    if (isFirst || isTimedOut) {
      const led = (await admin.listPartitions()).filter(({ leader }) => ids.includes(leader))
      if (led.length > 0 && led.every(({ replicas }) => replicas.every((one) => ids.includes(one)))) {
        throw weirError(
          'ELIGIBLE_LEADERS_NOT_AVAILABLE',
          `cannot finish draining ${name}: it has the only replica of ${formatPartitionNames(led, led.length)}; ` +
            leadershipMovedText(moved),
          'reassign these partitions with `weir partition move`, or they will be offline while the broker is stopped'
        )
      }
      if (isTimedOut) {
        throw weirError(
          'REQUEST_TIMED_OUT',
          `${name} still leads ${formatPartitionNames(led, step.remaining)} after ${run.timeoutMs} ms; ` +
            leadershipMovedText(moved),
          'these partitions have no other in-sync replica; check `weir partition list --unhealthy`, or increase --timeout'
        )
      }
    }
    await run.io.sleep(POLL_MS)
  }
  await run.print(
    { ...target, moved, remaining: 0 },
    () => `drained ${name}: ${leadershipMovedText(moved)}; undo with \`weir node resume ${id ?? `--host ${host}`}\`\n`
  )
}

function leadershipMovedText(partitions: number): string {
  return `the leadership of ${countText(partitions, 'partition')} was moved to other brokers`
}

async function resume(run: CommandRun, id: number | undefined, { host }: HostOption): Promise<void> {
  const target = brokerTarget(id, host)
  const { admin } = await run.connect()
  await ('host' in target ? admin.resumeHost(target.host) : admin.resumeBroker(target.id))
  await run.print(target, () => `resumed ${targetName(target)}; it can lead partitions again\n`)
  const ids = await orNone(targetIds(admin, target))
  const leaving = (await orNone(admin.listMoves())).filter(({ removing }) => removing.some((one) => ids.includes(one)))
  if (leaving.length === 0) return
  run.note(
    `warning: replicas are still moving off ${targetName(target)}: ${formatPartitionNames(leaving, leaving.length)}; ` +
      `to keep them there, run \`weir partition moves --cancel${host === undefined ? '' : ` --host ${host}`}\``
  )
}

/**
 * Repeats the decommission request for each broker until it has no replicas or the timeout expires. The first request
 * plans for all of the brokers, so it starts either all or none. The moves continue after a timeout.
 */
async function decommission(
  run: CommandRun,
  listed: readonly number[] | undefined,
  { host, yes }: HostOption & { readonly yes?: boolean }
): Promise<void> {
  const target = brokerTarget(listed, host)
  const { admin } = await run.connect()
  const ids = await targetIds(admin, target)
  const { nowMs, sleep, isErrTerminal, note } = run.io
  const { brokers } = await admin.describeCluster()
  const total = brokers.reduce((sum, { id, replicas }) => sum + (ids.includes(id) ? replicas : 0), 0)
  const what = `${plural(ids.length, 'broker')} ${ids.join(', ')}`
  if (host !== undefined) await warnIfFewHosts(run, admin, ids, new Set(brokers.map((one) => one.host)).size - 1)
  if (!(await run.confirm(`this permanently moves ${total} replicas off ${what}`, yes))) return
  const deadlineMs = nowMs() + run.timeoutMs
  const show = (done: number) => `${done} replicas`
  const progress = await startProgress({ total, what, show, terminal: isErrTerminal, nowMs, write: note })
  const noteStalls = stallNotes(run)
  const steps = new Map<number, Decommission>()
  let warned = false
  try {
    for (let listedMs = nowMs(), detail = ''; ; await sleep(POLL_MS)) {
      for (const id of ids) {
        const options = steps.size === 0 ? { togetherWith: ids.slice(1) } : { onlyIfStarted: true }
        if (steps.get(id)?.remaining !== 0) steps.set(id, await admin.decommissionBroker(id, options))
      }
      const unfinished = [...steps].filter(([, { remaining }]) => remaining > 0)
      if (unfinished.length === 0) break
      const left = unfinished.reduce((sum, [, { remaining }]) => sum + remaining, 0)
      const [stuck] = unfinished
        .filter(([, { leaderless }]) => leaderless > 0)
        .map((entry) => leaderlessError(...entry))
      if (stuck !== undefined && unfinished.every(([, step]) => step.remaining === step.leaderless)) throw stuck
      if (stuck !== undefined && !warned) run.note(`${stuck.message}; continuing with the other partitions`)
      warned = stuck !== undefined
      if (nowMs() - listedMs >= LIST_MOVES_MS) {
        const moves = (await admin.listMoves()).filter(({ removing }) => removing.some((id) => ids.includes(id)))
        noteStalls(moves.filter(({ stall }) => stall?.reason !== 'no-leader'))
        detail = `(${movesSummaryText(summarizeMoves(moves))})`
        listedMs = nowMs()
      }
      progress.update(Math.max(total - left, 0), detail)
      if (nowMs() > deadlineMs) {
        throw weirError(
          'REQUEST_TIMED_OUT',
          `${what} still ${plural(ids.length, 'has', 'have')} ${left} replicas after ${run.timeoutMs} ms`,
          'the moves continue (see `weir partition moves`); run this command again with a longer --timeout to finish'
        )
      }
    }
  } finally {
    progress.stop()
  }
  const results = [...steps].map(([id, { remaining, forgotten }]) => ({ id, remaining, forgotten }))
  const lines = results.map(({ id, forgotten }) =>
    forgotten
      ? `unregistered broker ${id}\n`
      : `broker ${id} has no replicas left; stop it and run this command again to unregister it\n`
  )
  await run.print(host === undefined && results.length === 1 ? results[0] : { brokers: results }, () => lines.join(''))
}

async function warnIfFewHosts(
  run: CommandRun,
  admin: Admin,
  leaving: readonly number[],
  hostsLeft: number
): Promise<void> {
  const moving = new Set((await orNone(admin.listMoves())).map(partitionName))
  const crowded = (await orNone(admin.listPartitions())).filter(
    (one) =>
      one.replicas.length > hostsLeft &&
      one.replicas.some((id) => leaving.includes(id)) &&
      !moving.has(partitionName(one))
  )
  if (crowded.length === 0) return
  run.note(
    `warning: too few hosts remain to keep the replicas of ${formatPartitionNames(crowded, crowded.length)} apart`
  )
}

function leaderlessError(id: number, { leaderless, firstLeaderless }: Decommission): WeirError {
  const holders = [...new Set(firstLeaderless.flatMap(({ isr }) => isr))].sort((a, b) => a - b)
  const start =
    holders.length === 0
      ? ''
      : `start the brokers that have the in-sync replicas (ids: ${holders.join(', ')}) and retry, or `
  return weirError(
    'ELIGIBLE_LEADERS_NOT_AVAILABLE',
    `cannot move ${formatPartitionNames(firstLeaderless, leaderless)} off broker ${id}: all in-sync replicas are offline`,
    `${start}accept data loss by running \`weir partition elect --unclean TOPIC:PARTITION\` or \`weir topic delete TOPIC\``
  )
}

/** Formats up to NAMES_MAX partition names, followed by "and N more" if `total` is larger. */
function formatPartitionNames(partitions: readonly TopicPartition[], total: number): string {
  const names = partitions.slice(0, NAMES_MAX).map(({ topic, partition }) => `${topic}:${partition}`)
  return `${names.join(', ')}${total > names.length ? ` and ${total - names.length} more` : ''}`
}
