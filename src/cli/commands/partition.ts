// `weir partition`: leaders and replicas, elections, reassignments.

import type { Command } from 'commander'

import { weirError, WeirError } from '../../base/error-code.ts'
import type { TopicPartition } from '../../base/topic-partition.ts'
import type { Admin, CompactionProgress, PartitionListing } from '../../client/types.ts'
import { collectText, parseIds, parseTopicPartition, UsageError } from '../parse.ts'
import { option, type CommandRun, type CommandLine } from '../command-run.ts'
import { bytesText } from '../output/progress-bar.ts'
import { table } from '../output/table.ts'

const POLL_MS = 100

interface ListOptions {
  readonly topic?: readonly string[]
  readonly unhealthy?: boolean
  readonly compaction?: boolean
}
interface MoveOptions {
  readonly to?: readonly number[]
  readonly cancel?: boolean
}
interface ElectOptions {
  readonly unclean?: boolean
  readonly yes?: boolean
}

export function addPartition(program: Command, cli: CommandLine): void {
  const partition = program.command('partition').description('leaders and replicas')
  partition
    .command('list')
    .description('every partition with its leader and replicas')
    .option('--topic <name>', 'of this topic only, may be repeated', option(collectText))
    .option('--unhealthy', 'only those without a leader, or with replicas out of sync')
    .option('--compaction', 'only those of compacted topics, with how far their leaders have compacted them')
    .action(cli.action(list))
  partition
    .command('move')
    .argument('<topic:p>', 'which partition', option(parseTopicPartition))
    .description('move a partition to other brokers, and wait until it is there')
    .option('--to <ids>', 'brokers that shall hold it, preferred leader first: 1,2,3', option(parseIds))
    .option('--cancel', 'bring it back to where it was before the move under way')
    .action(cli.action(move))
  partition.command('moves').description('partitions on their way to other brokers').action(cli.action(moves))
  partition
    .command('producers')
    .argument('<topic:p>', 'which partition', option(parseTopicPartition))
    .description('idempotent producers that may go on writing to a partition')
    .action(cli.action(producers))
  partition
    .command('elect')
    .argument('<topic:p>', 'which partition', option(parseTopicPartition))
    .description('give leadership to the preferred replica')
    .option('--unclean', 'to one that is not in sync, when no other is left: may lose acknowledged records')
    .option('-y, --yes', 'do not ask')
    .action(cli.action(elect))
}

async function list(run: CommandRun, options: ListOptions): Promise<void> {
  const { admin } = await run.connect()
  const partitions = await admin.listPartitions(options.topic, options.unhealthy === true)
  if (options.compaction === true) return listCompaction(run, admin, partitions)
  await run.print({ partitions }, () =>
    table(
      ['topic', 'partition', 'leader', 'epoch', 'replicas', 'in sync'],
      partitions.map((one) => [
        one.topic,
        one.partition,
        one.leader === -1 ? 'none' : one.leader,
        one.leaderEpoch,
        one.replicas.join(','),
        one.isr.join(',')
      ])
    )
  )
}

/** Asks every leader. One that does not answer leaves out its partitions, with a note. */
async function listCompaction(run: CommandRun, admin: Admin, listed: readonly PartitionListing[]): Promise<void> {
  const leaders = [...new Set(listed.map(({ leader }) => leader))].filter((id) => id !== -1)
  const found = new Map<string, CompactionProgress>()
  await Promise.all(
    leaders.map(async (id) => {
      try {
        for (const { compaction, partition, topic } of (await admin.describeLogDir(id)).replicas) {
          if (compaction !== undefined && compaction !== null) found.set(`${id} ${topic}:${partition}`, compaction)
        }
      } catch (error) {
        if (!(error instanceof WeirError)) throw error
        run.note(`broker ${id} does not say how far it is: ${error.message}`)
      }
    })
  )
  const partitions = listed.flatMap(({ leader, partition, topic }) => {
    const compaction = found.get(`${leader} ${topic}:${partition}`)
    return compaction === undefined ? [] : [{ topic, partition, leader, ...compaction }]
  })
  await run.print({ partitions }, () =>
    partitions.length === 0
      ? 'no partition is compacted\n'
      : table(
          ['topic', 'partition', 'leader', 'compacted to', 'to compact', 'state'],
          partitions.map((one) => [
            one.topic,
            one.partition,
            one.leader,
            one.compactedOffset,
            bytesText(one.dirtyBytes),
            one.running ? 'compacting' : one.failure === '' ? 'waiting' : `failed: ${one.failure}`
          ])
        )
  )
}

