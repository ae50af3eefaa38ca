// `weir loss`: lists, accepts and acknowledges losses of committed records and of jobs.

import type { Command } from 'commander'

import { ErrorCode, WeirError } from '../../lib/base/error-code.ts'
import { offsetsText, STATE_LOSS_WARNING } from '../../lib/base/loss-text.ts'
import { countText } from '../../lib/base/quantities.ts'
import type { TopicPartition } from '../../lib/base/topic-partition.ts'
import type { AcceptedLoss, DataLoss, JobLoss } from '../../client/types.ts'
import { OFFSETS_TOPIC } from '../../lib/metadata/topic-name.ts'
import { option, type CommandLine, type CommandRun } from '../command-run.ts'
import { table } from '../output/table.ts'
import { integer, parseTopicOrPartition, parseTopicPartition, UsageError, type TopicOrPartition } from '../parse.ts'

/** The leader reads and rewrites whole segments. */
const ACCEPT_TIMEOUT_MS = 120_000
const BEFORE_ACKNOWLEDGING = `${STATE_LOSS_WARNING} Start the workers of every queue first.`

interface ListOptions {
  readonly topic?: TopicOrPartition
  readonly all?: boolean
}
interface AcceptOptions {
  readonly offset: number
  readonly dryRun?: boolean
  readonly yes?: boolean
}
interface AcknowledgeOptions {
  readonly epoch?: number
  readonly queue?: string
  readonly all?: boolean
}

export function addLoss(program: Command, cli: CommandLine): void {
  const loss = program
    .command('loss')
    .description('list, accept and acknowledge losses of committed records and of jobs')
  loss
    .command('list')
    .description('list the unacknowledged losses with their offsets')
    .option('--topic <topic[:p]>', 'only losses of this topic or partition', option(parseTopicOrPartition))
    .option('--all', 'include acknowledged losses')
    .action(cli.action(list))
  loss
    .command('accept')
    .argument('<partition>', 'partition, such as orders:0', option(parseTopicPartition))
    .description("give up a partition's corrupt records that no replica can repair, and record the loss")
    .requiredOption(
      '--offset <n>',
      'a corrupt offset, as shown by `weir cluster health`',
      option(integer(0, Number.MAX_SAFE_INTEGER))
    )
    .option('--dry-run', 'only show what would be lost')
    .option('-y, --yes', 'skip the confirmation prompt')
    .action(cli.action(accept))
  loss
    .command('acknowledge')
    .argument('[topic]', 'topic or partition, such as orders or orders:0', option(parseTopicOrPartition))
    .description('acknowledge losses, so that they no longer make the cluster unhealthy')
    .option('--epoch <n>', 'only the loss of the partition in this leader epoch', option(integer(0, 2 ** 31 - 1)))
    .option('--queue <name>', 'only the lost jobs of this queue')
    .option('--all', 'acknowledge the losses of all topics')
    .action(cli.action(acknowledge))
}

async function list(run: CommandRun, { topic, all }: ListOptions): Promise<void> {
  const { admin } = await run.connect()
  const { losses, total } = await admin.listDataLosses({ ...topic, includeAcknowledged: all })
  const jobLosses =
    (await admin.listJobLosses({ ...topic, includeAcknowledged: all }).catch(noteOlderNode(run)))?.losses ?? []
  await run.print({ losses, total, ...(jobLosses.length > 0 && { jobLosses }) }, () => {
    const tables = [
      ...(total > 0 ? [lossTable(losses)] : []),
      ...(jobLosses.length > 0 ? [jobLossTable(jobLosses)] : [])
    ]
    return tables.length === 0 ? `no ${all === true ? '' : 'unacknowledged '}losses\n` : tables.join('\n')
  })
  if (jobLosses.some(({ acknowledged }) => !acknowledged)) {
    run.note('send lost jobs again if they are needed, then run `weir loss acknowledge TOPIC`')
  }
  if (total > losses.length) run.note(`${total - losses.length} more losses are not listed; select them with --topic`)
  if (losses.some(({ acknowledged }) => !acknowledged)) {
    run.note('`weir explain TOPIC:PARTITION` says how to recover the records and acknowledge the loss')
  }
  if (losses.some((loss) => loss.topic === OFFSETS_TOPIC && !loss.acknowledged)) run.note(BEFORE_ACKNOWLEDGING)
}

/** Losses of records must remain manageable through a node of release 0.4. */
function noteOlderNode(run: CommandRun): (error: unknown) => undefined {
  return (error) => {
    if (!(error instanceof WeirError) || error.code !== ErrorCode.UNSUPPORTED_VERSION) throw error
    run.note('lost jobs were not checked, because a node runs release 0.4 or earlier')
  }
}

