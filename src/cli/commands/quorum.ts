// `weir quorum`: shows the state of the controller quorum, transfers its leadership, and recovers it.

import type { Command } from 'commander'

import { integer } from '../parse.ts'
import { option, type CommandRun, type CommandLine } from '../command-run.ts'
import type { RecoverOptions } from '../quorum-recover.ts'
import { keyValueTable, table } from '../output/table.ts'

export function addQuorum(program: Command, cli: CommandLine): void {
  const quorum = program.command('quorum').description('manage the controller quorum')
  quorum
    .command('status')
    .description('show the Raft leader, the current term, and how far each controller lags behind')
    .action(cli.action(status))
  quorum
    .command('transfer')
    .argument('<id>', 'controller id', option(integer(0, 2 ** 31 - 1)))
    .description('transfer leadership to another controller')
    .action(cli.action(transfer))
  quorum
    .command('recover')
    .description(
      'rebuild the quorum when a majority of controllers have lost their data; run it on a surviving controller, which must be stopped'
    )
    .option(
      '--config <file>',
      'configuration file of this controller (not needed if WEIR_* environment variables provide the settings)'
    )
    .option('--dry-run', 'show the stored metadata and what could be lost, but do not change anything')
    .option('--yes', 'skip the confirmation prompt')
    .action(
      cli.action(async (run, options: RecoverOptions) => (await import('../quorum-recover.ts')).recover(run, options))
    )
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
        quorum.voters.map((voter) => [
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

async function transfer(run: CommandRun, id: number): Promise<void> {
  const { admin } = await run.connect()
  const { leaderId } = await admin.transferLeadership(id)
  await run.print({ leaderId }, () => `controller ${leaderId} is active\n`)
}
