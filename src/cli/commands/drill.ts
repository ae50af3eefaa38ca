// `weir drill`: breaks a cluster on purpose. run-drill.ts does it.

import type { Command } from 'commander'

import { integer } from '../parse.ts'
import { option, type CommandLine } from '../command-run.ts'
import type { DrillCommandOptions } from '../run-drill.ts'

export function addDrill(program: Command, cli: CommandLine): void {
  program
    .command('drill')
    .argument('<name>', 'which drill, or `list`')
    .description('break a cluster on purpose, under load, and count what was lost')
    .option('--trials <n>', 'how often', option(integer(1, 10_000)), 5)
    .option('--seed <n>', 'draws who is struck', option(integer(0, 2 ** 32 - 1)), 1)
    .option('--rate <n>', 'records per second', option(integer(10, 100_000)), 1_000)
    .action(
      cli.action(async (run, name: string, options: DrillCommandOptions) =>
        (await import('../run-drill.ts')).drill(run, name, options)
      )
    )
}
