// `weir partition move` and `weir partition moves`: start, monitor and cancel reassignments.

import type { Command } from 'commander'

import { WeirError, weirError } from '../../lib/base/error-code.ts'
import { FEATURE_LEVELS } from '../../lib/base/features.ts'
import { countText } from '../../lib/base/quantities.ts'
import type { TopicPartition } from '../../lib/base/topic-partition.ts'
import { cancelMoves } from '../../client/admin/move-cancellation.ts'
import { summarizeMoves } from '../../client/admin/move-summary.ts'
import type { Admin, PartitionMove } from '../../client/types.ts'
import { checkFeatureLevel, OLDEST_FEATURE_LEVEL } from '../../lib/metadata/feature-level.ts'
import { targetIds, type HostOption } from '../broker-target.ts'
import { option, type CommandLine, type CommandRun } from '../command-run.ts'
import { moveProgressText, movesSummaryText, movesText, stallLines } from '../output/move-text.ts'
import { startProgress } from '../output/progress-bar.ts'
import { collectText, parseIds, parseTopicPartition, UsageError } from '../parse.ts'

const POLL_MS = 100
/** The interval between polls for all moves, whose list can be long. */
const POLL_ALL_MS = 1_000
const PROGRESS_LINE_MS = 2_000
/** The minimum time without progress before a wait fails. It covers the restart of a broker. */
const STALL_TIMEOUT_MS_MIN = 60_000

interface MoveOptions {
  readonly to?: readonly number[]
  readonly queue?: boolean
  readonly cancel?: boolean
  readonly yes?: boolean
}
interface MovesOptions extends HostOption {
  readonly topic?: readonly string[]
  readonly wait?: boolean
  readonly cancel?: boolean
  readonly yes?: boolean
}

export function addMoves(partition: Command, cli: CommandLine): void {
  partition
    .command('move')
    .argument('<topic:p>', 'topic and partition, such as orders:0', option(parseTopicPartition))
    .description('reassign a partition to other brokers and wait for completion')
    .option('--to <ids>', 'target broker ids, preferred leader first, such as 1,2,3', option(parseIds))
    .option('--queue', 'add the move to the queue of moves and return without waiting')
    .option('--cancel', 'cancel the reassignment in progress and restore the original replicas')
    .option('-y, --yes', 'skip the prompt before leaving fewer replicas than min.insync.replicas')
    .action(cli.action(move))
  partition
    .command('moves')
    .description('list running and queued reassignments with their progress')
    .option('--topic <name>', 'include only this topic (repeatable)', option(collectText))
    .option('--host <host>', 'include only the moves that remove a replica from a broker of this host')
    .option('--wait', 'show the progress until no reassignment is left')
    .option('--cancel', 'cancel all of these reassignments')
    .option('-y, --yes', 'skip the confirmation prompt')
    .action(cli.action(moves))
}

async function move(run: CommandRun, target: TopicPartition, { to, queue, cancel, yes }: MoveOptions): Promise<void> {
  if ((to === undefined) === (cancel !== true)) throw new UsageError('specify exactly one of --to and --cancel')
  if (queue === true && to === undefined) throw new UsageError('--queue requires --to')
  const { admin } = await run.connect()
  if (queue === true) {
    const { featureLevel = OLDEST_FEATURE_LEVEL } = await admin.describeCluster()
    const tooLow = checkFeatureLevel({ featureLevel }, FEATURE_LEVELS.moveQueue, 'queuing a move')
    if (tooLow !== undefined)
      throw new WeirError({ ...tooLow, hint: `omit --queue to start it now, or ${tooLow.hint}` })
  }
  const name = `${target.topic}:${target.partition}`
  const isFewer = to !== undefined && (await warnIfFewer(run, admin, target, to.length))
  if (isFewer && !(await confirmBelowMinIsr(run, admin, target.topic, to.length, yes))) return
  const [outcome] = await admin.movePartitions([{ ...target, replicas: to ?? [] }], { queue: queue === true })
  if (outcome?.error !== undefined) throw outcome.error
  if (queue === true) {
    return run.print(
      { ...target, queued: true },
      () => `queued the move of ${name}; follow it with \`weir partition moves --wait\`\n`
    )
  }
  await waitForMove(run, admin, target)
  const now = (await admin.listPartitions([target.topic])).find(({ partition }) => partition === target.partition)
  const { leader = -1, replicas = [] } = now ?? {}
  await run.print(
    { ...target, leader, replicas },
    () => `${name} now has replicas ${replicas.join(',')} and leader ${leader}\n`
  )
}

