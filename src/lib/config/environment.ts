// The names of the WEIR_… environment variables, and the warnings about those that have no effect.

import { nearest } from '../base/spelling.ts'
import { BROKER_KEYS, CONTROLLER_KEYS, TOPIC_KEYS } from './keys.ts'
import { defaultsOf } from './topic-default-keys.ts'

export const NODE_TABLES = { broker: BROKER_KEYS, controller: CONTROLLER_KEYS } as const

const PREFIX = 'WEIR_'
/** The variables that are not settings. The command line, the Compose file and parent processes use them. */
const OTHER_VARIABLES = [
  'BOOTSTRAP',
  'CLIENT',
  'EPHEMERAL_DIR',
  'FAIL_FAST',
  'IMAGE',
  'LOG_FILE',
  'PARENT_PIPE',
  'SUPERVISED_PROCESSES'
].map(variableOf)
/** Matches the `NAME=value` pairs that Kubernetes defines for a Service whose name starts with "weir". */
const SERVICE_LINK = /^\w+_(SERVICE_(HOST|PORT)|PORT_\d+_TCP|PORT=tcp:)/

export function variableOf(name: string): string {
  return `${PREFIX}${name.replaceAll('.', '_').toUpperCase()}`
}

/** Returns a warning for each variable that no node of the given kinds reads. Values are omitted, as they may be secret. */
export function ignoredVariables(
  env: Readonly<Record<string, string | undefined>>,
  kinds: readonly (keyof typeof NODE_TABLES)[]
): string[] {
  const known = [...kinds.flatMap((kind) => Object.keys(NODE_TABLES[kind]).map(variableOf)), ...OTHER_VARIABLES]
  return Object.entries(env)
    .filter(([name, value]) => value !== undefined && name.toUpperCase().startsWith(PREFIX) && !known.includes(name))
    .filter(([name, value]) => !SERVICE_LINK.test(`${name}=${value}`))
    .map(([name]) => `${name} ${explain(name.toUpperCase().replaceAll(/[.-]/g, '_'), known)}`)
}

function explain(variable: string, known: readonly string[]): string {
  if (known.includes(variable)) return `is not a setting: did you mean ${variable}?`
  const findIn = (table: object) => Object.keys(table).find((name) => variableOf(name) === variable)
  const [owner] = Object.entries(NODE_TABLES).find(([, table]) => findIn(table) !== undefined) ?? []
  if (owner !== undefined) return `is a ${owner} setting: it applies only if it is set on the ${owner}s`
  const [topicDefault] = defaultsOf(findIn(TOPIC_KEYS) ?? '')
  if (topicDefault !== undefined) {
    return `is a topic setting: set its default ${variableOf(topicDefault.name)} on the brokers`
  }
  const near = known.find((name) => name.endsWith(`_${variable.slice(PREFIX.length)}`)) ?? nearest(known, variable, 4)
  return `is not a setting: ${near === undefined ? '`weir config list` lists all settings' : `did you mean ${near}?`}`
}
