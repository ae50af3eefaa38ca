// `weir controller` and `weir broker`: one node in the foreground, what production runs.

import type { Command } from 'commander'

import { launchNode } from '../../node/launch.ts'

interface NodeOptions {
  readonly config?: string
}

function configHelp(kind: string): string {
  return `JSON or YAML, optional with WEIR_… variables; \`weir config list --node ${kind}\` shows every key`
}

function argumentsOf({ config }: NodeOptions): string[] {
  return config === undefined ? [] : ['--config', config]
}

// The node keeps running after the command. Signals end it, and it sets its own exit code (see src/node/run.ts).

export function addController(program: Command): void {
  program
    .command('controller')
    .description('run one controller')
    .option('--config <file>', configHelp('controller'))
    .action((options: NodeOptions) => launchNode('controller', argumentsOf(options)))
}

export function addBroker(program: Command): void {
  program
    .command('broker')
    .description('run one broker')
    .option('--config <file>', configHelp('broker'))
    .action((options: NodeOptions) => launchNode('broker', argumentsOf(options)))
}
