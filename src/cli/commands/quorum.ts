// `weir quorum`: the controllers and their Raft group.

import type { Command } from 'commander'

import { integer } from '../parse.ts'
import { option, type CommandRun, type CommandLine } from '../command-run.ts'
import type { RecoverOptions } from '../quorum-recover.ts'
import { facts, table } from '../output/table.ts'

export function addQuorum(program: Command, cli: CommandLine): void {
  const quorum = program.command('quorum').description('controllers')
  quorum.command('status').description('leader, term, and how far every controller is').action(cli.action(status))
  quorum
    .command('transfer')
    .argument('<id>', 'controller', option(integer(0, 2 ** 31 - 1)))
    .description('make another controller the active one')
    .action(cli.action(transfer))
  quorum
    .command('recover')
    .description('after most controllers lost their disks: make this one, which is stopped, the seed of a new quorum')
    .option('--config <file>', 'the file with which this controller runs, unless WEIR_… variables configure it')
    .option('--dry-run', 'only show what it holds, and what may be lost')
    .option('--yes', 'do not ask')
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
      facts([
        ['leader', quorum.leaderId === -1 ? 'none' : quorum.leaderId],
        ['term', quorum.term],
        ['commit index', quorum.commitIndex]
      ]) +
      '\n' +
      table(
        ['id', 'role', 'address', 'match index', 'behind', 'last contact'],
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
