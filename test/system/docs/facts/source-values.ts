// Reads the value of a constant from the source code, so that a test needs no export and follows a moved file.

import { readdirSync, readFileSync } from 'node:fs'
import { runInThisContext } from 'node:vm'

import { BROKER_KEYS, CONTROLLER_KEYS, GROUP_KEYS, TOPIC_KEYS, type Key } from '../../../../src/lib/config/keys.ts'
import { repoPath } from '../../../support/paths.ts'

export const SETTINGS: ReadonlyMap<string, Key> = new Map(
  [CONTROLLER_KEYS, BROKER_KEYS, GROUP_KEYS, TOPIC_KEYS].flatMap((keys) => Object.entries<Key>(keys))
)

export const FILES = ['src', 'broker', 'controller', 'deploy/helm/weir'].flatMap((root) =>
  readdirSync(repoPath(root), { recursive: true, encoding: 'utf8' })
    .filter((name) => /\.(?:tsx?|yaml)$/.test(name))
    .map((name) => `${root}/${name.replaceAll('\\', '/')}`)
)

export const sourceOf = (file: string) => readFileSync(repoPath(file), 'utf8')
const STEMS = FILES.map((file) => `/${file}`.replace(/\.\w+$/, ''))
export const filesNamed = (name: string) => FILES.filter((_, index) => STEMS[index]!.endsWith(`/${name}`))

/**
 * Returns the value of `expression`, which is arithmetic on the constants of a file. `name` is the end of the file's
 * path, without its extension. In `LIMITS.idle.groups`, the names are those that follow each other most closely.
 */
export function constant(name: string, expression: string): number {
  const values = filesNamed(name).flatMap((file) => evaluate(file, expression) ?? [])
  if (values.length !== 1) {
    throw new Error(`${values.length} files named ${name} define ${expression}: update it in test/system/docs/facts`)
  }
  return values[0]!
}

function evaluate(file: string, expression: string): number | undefined {
  const arithmetic = expression.replaceAll(/\b[A-Za-z][\w.]*/g, (path) => String(lookUp(file, path) ?? NaN))
  if (!/^[\d\s_.+*/()-]+$/.test(arithmetic)) return undefined
  return runInThisContext(arithmetic) as number
}

function lookUp(file: string, path: string): number | undefined {
  const source = sourceOf(file).replaceAll(/^\s*(?:\/\/|\/?\*|#).*$/gm, '')
  const [first, ...rest] = path.split('.')
  const imported = new RegExp(String.raw`import \{[^}]*\b${first}\b[^}]*\} from '[./]*([^']+)\.ts'`).exec(source)
  if (imported !== null) {
    const values = filesNamed(imported[1]!).map((other) => lookUp(other, path))
    return values.find((value) => value !== undefined)
  }
  const steps = [first!, ...rest].map((step) => String.raw`\b${step}\b`).join('.*?')
  const matches = [...source.matchAll(new RegExp(String.raw`(?=(${steps})'?(?::| =) '?([^,'}\n]+))`, 'gs'))]
  const [closest] = matches.sort((a, b) => a[1]!.length - b[1]!.length)
  return closest && evaluate(file, closest[2]!.replace(/\/\/.*/, ''))
}

/** Returns the number that follows `prefix` in a file, such as a version in a manifest. */
export function numberAfter(path: string, prefix: string): number {
  const source = sourceOf(path)
  const at = source.indexOf(prefix)
  const digits = /^\d[\d_]*(?:\.\d+)?/.exec(source.slice(at + prefix.length))
  if (at < 0 || digits === null) throw new Error(`${path} has no number after ${JSON.stringify(prefix)}`)
  return Number(digits[0].replaceAll('_', ''))
}

/** Returns the quoted word that follows `prefix` in the file whose path ends with `name`. */
export function wordAfter(name: string, prefix: string): string {
  const word = filesNamed(name).flatMap((file) => sourceOf(file).split(`${prefix}'`)[1]?.split("'")[0] ?? [])[0]
  if (word === undefined) throw new Error(`no file named ${name} has a quoted word after ${JSON.stringify(prefix)}`)
  return word
}

const UNIT_MS: Readonly<Record<string, number>> = { seconds: 1000, minutes: 60_000, hours: 3_600_000 }

/** Returns a number from a setting's definition, with durations in milliseconds, or NaN if there is none. */
export function setting(name: string, field: 'default' | 'workerDefault' | 'min' | 'max' = 'default'): number {
  const key = SETTINGS.get(name)
  if (key?.type !== 'int' && key?.type !== 'double') return NaN
  return Number(key[field]) * (key.type === 'int' ? (UNIT_MS[key.unit] ?? 1) : 1)
}
