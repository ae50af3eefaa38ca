// `weir partition elect`: elects a partition's preferred leader, or forces an unclean election.

import type { Command } from 'commander'

import { WeirError } from '../../lib/base/error-code.ts'
import { partitionName, type TopicPartition } from '../../lib/base/topic-partition.ts'
import type { UncleanElection } from '../../client/admin/election-types.ts'
import type { Admin } from '../../client/types.ts'
import { option, type CommandLine, type CommandRun } from '../command-run.ts'
import { table } from '../output/table.ts'
import { integer, parseTopicPartition, UsageError } from '../parse.ts'

interface ElectOptions {
  readonly unclean?: boolean
  readonly broker?: number
  readonly restored?: number
  readonly dryRun?: boolean
  readonly yes?: boolean
}

export function addElect(partition: Command, cli: CommandLine): void {
  partition
    .command('elect')
    .argument('[topic:p]', 'topic and partition, such as orders:0', option(parseTopicPartition))
    .description('elect the preferred replica as the partition leader')
    .option('--unclean', 'elect the most recent log without waiting for absent replicas; may lose acknowledged records')
    .option(
      '--broker <id>',
      'with --unclean, elect this broker; required to settle a log conflict',
      option(integer(0, 2 ** 31 - 1))
    )
    .option(
      '--restored <id>',
      "with --unclean, select all partitions that wait for this broker's previous data directory",
      option(integer(0, 2 ** 31 - 1))
    )
    .option('--dry-run', 'with --unclean, only show the logs and what would be lost')
    .option('-y, --yes', 'skip the confirmation prompt')
    .action(cli.action(elect))
}

async function elect(run: CommandRun, target: TopicPartition | undefined, options: ElectOptions): Promise<void> {
  const { broker, dryRun = false, restored, unclean = false, yes } = options
  if (restored !== undefined) {
    if (unclean && target === undefined && broker === undefined) return electRestored(run, restored, options)
    throw new UsageError('--restored needs --unclean, and cannot be combined with a partition or --broker')
  }
  if (target === undefined) throw new UsageError("missing required argument 'topic:p'")
  const isPlain = broker === undefined && !dryRun
  if (!unclean && !isPlain) throw new UsageError('--broker and --dry-run need --unclean')
  const { admin } = await run.connect()
  if (!unclean) return electWithoutPlan(run, admin, target, false)
  const name = partitionName(target)
  try {
    const plan = await admin.electUncleanLeader(target, { broker, validateOnly: true })
    const preview = `broker ${plan.leader} would lead ${name}: ${lossText(plan)}`
    if (dryRun) return await run.print({ ...target, ...plan, dryRun }, () => `${logTable(plan)}${preview}\n`)
    if (!run.json) run.io.note(logTable(plan))
    if (!(await run.confirm(preview, yes))) return
    const elected = await admin.electUncleanLeader(target, { broker: plan.leader })
    if (!run.json) {
      const nextStep = elected.loss === null ? '' : '; see `weir loss list`'
      run.note(`elected broker ${elected.leader}: ${lossText(elected)}${nextStep}`)
    }
    await run.print({ ...target, ...elected }, () => `broker ${elected.leader} leads ${name}\n`)
  } catch (error) {
    // There is no plan if the partition has a leader, or if the cluster runs release 0.3 or earlier.
    const hasNoPlan = error instanceof WeirError && ['ELECTION_NOT_NEEDED', 'UNSUPPORTED_VERSION'].includes(error.name)
    if (!hasNoPlan || !isPlain) throw error
    const warning = `an unclean election for ${name} may permanently lose acknowledged records`
    if (await run.confirm(warning, yes)) await electWithoutPlan(run, admin, target, true)
  }
}

/** Leaves out partitions that still have an eligible replica, because starting that one loses nothing. */
async function electRestored(run: CommandRun, id: number, { dryRun = false, yes }: ElectOptions): Promise<void> {
  const { admin } = await run.connect()
  const targets = (await admin.listPartitions())
    .filter(({ displaced = [], eligible = [] }) => displaced.includes(id) && eligible.length === 0)
    .map(({ partition, topic }) => ({ topic, partition }))
  const electAll = async (validateOnly: boolean) => {
    const elections: (TopicPartition & UncleanElection)[] = []
    for (const target of targets) {
      elections.push({ ...target, ...(await admin.electUncleanLeader(target, { validateOnly })) })
    }
    return elections
  }
  const plans = await electAll(true)
  const describe = (elections: typeof plans, verb: string) =>
    elections.map((one) => `broker ${one.leader} ${verb} ${partitionName(one)}: ${lossText(one)}\n`).join('')
  if (dryRun || plans.length === 0) {
    const none = `no partition waits only for the previous data directory of broker ${id}\n`
    return run.print({ elections: plans, dryRun }, () => describe(plans, 'would lead') || none)
  }
  if (!run.json && !yes) run.io.note(describe(plans, 'would lead'))
  if (!(await run.confirm(`this gives up the records in the previous data directory of broker ${id}`, yes))) return
  const elections = await electAll(false)
  await run.print({ elections, dryRun }, () => describe(elections, 'leads'))
}

async function electWithoutPlan(
  run: CommandRun,
  admin: Admin,
  target: TopicPartition,
  unclean: boolean
): Promise<void> {
  const [outcome] = await admin.electLeaders([target], { unclean })
  const { error } = outcome ?? {}
  if (error !== undefined && error.name !== 'ELECTION_NOT_NEEDED') throw error
  const now = (await admin.listPartitions([target.topic])).find(({ partition }) => partition === target.partition)
  const leader = now?.leader ?? -1
  await run.print({ ...target, leader }, () => `broker ${leader} leads ${partitionName(target)}\n`)
}

function logTable({ replicas }: UncleanElection): string {
  if (replicas.length === 0) return ''
  const known = (value: number) => (value < 0 ? '-' : value)
  return table(
    ['broker', 'eligible', 'log', 'last epoch', 'end offset'],
    replicas.map((one) => [
      one.broker,
      one.eligible ? 'yes' : 'no',
      one.condition,
      known(one.lastEpoch),
      known(one.endOffset)
    ])
  )
}

function lossText({ leader, loss, replicas }: UncleanElection): string {
  if (loss === null) {
    const text = 'no acknowledged record is known to be missing from its log'
    const isUnverified = replicas.some(({ condition, eligible }) => eligible && condition === 'absent')
    return isUnverified ? `${text}, but if its disk is faulty or was restored, an absent replica may have more` : text
  }
  if (loss.fromOffset < 0) return 'it has not reported its log, so the election may lose any acknowledged record'
  return loss.toOffset < 0
    ? `the election loses any acknowledged records from offset ${loss.fromOffset} on`
    : `the election loses the records at offsets ${loss.fromOffset} to ${loss.toOffset - 1} that broker ${leader} does not have`
}
