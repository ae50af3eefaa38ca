// Implements `weir config check`, which validates a node configuration file and prints the parsed values.

import { WeirError } from '../lib/base/error-code.ts'
import { ConfigError, loadConfig } from '../lib/config/config.ts'
import { readConfigFile } from '../lib/config/config-file.ts'
import { ignoredVariables, variableOf } from '../lib/config/environment.ts'
import { kafkaListeners } from '../lib/config/kafka-listeners.ts'
import { BROKER_KEYS, CONTROLLER_KEYS, formatValue, lookup, type KeyTable } from '../lib/config/keys.ts'
import { readEnv } from '../lib/os/process.ts'
import type { CommandRun } from './command-run.ts'
import { UsageError } from './parse.ts'
import { table } from './output/table.ts'

const TABLES = { broker: BROKER_KEYS, controller: CONTROLLER_KEYS } as const satisfies Record<string, KeyTable>
export type NodeKind = keyof typeof TABLES

/** Prints the settings in `file`. Throws a UsageError that lists every problem if the file is invalid. */
export async function checkConfigFile(run: CommandRun, file: string, kind?: NodeKind): Promise<void> {
  try {
    const node = kind ?? detectNodeKind(file)
    const config = loadConfig<KeyTable>(TABLES[node], node, { file })
    const settings = readConfigFile(file).map(({ name, line }) => {
      const key = lookup(TABLES[node], name)
      return { key: name, value: formatValue(config[name]!), unit: key?.type === 'int' ? key.unit : null, line }
    })
    const warning = await findContradiction(file, node)
    await run.print(
      { file, node, settings, ...(warning === undefined ? {} : { warning }) },
      () =>
        `valid ${node} configuration; settings that are not listed use their defaults\n\n${table(
          ['line', 'setting', 'value'],
          settings.map(({ key, value, unit, line }) => [line, key, valueText(value, unit)])
        )}`
    )
    if (warning !== undefined) run.note(`warning: ${warning}`)
    for (const text of environmentWarnings(node)) run.note(`warning: ${text}`)
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    throw new UsageError(error.message, 'list all settings with `weir config list`')
  }
}

/** Only the file is validated, because the node may run in another environment. */
function environmentWarnings(node: NodeKind): string[] {
  const env = readEnv()
  const overrides = Object.keys(TABLES[node])
    .filter((name) => env[variableOf(name)] !== undefined)
    .map((name) => `${variableOf(name)} overrides ${name} if the ${node} starts in this environment`)
  return [...ignoredVariables(env, [node]), ...overrides]
}

/** Checks the security and listener settings together. This only warns, because flags may complete the file. */
async function findContradiction(file: string, node: NodeKind): Promise<string | undefined> {
  const { checkTlsConfig } = await import('../lib/rpc/node-tls.ts')
  try {
    const broker = node === 'broker' ? loadConfig(BROKER_KEYS, node, { file }) : undefined
    checkTlsConfig(broker ?? loadConfig(CONTROLLER_KEYS, node, { file }))
    if (broker !== undefined) kafkaListeners(broker)
    return undefined
  } catch (error) {
    if (!(error instanceof WeirError)) throw error
    const hint = error.hint === undefined ? '' : ` (${error.hint})`
    return `the ${node} would not start with only this file: ${error.message}${hint}`
  }
}

function valueText(value: string, unit: string | null): string {
  if (value === '') return '(empty)'
  return unit === null || unit === 'id' ? value : `${value} ${unit}`
}

/**
 * Guesses whether `file` configures a broker or a controller. If the settings fit both, the result is 'controller' only
 * if `controllers` lists the node id and port that the file configures.
 */
function detectNodeKind(file: string): NodeKind {
  const entries = new Map(readConfigFile(file).map(({ name, text }) => [name, text]))
  const only = (own: KeyTable, other: KeyTable) =>
    [...entries.keys()].some((name) => lookup(own, name) !== undefined && lookup(other, name) === undefined)
  if (only(BROKER_KEYS, CONTROLLER_KEYS)) return 'broker'
  if (only(CONTROLLER_KEYS, BROKER_KEYS)) return 'controller'
  const port = /:\d+$/.exec(entries.get('listen') ?? '')?.[0] ?? ''
  const own = entries
    .get('controllers')
    ?.split(',')
    .find((one) => one.trim().startsWith(`${entries.get('node.id')}@`))
  return port !== '' && own?.trim().endsWith(port) === true ? 'controller' : 'broker'
}
