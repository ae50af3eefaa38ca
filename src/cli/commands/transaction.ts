// `weir transaction`: lists, describes and aborts transactions.

import type { Command } from 'commander'

import type { TopicPartition, TransactionListing } from '../../client/types.ts'
import { countText } from '../../lib/base/quantities.ts'
import { option, type CommandLine, type CommandRun } from '../command-run.ts'
import { durationText } from '../output/group-text.ts'
import { parseInteger, parseTopicPartition } from '../parse.ts'
import { keyValueTable, table } from '../output/table.ts'

interface AbortOptions {
  readonly yes?: boolean
  readonly partition?: TopicPartition
}

export function addTransaction(program: Command, cli: CommandLine): void {
  const transaction = program.command('transaction').description('inspect and abort transactions')
  transaction.command('list').description('list transactional ids and their transaction state').action(cli.action(list))
  transaction
    .command('describe')
    .argument('<id>', 'transactional id')
    .description('show the producer, state and partitions of a transaction')
    .action(cli.action(describe))
  transaction
    .command('abort')
    .argument('<id>', 'transactional id (with --partition, pass the producer id instead)')
    .description('abort an open transaction on behalf of its producer')
    .option(
      '--partition <topic:p>',
      'abort a hanging transaction (one that the coordinator does not know about) in this partition',
      option(parseTopicPartition)
    )
    .option('-y, --yes', 'skip the confirmation prompt')
    .action(cli.action(abort))
}

async function list(run: CommandRun): Promise<void> {
  const transactions = await (await run.connect()).admin.listTransactions()
  await run.print({ transactions }, () =>
    table(
      ['transactional id', 'state', 'producer', 'open for'],
      transactions.map((one) => [one.transactionalId, one.state, one.producerId, ageOf(one)])
    )
  )
}

async function describe(run: CommandRun, id: string): Promise<void> {
  const found = await (await run.connect()).admin.describeTransaction(id)
  await run.print(
    found,
    () =>
      keyValueTable([
        ['transactional id', found.transactionalId],
        ['state', found.state],
        ['open for', ageOf(found)],
        ['timeout', durationText(found.timeoutMs)],
        ['producer', found.producerId],
        ['epoch', found.producerEpoch]
      ]) +
      '\n' +
      table(
        ['topic', 'partition'],
        found.partitions.map(({ partition, topic }) => [topic, partition])
      )
  )
}

function ageOf({ startTime }: TransactionListing): string {
  return startTime < 0 ? '' : durationText(Math.max(Date.now() - startTime, 0))
}

function abort(run: CommandRun, id: string, { partition, yes }: AbortOptions): Promise<void> {
  return partition === undefined
    ? abortById(run, id, yes)
    : abortHanging(run, partition, parseInteger(id, 0, Number.MAX_SAFE_INTEGER), yes)
}

async function abortHanging(
  run: CommandRun,
  partition: TopicPartition,
  producerId: number,
  yes: boolean | undefined
): Promise<void> {
  const what = `the transaction of producer ${producerId} in ${partition.topic}:${partition.partition}`
  if (!(await run.confirm(`this discards the records of ${what}`, yes))) return
  await (await run.connect()).admin.abortHangingTransaction(partition, producerId)
  await run.print({ producerId, partitions: [partition] }, () => `aborted ${what}\n`)
}

async function abortById(run: CommandRun, id: string, yes: boolean | undefined): Promise<void> {
  const { admin } = await run.connect()
  const { partitions, state } = await admin.describeTransaction(id)
  const what = `the records that ${id} wrote to ${countText(partitions.length, 'partition')}`
  if (state === 'Ongoing' && !(await run.confirm(`this aborts the open transaction and discards ${what}`, yes))) return
  await admin.abortTransaction(id)
  await run.print({ transactionalId: id, partitions }, () => `aborted the transaction of ${id}\n`)
}
