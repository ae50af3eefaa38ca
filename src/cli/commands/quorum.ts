// `weir quorum`: shows the controller quorum, changes its members and its leader, backs it up and recovers it.

import type { Command } from 'commander'

import { parseAddress } from '../../lib/base/address.ts'
import type { ControllerAddress, QuorumDescription } from '../../client/types.ts'
import { countText } from '../../lib/base/quantities.ts'
import { integer, UsageError } from '../parse.ts'
import { option, type CommandRun, type CommandLine } from '../command-run.ts'
import type { RecoverOptions } from '../quorum-recover.ts'
import { startProgress } from '../output/progress-bar.ts'
import { keyValueTable, table } from '../output/table.ts'

const controllerId = integer(1, 2 ** 31 - 1)

export function addQuorum(program: Command, cli: CommandLine): void {
  const quorum = program
    .command('quorum')
    .description('manage the controller quorum, and back up or recover its metadata')
  quorum
    .command('status')
    .description('show the Raft leader, the current term, and how far each controller lags behind')
    .action(cli.action(status))
  quorum
    .command('add')
    .argument(
      '<id@host:port>',
      'id and gRPC address of a controller that runs with quorum.join',
      option(parseController)
    )
    .description('add a controller to the quorum; waits until it has caught up, and then makes it a voter')
    .action(cli.action(add))
  quorum
    .command('remove')
    .argument('<id>', 'controller id', option(controllerId))
    .description('remove a controller from the quorum, even if it is the active controller or is down')
    .option('-y, --yes', 'skip the confirmation prompt')
    .action(cli.action(remove))
  quorum
    .command('transfer')
    .argument('<id>', 'controller id', option(integer(0, 2 ** 31 - 1)))
    .description('transfer leadership to another controller')
    .action(cli.action(transfer))
  quorum
    .command('backup')
    .argument(
      '<file>',
      'the file to write or replace, or - for stdout; it contains credentials, so only its owner can read it'
    )
    .description('back up all metadata while the cluster runs: topics, settings, users, ACLs and quotas')
    .action(cli.action(async (run, file: string) => (await import('../quorum-backup.ts')).backup(run, file)))
  quorum
    .command('recover')
    .description(
      'rebuild the quorum when a majority of controllers have lost their data; run it on a surviving controller, which must be stopped, or restore a backup with --from'
    )
    .option(
      '--config <file>',
      'configuration file of this controller (not needed if WEIR_* environment variables provide the settings)'
    )
    .option(
      '--from <file>',
      'restore this backup (- for stdin) into the empty data.dir, when all controllers have lost their data'
    )
    .option(
      '--inventory <file...>',
      'with --from: the output of `weir log inventory` for every broker, to keep the topics, partitions and reassignments that are newer than the backup'
    )
    .option(
      '--lost-broker <id>',
      'with --inventory: a broker that was removed or has lost its data (repeatable)',
      option((text, ids: readonly number[] = []) => [...ids, integer(0, 2 ** 31 - 1)(text)])
    )
    .option('--dry-run', 'show the stored metadata and what could be lost, but do not change anything')
    .option('--yes', 'skip the confirmation prompt')
    .action(cli.action(recover))
}

async function recover(run: CommandRun, options: RecoverOptions): Promise<void> {
  if (options.from !== undefined) return (await import('../quorum-restore.ts')).restore(run, options.from, options)
  if (options.inventory !== undefined || options.lostBroker !== undefined) {
    throw new UsageError('--inventory and --lost-broker require --from')
  }
  return (await import('../quorum-recover.ts')).recover(run, options)
}

async function status(run: CommandRun): Promise<void> {
  const { admin } = await run.connect()
  const quorum = await admin.describeQuorum()
  await run.print(
    quorum,
    () =>
      keyValueTable([
        ['leader', quorum.leaderId === -1 ? 'none' : quorum.leaderId],
        ['term', quorum.term],
        ['commit index', quorum.commitIndex]
      ]) +
      '\n' +
      table(
        ['id', 'role', 'address', 'match index', 'lag', 'last contact'],
        [...quorum.voters, ...(quorum.learners ?? [])].map((voter) => [
          voter.id,
          voter.role,
          voter.address,
          voter.matchIndex,
          Math.max(0, quorum.commitIndex - voter.matchIndex),
          voter.lastContactMs < 0 ? undefined : `${Math.round(voter.lastContactMs)} ms ago`
        ])
      )
  )
}

function parseController(text: string): ControllerAddress {
  const [, id, address = ''] = /^(\d+)@(.+)$/.exec(text) ?? []
  if (id === undefined || parseAddress(address) === undefined) {
    throw new UsageError(`invalid controller ${JSON.stringify(text)}`, 'expected ID@HOST:PORT, such as 4@10.0.0.4:7101')
  }
  return { id: controllerId(id), address }
}

async function add(run: CommandRun, controller: ControllerAddress): Promise<void> {
  const { admin } = await run.connect()
  const { id } = controller
  const { commitIndex: total } = await admin.describeQuorum()
  const progress = await startProgress({
    total,
    what: `controller ${id}`,
    show: (done) => `${done} log entries`,
    terminal: run.io.isErrTerminal,
    nowMs: run.io.nowMs,
    write: run.io.note
  })
  const quorum = await admin
    .addController(controller, { onProgress: ({ matchIndex }) => progress.update(Math.min(matchIndex, total)) })
    .finally(() => progress.stop())
  await printChange(run, id, quorum, `controller ${id} is a voter`)
}

async function remove(run: CommandRun, id: number, options: { readonly yes?: boolean }): Promise<void> {
  const { admin } = await run.connect()
  const { voters, learners = [] } = await admin.describeQuorum()
  const member = [...voters, ...learners].find((one) => one.id === id)
  const remaining = voters.filter((one) => one !== member).length
  // If the removal is certain to be rejected, report that error instead of asking.
  if (member !== undefined && remaining > 0) {
    const effect = `this removes controller ${id} (${member.address}) from the quorum, leaving ${toleranceText(remaining)}`
    if (!(await run.confirm(effect, options.yes))) return
  }
  await printChange(run, id, await admin.removeController(id), `removed controller ${id}; you can stop it now`)
}

function printChange(run: CommandRun, id: number, quorum: QuorumDescription, summary: string): Promise<void> {
  const controllers = quorum.voters.map((voter) => `${voter.id}@${voter.address}`).join(',')
  return run.print(
    { id, controllers, ...quorum },
    () =>
      `${summary}\nthe quorum has ${toleranceText(quorum.voters.length)}\n` +
      'update the configuration files (no restart is needed):\n' +
      `  controllers: ${controllers}\n  quorum.join: true    # on controllers only\n`
  )
}

function toleranceText(voters: number): string {
  const failures = Math.floor((voters - 1) / 2)
  const tolerated = failures === 0 ? 'no failure' : countText(failures, 'failure')
  return voters === 1 ? `1 voter, which tolerates ${tolerated}` : `${voters} voters, which tolerate ${tolerated}`
}

async function transfer(run: CommandRun, id: number): Promise<void> {
  const { admin } = await run.connect()
  const { leaderId } = await admin.transferLeadership(id)
  await run.print({ leaderId }, () => `controller ${leaderId} is active\n`)
}
