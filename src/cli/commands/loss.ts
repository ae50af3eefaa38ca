// `weir loss`: lists and acknowledges losses of committed records.

import type { Command } from 'commander'

import { offsetsText } from '../../base/loss-text.ts'
import type { DataLoss } from '../../client/types.ts'
import { option, type CommandLine, type CommandRun } from '../command-run.ts'
import { table } from '../output/table.ts'
import { integer, parseTopicOrPartition, UsageError, type TopicOrPartition } from '../parse.ts'

interface ListOptions {
  readonly topic?: TopicOrPartition
  readonly all?: boolean
}
interface AcknowledgeOptions {
  readonly epoch?: number
  readonly all?: boolean
}

export function addLoss(program: Command, cli: CommandLine): void {
  const loss = program.command('loss').description('list and acknowledge losses of committed records')
  loss
    .command('list')
    .description('list the unacknowledged losses with their offsets')
    .option('--topic <topic[:p]>', 'only losses of this topic or partition', option(parseTopicOrPartition))
    .option('--all', 'include acknowledged losses')
    .action(cli.action(list))
  loss
    .command('acknowledge')
    .argument('[topic]', 'topic or partition, such as orders or orders:0', option(parseTopicOrPartition))
    .description('acknowledge losses, so that they no longer make the cluster unhealthy')
    .option('--epoch <n>', 'only the loss of the partition in this leader epoch', option(integer(0, 2 ** 31 - 1)))
    .option('--all', 'acknowledge the losses of all topics')
    .action(cli.action(acknowledge))
}

async function list(run: CommandRun, { topic, all }: ListOptions): Promise<void> {
  const { admin } = await run.connect()
  const { losses, total } = await admin.listDataLosses({ ...topic, includeAcknowledged: all })
  await run.print({ losses, total }, () =>
    total === 0 ? `no ${all === true ? '' : 'unacknowledged '}losses\n` : lossTable(losses)
  )
  if (total > losses.length) run.note(`${total - losses.length} more losses are not listed; select them with --topic`)
  if (losses.some(({ acknowledged }) => !acknowledged)) {
    run.note('`weir explain TOPIC:PARTITION` says how to export the records and acknowledge the loss')
  }
}

function lossTable(losses: readonly DataLoss[]): string {
  return table(
    ['topic', 'partition', 'epoch', 'lost', 'cause', 'broker', 'acknowledged'],
    losses.map((loss) => [
      loss.topic,
      loss.partition,
      loss.leaderEpoch,
      offsetsText(loss),
      loss.cause,
      loss.brokerId,
      loss.acknowledged ? 'yes' : 'no'
    ])
  )
}

async function acknowledge(
  run: CommandRun,
  target: TopicOrPartition | undefined,
  { all = false, epoch }: AcknowledgeOptions
): Promise<void> {
  if (all === (target !== undefined)) throw new UsageError('expected either TOPIC[:PARTITION] or --all')
  if (epoch !== undefined && target?.partition === undefined) throw new UsageError('--epoch needs TOPIC:PARTITION')
  const { admin } = await run.connect()
  const { acknowledged } = await admin.acknowledgeDataLosses(
    target === undefined ? { all: true } : { ...target, leaderEpoch: epoch }
  )
  await run.print({ acknowledged }, () =>
    acknowledged === 0
      ? 'no unacknowledged loss matches\n'
      : `acknowledged ${acknowledged} ${acknowledged === 1 ? 'loss' : 'losses'}\n`
  )
}
