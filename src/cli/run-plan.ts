// Runs the commands that plan partition moves: `weir cluster balance` and `weir topic alter --replication-factor`.

import { weirError } from '../lib/base/error-code.ts'
import type { Admin, MovePlan } from '../client/types.ts'
import type { CommandRun } from './command-run.ts'
import { waitForMoves } from './commands/partition-moves.ts'
import { partitionsText, plannedMovesText, planText } from './output/plan-text.ts'

const ELECTIONS_PER_REQUEST = 1_000

export interface BalanceOptions {
  readonly execute?: boolean
  readonly moves?: boolean
}

export async function balance(run: CommandRun, { execute = false, moves = false }: BalanceOptions): Promise<void> {
  const { admin } = await run.connect()
  const plan = await (execute ? admin.executeBalance() : admin.planBalance())
  const skipped =
    plan.skippedPartitions === 0
      ? ''
      : `left out for being under-replicated, leaderless or of unknown size: ${partitionsText(plan.skippedPartitions)}\n`
  const text = (moves ? plannedMovesText(plan) : '') + planText(plan) + skipped
  const document = { ...plan, executed: execute }
  const unchanged = skipped === '' ? 'the cluster is balanced\n' : 'nothing else can be improved\n'
  if (!execute) {
    return run.print(document, () => text + (plan.moveCount === 0 ? unchanged : 'to start, run again with --execute\n'))
  }
  if (!run.json) await run.print(undefined, () => text)
  await finish(run, admin, plan, [])
  await run.print(document, () => (plan.moveCount === 0 ? unchanged : `changed ${partitionsText(plan.moveCount)}\n`))
}

export async function alterReplicationFactor(
  run: CommandRun,
  name: string,
  replicationFactor: number,
  dryRun: boolean
): Promise<void> {
  const { admin } = await run.connect()
  const plan = await admin.alterReplicationFactor(name, replicationFactor, { validateOnly: dryRun })
  if (!run.json) await run.print(undefined, () => planText(plan))
  if (!dryRun) await finish(run, admin, plan, [name])
  await run.print(
    { name, replicationFactor, dryRun, plan },
    () => `topic ${name} ${dryRun ? 'would have' : 'has'} replication factor ${replicationFactor}\n`
  )
}

/**
 * Waits for the moves of `topics`, or of all topics if the list is empty. It then elects the preferred leaders, which the
 * controller would otherwise do only after leader.rebalance.delay.ms.
 */
async function finish(run: CommandRun, admin: Admin, plan: MovePlan, topics: readonly string[]): Promise<void> {
  await waitForMoves(run, admin, topics)
  const partitions = await admin.listPartitions(topics)
  const now = new Map(partitions.map(({ topic, partition, replicas }) => [`${topic}:${partition}`, replicas.join()]))
  const missed = plan.moves.filter(
    ({ topic, partition, after }) => (now.get(`${topic}:${partition}`) ?? after.join()) !== after.join()
  )
  if (missed[0] !== undefined) {
    throw weirError(
      'INVALID_REPLICA_ASSIGNMENT',
      `the planned move of ${partitionsText(missed.length)}, including ${missed[0].topic}:${missed[0].partition}, ` +
        'was canceled, replaced by another move, or skipped because a broker stopped',
      'run the command again to make a new plan'
    )
  }
  const { brokers } = await admin.describeCluster()
  const standbys = new Set(brokers.filter(({ standby }) => standby === true).map(({ id }) => id))
  const unelected = partitions
    .filter(({ replicas }) => !standbys.has(replicas[0]!))
    .filter(({ leader, replicas, isr }) => leader !== replicas[0] && isr.includes(replicas[0]!))
    .map(({ topic, partition }) => ({ topic, partition }))
  for (let at = 0; at < unelected.length; at += ELECTIONS_PER_REQUEST) {
    await admin.electLeaders(unelected.slice(at, at + ELECTIONS_PER_REQUEST))
  }
}
