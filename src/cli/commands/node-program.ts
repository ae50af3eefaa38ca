// `weir controller` and `weir broker`: run a node, or the brokers of a host, in the foreground, as in production.

import type { Command } from 'commander'

import { launchNode } from '../../lib/node/launch.ts'
import { exit } from '../../lib/os/process.ts'
import { option } from '../command-run.ts'
import { integer, UsageError } from '../parse.ts'
import { PORT_STEP, PROCESSES_MAX } from '../supervisor/process-numbers.ts'

interface NodeOptions {
  readonly config?: string
}

interface BrokerOptions extends NodeOptions {
  readonly processes?: number | 'auto'
  readonly portStep?: number
}

function configHelp(kind: string): string {
  return `JSON or YAML configuration file (not needed if WEIR_* environment variables provide the settings); see \`weir config list --node ${kind}\``
}

function argumentsOf({ config }: NodeOptions): string[] {
  return config === undefined ? [] : ['--config', config]
}

// The node keeps running after the action returns. It handles signals and sets its own exit code (see src/lib/node/run.ts).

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
    .option(
      '--processes <n|auto>',
      'run and supervise this many brokers; `auto` runs one per available core and GiB of memory, up to 16',
      option(parseProcesses)
    )
    .option(
      '--port-step <n>',
      `with --processes, the distance between the ports of consecutive brokers (default: ${PORT_STEP})`,
      option(integer(1, 65_535))
    )
    .action(runBroker)
}

async function runBroker(options: BrokerOptions, command: Command): Promise<void> {
  const { config, portStep, processes } = options
  if (processes === undefined) {
    if (portStep !== undefined) command.error('error: --port-step requires --processes')
    return launchNode('broker', argumentsOf(options))
  }
  const { runSupervisor } = await import('../supervisor/run-supervisor.ts')
  exit(await runSupervisor({ configFile: config, processes, portStep: portStep ?? PORT_STEP }))
}

function parseProcesses(text: string): number | 'auto' {
  if (text === 'auto') return text
  if (/^[1-9]\d*$/.test(text) && Number(text) <= PROCESSES_MAX) return Number(text)
  throw new UsageError(`expected auto, or an integer from 1 to ${PROCESSES_MAX}`)
}
