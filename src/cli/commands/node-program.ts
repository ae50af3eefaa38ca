// `weir controller` and `weir broker`: one node in the foreground, what production runs.

import type { Command } from 'commander'

import { launchNode } from '../../node/launch.ts'

// The node keeps running after the command. Signals end it, and it sets its own exit code (see src/node/run.ts).

export function addController(program: Command): void {
  program.command('controller').description('run one controller')
    .requiredOption('--config <file>', 'JSON or YAML; `weir config list --node controller` shows every key')
    .action(({ config }: { readonly config: string }) => launchNode('controller', ['--config', config]))
}

export function addBroker(program: Command): void {
  program.command('broker').description('run one broker')
    .requiredOption('--config <file>', 'JSON or YAML; `weir config list --node broker` shows every key')
    .action(({ config }: { readonly config: string }) => launchNode('broker', ['--config', config]))
}