/** Waits for the move, which continues after the deadline. */
async function move(run: CommandRun, place: TopicPartition, { to, cancel }: MoveOptions): Promise<void> {
  if ((to === undefined) === (cancel !== true)) throw new UsageError('give either --to or --cancel')
  const { admin } = await run.connect()
  const name = `${place.topic}:${place.partition}`
  const deadlineMs = run.io.nowMs() + run.timeoutMs
  const [outcome] = await admin.movePartitions([{ ...place, replicas: to ?? [] }])
  if (outcome?.error !== undefined) throw outcome.error
  for (let told = ''; ; ) {
    const left = (await admin.listMoves([place.topic])).find(({ partition }) => partition === place.partition)
    if (left === undefined) break
    const news = `${name}: ${left.isr.join(',')} in sync of ${left.replicas.join(',')}`
    if (news !== told) run.note(news)
    told = news
    if (run.io.nowMs() > deadlineMs) {
      throw weirError(
        'REQUEST_TIMED_OUT',
        `${name} has not arrived after ${run.timeoutMs} ms; the move goes on`,
        '`weir partition moves` shows it; allow more --timeout to wait for it'
      )
    }
    await run.io.sleep(POLL_MS)
  }
  const now = (await admin.listPartitions([place.topic])).find(({ partition }) => partition === place.partition)
  const { leader = -1, replicas = [] } = now ?? {}
  await run.print({ ...place, leader, replicas }, () => `${name} is on ${replicas.join(',')}, led by ${leader}\n`)
}

async function moves(run: CommandRun): Promise<void> {
  const { admin } = await run.connect()
  const under = await admin.listMoves()
  await run.print({ moves: under }, () =>
    under.length === 0
      ? 'nothing moves\n'
      : table(
          ['topic', 'partition', 'replicas', 'adding', 'removing', 'in sync'],
          under.map((one) => [
            one.topic,
            one.partition,
            one.replicas.join(','),
            one.adding.join(','),
            one.removing.join(','),
            one.isr.join(',')
          ])
        )
  )
}

async function producers(run: CommandRun, place: TopicPartition): Promise<void> {
  const { admin } = await run.connect()
  const active = await admin.describeProducers(place)
  await run.print({ ...place, producers: active }, () =>
    table(
      ['producer', 'epoch', 'last sequence', 'last timestamp', 'transaction since'],
      active.map((one) => [
        one.producerId,
        one.producerEpoch,
        one.lastSequence,
        one.lastTimestamp < 0 ? '' : new Date(one.lastTimestamp).toISOString(),
        one.transactionOffset === undefined ? '' : `offset ${one.transactionOffset}`
      ])
    )
  )
}

async function elect(run: CommandRun, place: TopicPartition, options: ElectOptions): Promise<void> {
  const unclean = options.unclean === true
  const name = `${place.topic}:${place.partition}`
  if (
    unclean &&
    !(await run.confirm(
      `this may elect a leader of ${name} that lacks acknowledged records: they would be lost`,
      options.yes
    ))
  )
    return
  const { admin } = await run.connect()
  const [outcome] = await admin.electLeaders([place], { unclean })
  // ELECTION_NOT_NEEDED: the preferred replica leads already.
  const { error } = outcome ?? {}
  if (error !== undefined && error.name !== 'ELECTION_NOT_NEEDED') throw error
  const now = (await admin.listPartitions([place.topic])).find(({ partition }) => partition === place.partition)
  await run.print({ ...place, leader: now?.leader ?? -1 }, () => `broker ${now?.leader ?? -1} leads ${name}\n`)
}
