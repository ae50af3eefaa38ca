// `weir partition`: lists partitions and their producers, reassigns replicas and elects leaders.

import type { Command } from 'commander'

import { WeirError } from '../../lib/base/error-code.ts'
import type { TopicPartition } from '../../lib/base/topic-partition.ts'
import type { Admin, CompactionProgress, PartitionListing } from '../../client/types.ts'
import { collectText, parseTopicPartition, utcText } from '../parse.ts'
import { option, type CommandRun, type CommandLine } from '../command-run.ts'
import { bytesText } from '../output/progress-bar.ts'
import { table } from '../output/table.ts'
import { partitionCells, partitionHeaders } from '../output/partition-text.ts'
import { addElect } from './partition-elect.ts'
import { addMoves } from './partition-moves.ts'

interface ListOptions {
  readonly topic?: readonly string[]
  readonly unhealthy?: boolean
  readonly compaction?: boolean
}

export function addPartition(program: Command, cli: CommandLine): void {
  const partition = program.command('partition').description('manage partition leaders and replicas')
  partition
    .command('list')
    .description('list partitions with their leader, replicas and in-sync replicas')
    .option('--topic <name>', 'show only this topic (repeatable)', option(collectText))
    .option('--unhealthy', 'show only leaderless or under-replicated partitions')
    .option('--compaction', 'show the compaction progress for each partition in a compacted topic')
    .action(cli.action(list))
  addMoves(partition, cli)
  partition
    .command('producers')
    .argument('<topic:p>', 'topic and partition, such as orders:0', option(parseTopicPartition))
    .description('list the active idempotent and transactional producers of a partition')
    .action(cli.action(producers))
  addElect(partition, cli)
}

async function list(run: CommandRun, options: ListOptions): Promise<void> {
  const { admin } = await run.connect()
  const partitions = await admin.listPartitions(options.topic, options.unhealthy === true)
  if (options.compaction === true) return listCompaction(run, admin, partitions)
  await run.print({ partitions }, () =>
    table(
      ['topic', ...partitionHeaders(partitions)],
      partitions.map((one) => [one.topic, ...partitionCells(one)])
    )
  )
}

/**
 * Queries each leader for its compaction progress. If a query fails, prints a warning and omits the partitions of that
 * leader.
 */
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
        run.note(`failed to get compaction progress from broker ${id}: ${error.message}`)
      }
    })
  )
  const partitions = listed.flatMap(({ leader, partition, topic }) => {
    const compaction = found.get(`${leader} ${topic}:${partition}`)
    return compaction === undefined ? [] : [{ topic, partition, leader, ...compaction }]
  })
  await run.print({ partitions }, () =>
    partitions.length === 0
      ? 'no compacted partitions\n'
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

async function producers(run: CommandRun, target: TopicPartition): Promise<void> {
  const { admin } = await run.connect()
  const active = await admin.describeProducers(target)
  await run.print({ ...target, producers: active }, () =>
    table(
      ['producer', 'epoch', 'last sequence', 'last timestamp', 'transaction since'],
      active.map((one) => [
        one.producerId,
        one.producerEpoch,
        one.lastSequence,
        one.lastTimestamp < 0 ? '' : utcText(one.lastTimestamp),
        one.transactionOffset === undefined ? '' : `offset ${one.transactionOffset}`
      ])
    )
  )
}
