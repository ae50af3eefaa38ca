// Defines `weir drill`, which injects faults into a temporary cluster. The implementation is in run-drill.ts.

import type { Command } from 'commander'

import { integer } from '../parse.ts'
import { option, type CommandLine } from '../command-run.ts'
import type { DrillCommandOptions } from '../run-drill.ts'

export function addDrill(program: Command, cli: CommandLine): void {
  const command: Command = program
    .command('drill')
    .argument('<name>', 'drill to run, or `list` to list the drills')
    .description('inject faults into a temporary cluster under load and check for data loss')
    .option(
      '--trials <n>',
      'number of trials; without this option, disk-fault runs its whole matrix',
      option(integer(1, 10_000)),
      5
    )
    .option('--seed <n>', 'random seed for choosing the nodes to disrupt', option(integer(0, 2 ** 32 - 1)), 1)
    .option('--rate <n>', 'records per second', option(integer(10, 100_000)), 1_000)
    .option('--from <dir>', 'package directory of the older release, for the rolling-upgrade drill')
    .option('--damage', 'make the restore drill delete, flip and truncate every kind of object in the bucket')
    .option('--bucket <url>', 'directory or s3://BUCKET/PREFIX for the restore drill (default: a temporary directory)')
    .option('--endpoint <url>', 'address of the S3-compatible server of --bucket (default: AWS)')
    .action(
      cli.action(async (run, name: string, options: Omit<DrillCommandOptions, 'hasTrials'>) =>
        (await import('../run-drill.ts')).drill(run, name, {
          ...options,
          hasTrials: command.getOptionValueSource('trials') !== 'default'
        })
      )
    )
}
