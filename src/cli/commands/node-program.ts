// `weir controller` and `weir broker`: run a single node in the foreground, as in production.

import type { Command } from 'commander'

import { launchNode } from '../../node/launch.ts'

interface NodeOptions {
  readonly config?: string
}

function configHelp(kind: string): string {
  return `JSON or YAML configuration file (not needed if WEIR_* environment variables provide the settings); see \`weir config list --node ${kind}\``
}

function argumentsOf({ config }: NodeOptions): string[] {
  return config === undefined ? [] : ['--config', config]
}

// The node keeps running after the action returns. It handles signals and sets its own exit code (see src/node/run.ts).

export function addController(program: Command): void {
  program
    .command('controller')
    .description('run a controller in the foreground')
    .option('--config <file>', configHelp('controller'))
    .action((options: NodeOptions) => launchNode('controller', argumentsOf(options)))
}

export function addBroker(program: Command): void {
  program
    .command('broker')
    .description('run a broker in the foreground')
    .option('--config <file>', configHelp('broker'))
    .action((options: NodeOptions) => launchNode('broker', argumentsOf(options)))
}
