// `weir group`: consumer groups, how far behind they are, and where they go on.

import type { Command } from 'commander'

import type { GroupReset, ResetTarget } from '../../client/types.ts'
import { errorDocument, failureOf, option, type CommandLine, type CommandRun } from '../command-run.ts'
import { groupText, lagState } from '../output/group-text.ts'
import { collectText, parseResetTarget, parseTopicPartition } from '../parse.ts'
import { table } from '../output/table.ts'

interface ResetOptions {
  readonly to: ResetTarget
  readonly topic?: readonly string[]
  readonly execute?: boolean
}
interface DeleteOptions {
  readonly yes?: boolean
}

export function addGroup(program: Command, cli: CommandLine): void {
  const group = program.command('group').description('consumer groups: members, lag, committed offsets')
  group.command('list').description('all groups').action(cli.action(list))
  group
    .command('describe')
    .argument('<group>')
    .description('who reads what, how far behind, and the last rebalances')
    .action(cli.action(describe))
  group
    .command('reset')
    .argument('<group>')
    .description('move where a group without members goes on; shows it only, without --execute')
    .requiredOption(
      '--to <position>',
      'start, end, OFFSET, @TIME, or +N or -N records from where it is',
      option(parseResetTarget)
    )
    .option(
      '--topic <name>',
      'this topic, or TOPIC:P for one partition, may be repeated (default: all that the group has committed)',
      option(collectText)
    )
    .option('--execute', 'do it')
    .action(cli.action(reset))
  group
    .command('delete')
    .argument('<group>')
    .description('remove a group without members, and what it has committed')
    .option('-y, --yes', 'do not ask')
    .action(cli.action(remove))
}

async function list(run: CommandRun): Promise<void> {
  const { admin } = await run.connect()
  const groups = await admin.listGroups()
  await run.print({ groups }, () =>
    table(
      ['group', 'state', 'protocol', 'coordinator'],
      groups.map((one) => [one.group, one.state, one.type, one.coordinator])
    )
  )
}

async function describe(run: CommandRun, name: string): Promise<void> {
  const { admin } = await run.connect()
  const group = await admin.describeGroup(name)
  const partitions = group.partitions.map((one) => ({ ...withError(one), state: lagState(one) }))
  await run.print({ ...group, partitions }, () => groupText(group))
}

async function reset(run: CommandRun, name: string, { execute = false, to, topic }: ResetOptions): Promise<void> {
  const { admin } = await run.connect()
  const done = await admin.resetGroup(name, to, {
    execute,
    ...(topic === undefined ? {} : { partitions: topic.map(parseTopicOrPartition) })
  })
  await run.print({ group: name, execute, members: done.members, partitions: done.partitions.map(withError) }, () =>
    resetText(done)
  )
  const failed = done.partitions.find(({ error }) => error !== undefined)
  if (failed?.error !== undefined) throw failed.error
  if (execute) return
  run.note('nothing is changed yet: repeat with --execute')
  if (done.members.length > 0) {
    run.note(
      `that needs a group without members; stop ${done.members.map(({ clientId, host, memberId }) => `${clientId === '' ? memberId : clientId} at ${host}`).join(', ')}`
    )
  }
}

function resetText({ partitions }: GroupReset): string {
  return table(
    ['topic', 'partition', 'old', 'new', 'error'],
    partitions.map((one) => [
      one.topic,
      one.partition,
      one.oldOffset < 0 ? undefined : one.oldOffset,
      one.newOffset < 0 ? undefined : one.newOffset,
      one.error?.name
    ])
  )
}

function parseTopicOrPartition(text: string): { readonly topic: string; readonly partition?: number } {
  return text.includes(':') ? parseTopicPartition(text) : { topic: text }
}

/** An error as documents show it; none when all is well. */
function withError<T extends { readonly error: Error | undefined }>({ error, ...rest }: T) {
  return error === undefined ? rest : { ...rest, error: errorDocument(failureOf(error)) }
}

async function remove(run: CommandRun, name: string, { yes }: DeleteOptions): Promise<void> {
  const { admin } = await run.connect()
  const { partitions } = await admin.describeGroup(name)
  const committed = partitions.filter(({ offset }) => offset >= 0).length
  const offsets = `the committed offsets of ${committed} partition${committed === 1 ? '' : 's'}`
  if (!(await run.confirm(`this deletes group ${name} with ${offsets}`, yes))) return
  await admin.deleteGroup(name)
  await run.print({ group: name, partitions: committed }, () => `deleted group ${name}\n`)
}