/** For a lookup that only serves a warning, and so must not fail the command. */
export function orNone<T>(lookup: Promise<readonly T[]>): Promise<readonly T[]> {
  return lookup.catch((error: unknown) => {
    if (!(error instanceof WeirError)) throw error
    return []
  })
}

/** `--to 2` is easily mistaken for a move of one replica, or of the leadership. Resolves with true if it warned. */
async function warnIfFewer(run: CommandRun, admin: Admin, target: TopicPartition, count: number): Promise<boolean> {
  const isTarget = ({ partition }: TopicPartition) => partition === target.partition
  const replicas = (await orNone(admin.listPartitions([target.topic]))).find(isTarget)?.replicas ?? []
  if (count >= replicas.length) return false
  const adding = (await orNone(admin.listMoves([target.topic]))).find(isTarget)?.adding ?? []
  const original = replicas.filter((id) => !adding.includes(id))
  if (count >= original.length) return false
  const name = `${target.topic}:${target.partition}`
  run.note(
    `warning: this reduces ${name} from ${original.length} replicas to ${count}, because --to replaces all of them; ` +
      `undo with \`weir partition move ${name} --to ${original.join(',')}\``
  )
  return true
}

/** Without a terminal it only warns, because scripts for earlier releases do not pass `--yes`. */
async function confirmBelowMinIsr(
  run: CommandRun,
  admin: Admin,
  topic: string,
  count: number,
  yes = false
): Promise<boolean> {
  const settings = await orNone(admin.describeConfigs({ scope: 'topic', name: topic }))
  const minIsr = Number(settings.find(({ key }) => key === 'min.insync.replicas')?.value ?? 1)
  if (count >= minIsr) return true
  const warning = `warning: the partition will have fewer replicas (${count}) than min.insync.replicas=${minIsr}`
  if (run.io.canPrompt && !yes) return run.confirm(warning, yes)
  run.note(warning)
  return true
}

/** Warns about the draining brokers that the canceled moves were leaving. */
async function warnIfDraining(run: CommandRun, admin: Admin, canceled: readonly PartitionMove[]): Promise<void> {
  const sources = new Set(canceled.flatMap(({ removing }) => removing))
  if (sources.size === 0) return
  for (const { id, state } of await orNone(admin.describeCluster().then(({ brokers }) => brokers))) {
    if (state !== 'draining' || !sources.has(id)) continue
    run.note(
      `warning: broker ${id} is still draining, and a waiting \`weir node decommission\` restarts its moves; ` +
        `to keep the broker, run \`weir node resume ${id}\``
    )
  }
}

/** Waits until the partition is no longer being reassigned. After a timeout, the cluster still continues the move. */
async function waitForMove(run: CommandRun, admin: Admin, target: TopicPartition): Promise<void> {
  const name = `${target.topic}:${target.partition}`
  const deadlineMs = run.io.nowMs() + run.timeoutMs
  const noteStalls = stallNotes(run)
  let progressMs = -Infinity
  for (let lastStatus = ''; ; await run.io.sleep(POLL_MS)) {
    const pending = (await admin.listMoves([target.topic])).find(({ partition }) => partition === target.partition)
    if (pending === undefined) return
    const status = `${name}: replicas ${pending.replicas.join(',')}, in sync ${pending.isr.join(',')}`
    if (status !== lastStatus) run.note(status)
    lastStatus = status
    noteStalls([pending])
    if (pending.progress?.etaMs !== undefined && run.io.nowMs() - progressMs >= PROGRESS_LINE_MS) {
      progressMs = run.io.nowMs()
      run.note(`${name}: ${moveProgressText(pending.progress)}`)
    }
    if (run.io.nowMs() > deadlineMs) {
      throw weirError(
        'REQUEST_TIMED_OUT',
        `reassignment of ${name} is still in progress after ${run.timeoutMs} ms`,
        'follow it with `weir partition moves --wait`, or increase --timeout to wait longer'
      )
    }
  }
}

