// `weir group`: lists, describes and deletes consumer groups, and resets their offsets.

import type { Command } from 'commander'

import type { GroupReset, ResetTarget } from '../../client/types.ts'
import { countText } from '../../lib/base/quantities.ts'
import { errorDocument, toCommandFailure, option, type CommandLine, type CommandRun } from '../command-run.ts'
import { groupText, lagState } from '../output/group-text.ts'
import { collectText, parseResetTarget, parseTopicOrPartition } from '../parse.ts'
import { table } from '../output/table.ts'

export interface ResetOptions {
  readonly to: ResetTarget
  readonly topic?: readonly string[]
  readonly execute?: boolean
}
interface GroupDeleteOptions {
  readonly yes?: boolean
}

export function addGroup(program: Command, cli: CommandLine): void {
  const group = program.command('group').description('manage consumer groups')
  group.command('list').description('list consumer groups').action(cli.action(list))
  group
    .command('describe')
    .argument('<group>')
    .description('show the members, assignments, lag and recent rebalances of a group')
    .action(cli.action(describe))
  group
    .command('reset')
    .argument('<group>')
    .description('reset the offsets of an inactive group (a dry run unless --execute is set)')
    .requiredOption(
      '--to <position>',
      'new position: start, end, OFFSET, @TIME, or +N or -N to shift the committed offset',
      option(parseResetTarget)
    )
    .option(
      '--topic <name>',
      'topic or TOPIC:PARTITION to reset (repeatable; default: all partitions that have a committed offset)',
      option(collectText)
    )
    .option('--execute', 'apply the new offsets')
    .action(cli.action(reset))
  group
    .command('delete')
    .argument('<group>')
    .description('delete an inactive group and its committed offsets')
    .option('-y, --yes', 'skip the confirmation prompt')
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
  const selection = topic === undefined ? {} : { partitions: topic.map(parseTopicOrPartition) }
  const done = await resetIfValid(run, execute, (step) => admin.resetGroup(name, to, { ...step, ...selection }))
  await run.print(
    { group: name, execute: done.execute, members: done.members, partitions: done.partitions.map(withError) },
    () => resetText(done)
  )
  const failed = done.partitions.find(({ error }) => error !== undefined)
  if (failed?.error !== undefined) throw failed.error
  if (execute) return
  run.note('dry run, no offsets were changed; add --execute to apply them')
  if (done.members.length > 0) {
    const members = done.members.map(
      ({ clientId, host, memberId }) => `${clientId === '' ? memberId : clientId} at ${host}`
    )
    run.note(`the group must be inactive for a reset; stop these members first: ${members.join(', ')}`)
  }
}

/** Executes a reset only if its dry run succeeds for every partition. */
export async function resetIfValid(
  run: CommandRun,
  execute: boolean,
  request: (step: { readonly execute: boolean }) => Promise<GroupReset>
): Promise<GroupReset & { readonly execute: boolean }> {
  const plan = await request({ execute: false })
  if (execute && plan.partitions.every(({ error }) => error === undefined))
    return { ...(await request({ execute })), execute }
  if (execute) run.note('no offsets were changed; to reset only the other partitions, select them with --topic')
  return { ...plan, execute: false }
}

export function resetText({ partitions }: GroupReset): string {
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

/** Converts the `error` property to its JSON form, or omits the property if there is no error. */
export function withError<T extends { readonly error: Error | undefined }>({ error, ...rest }: T) {
  return error === undefined ? rest : { ...rest, error: errorDocument(toCommandFailure(error)) }
}

async function remove(run: CommandRun, name: string, { yes }: GroupDeleteOptions): Promise<void> {
  const { admin } = await run.connect()
  const { partitions } = await admin.describeGroup(name)
  const committed = partitions.filter(({ offset }) => offset >= 0).length
  const offsets = `the committed offsets of ${countText(committed, 'partition')}`
  if (!(await run.confirm(`this deletes group ${name} and ${offsets}`, yes))) return
  await admin.deleteGroup(name)
  await run.print({ group: name, partitions: committed }, () => `deleted group ${name}\n`)
}