function jobLossTable(losses: readonly JobLoss[]): string {
  return table(
    ['topic', 'partition', 'queue', 'lost jobs', 'cause', 'acknowledged'],
    losses.map((loss) => [
      loss.topic,
      loss.partition,
      loss.group,
      offsetsText(loss),
      loss.cause,
      loss.acknowledged ? 'yes' : 'no'
    ])
  )
}

function lossTable(losses: readonly DataLoss[]): string {
  return table(
    ['topic', 'partition', 'epoch', 'lost', 'cause', 'broker', 'acknowledged'],
    losses.map((loss) => [
      loss.topic,
      loss.partition,
      loss.leaderEpoch,
      offsetsText(loss),
      loss.detail ?? loss.cause,
      loss.brokerId,
      loss.acknowledged ? 'yes' : 'no'
    ])
  )
}

async function accept(
  run: CommandRun,
  target: TopicPartition,
  { offset, dryRun = false, yes }: AcceptOptions
): Promise<void> {
  const { admin } = await run.connect({ timeoutMs: run.timeoutOr(ACCEPT_TIMEOUT_MS) })
  const name = `${target.topic}:${target.partition}`
  if (!dryRun && yes !== true) {
    const preview = await admin.acceptLoss(target, offset, { validateOnly: true })
    if (
      preview.ranges.length > 0 &&
      !(await run.confirm(acceptedText('this permanently gives up', name, preview), yes))
    )
      return
  }
  const loss = await admin.acceptLoss(target, offset, { validateOnly: dryRun })
  const accepted = !dryRun && loss.ranges.length > 0
  await run.print({ ...target, accepted, ...loss }, () =>
    loss.ranges.length === 0
      ? `nothing to give up at offset ${offset} of ${name}\n`
      : `${acceptedText(dryRun ? 'would give up' : 'gave up', name, loss)}\n`
  )
  if (accepted) run.note(`the cluster is unhealthy until you run \`weir loss acknowledge ${name}\``)
  if (accepted && target.topic === OFFSETS_TOPIC) run.note(BEFORE_ACKNOWLEDGING)
}

function acceptedText(verb: string, name: string, loss: AcceptedLoss): string {
  return [
    `${verb} ${loss.ranges.map(offsetsText).join(', ')} of ${name}`,
    ...loss.abortedTransactions.map(
      ({ firstOffset, producerId }) =>
        `the transaction of producer ${producerId} from offset ${firstOffset} has an unknown outcome, and counts as aborted`
    ),
    ...loss.unusableCopies.map((id) => `broker ${id} has a copy that was compacted differently and cannot be used`),
    ...(loss.compacted ? ['earlier values of the lost keys can return, also of deleted keys'] : [])
  ].join('\n')
}

async function acknowledge(
  run: CommandRun,
  target: TopicOrPartition | undefined,
  { all = false, epoch, queue }: AcknowledgeOptions
): Promise<void> {
  if (queue !== undefined && (all || epoch !== undefined))
    throw new UsageError('--queue cannot be combined with --all or --epoch')
  if (queue === undefined && all === (target !== undefined))
    throw new UsageError('expected either TOPIC[:PARTITION] or --all')
  if (epoch !== undefined && target?.partition === undefined) throw new UsageError('--epoch needs TOPIC:PARTITION')
  const { admin } = await run.connect()
  const selection = target ?? ({ all: true } as const)
  const mayEndHolds = queue === undefined && (all || target?.topic === OFFSETS_TOPIC)
  // The warning must not make an acknowledgment fail.
  const open = mayEndHolds
    ? await admin.listDataLosses({ ...target, topic: OFFSETS_TOPIC }).catch(() => undefined)
    : undefined
  const results = [
    await (queue === undefined
      ? admin.acknowledgeDataLosses({ ...selection, leaderEpoch: epoch })
      : admin.acknowledgeJobLosses({ ...target, group: queue })),
    queue === undefined && epoch === undefined
      ? await admin.acknowledgeJobLosses(selection).catch(noteOlderNode(run))
      : undefined
  ]
  const acknowledged = results.reduce((sum, result) => sum + (result?.acknowledged ?? 0), 0)
  await run.print({ acknowledged }, () =>
    acknowledged === 0
      ? 'no unacknowledged loss matches\n'
      : `acknowledged ${countText(acknowledged, 'loss', 'losses')}\n`
  )
  if (mayEndHolds && acknowledged > 0 && open?.total !== 0)
    run.note(`${STATE_LOSS_WARNING} Start the workers of every queue now, and check its position.`)
}