/** Returns a function that prints each reason for a stall when it first appears. */
export function stallNotes(run: CommandRun): (pending: readonly PartitionMove[]) => void {
  let shown: ReadonlyMap<string, string> = new Map()
  return (pending) => {
    const lines = stallLines(pending)
    for (const [reason, line] of lines) if (!shown.has(reason)) run.note(line)
    shown = lines
  }
}

async function moves(run: CommandRun, { host, topic, wait, cancel, yes }: MovesOptions): Promise<void> {
  if (wait === true && cancel === true) throw new UsageError('specify at most one of --wait and --cancel')
  const { admin } = await run.connect()
  const sources = host === undefined ? undefined : await targetIds(admin, { host })
  if (wait === true) await waitForMoves(run, admin, topic ?? [], sources)
  const listed = wait === true ? [] : await listMoves(admin, topic, sources)
  if (cancel === true) return confirmAndCancel(run, admin, listed, yes)
  await run.print({ moves: listed, summary: summarizeMoves(listed) }, () => movesText(listed))
}

/** If `sources` is given, lists only the moves off these brokers. */
async function listMoves(
  admin: Admin,
  topics?: readonly string[],
  sources?: readonly number[]
): Promise<PartitionMove[]> {
  return (await admin.listMoves(topics)).filter(({ removing }) => sources?.some((id) => removing.includes(id)) ?? true)
}

/**
 * Shows progress until `topics` have no moves. An empty list selects all topics. Moves can take hours, so the timeout
 * applies only while they make no progress. Throws REQUEST_TIMED_OUT in that case, and the cluster still continues them.
 */
export async function waitForMoves(
  run: CommandRun,
  admin: Admin,
  topics: readonly string[],
  sources?: readonly number[]
): Promise<void> {
  const list = () => listMoves(admin, topics, sources)
  const { nowMs, sleep, isErrTerminal, note } = run.io
  let pending = await list()
  const total = pending.length
  if (total === 0) return
  const timeoutMs = Math.max(run.timeoutMs, STALL_TIMEOUT_MS_MIN)
  const noteStalls = stallNotes(run)
  const display = await startProgress({
    total,
    what: 'moves',
    show: String,
    terminal: isErrTerminal,
    nowMs,
    write: note
  })
  try {
    for (let progressMs = nowMs(), count = total; pending.length > 0; pending = await list()) {
      const summary = summarizeMoves(pending)
      noteStalls(pending)
      display.update(Math.max(total - pending.length, 0), `(${movesSummaryText(summary)})`)
      // Queued moves make progress as long as the moves ahead of them do.
      const watched =
        (topics.length > 0 || sources !== undefined) && summary.running === 0 ? await admin.listMoves() : pending
      const isCopying = watched.some(({ progress }) => progress?.etaMs !== undefined)
      if (isCopying || watched.length !== count) progressMs = nowMs()
      count = watched.length
      if (nowMs() - progressMs > timeoutMs) {
        const [cause = 'see `weir partition moves`, and check move.max.concurrent'] = stallLines(pending).values()
        throw weirError(
          'REQUEST_TIMED_OUT',
          `no move has made progress for ${timeoutMs} ms (${pending.length} left)`,
          cause
        )
      }
      await sleep(POLL_ALL_MS)
    }
  } finally {
    display.stop()
  }
}

async function confirmAndCancel(
  run: CommandRun,
  admin: Admin,
  listed: readonly PartitionMove[],
  yes: boolean | undefined
): Promise<void> {
  const warning = `this cancels ${movesCountText(listed.length)} and discards the data copied so far`
  if (listed.length > 0 && !(await run.confirm(warning, yes))) return
  const { canceled, failed } = await cancelMoves(admin, listed)
  for (const { topic, partition } of failed) run.note(`failed to cancel the move of ${topic}:${partition}`)
  await run.print({ canceled }, () => `canceled ${movesCountText(canceled.length)}\n`)
  await warnIfDraining(run, admin, listed)
  if (failed[0]?.error !== undefined) throw failed[0].error
}

function movesCountText(count: number): string {
  return countText(count, 'move')
}
