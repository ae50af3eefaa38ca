// Validates data contracts, and gives each one a canonical form. Its digest is stored, so that form must never change.

import { byText } from '../base/compare.ts'
import type { RuleSet, SchemaContract, SchemaMetadata, SchemaRule } from './contract-types.ts'
import { InvalidSchemaError, quote } from './errors.ts'

export const RULE_PHASES = ['migrationRules', 'domainRules', 'encodingRules'] as const

/** The configuration fields that hold a part of a contract. gRPC carries them as JSON text. */
export const CONFIG_PARTS = {
  defaultMetadata: readMetadata,
  overrideMetadata: readMetadata,
  defaultRuleSet: readRuleSet,
  overrideRuleSet: readRuleSet
}
export const SCHEMA_PARTS = { metadata: readMetadata, ruleSet: readRuleSet }

export const BASIC_CONFIG_FIELDS = ['compatibility', 'normalize', 'compatibilityPolicy'] as const
/** These need `FEATURE_LEVELS.schemaContracts`. */
export const CONTRACT_CONFIG_FIELDS = [
  'validateNewSchemas',
  'compatibilityGroup',
  ...(Object.keys(CONFIG_PARTS) as (keyof typeof CONFIG_PARTS)[])
] as const
export const CONFIG_FIELDS = [...BASIC_CONFIG_FIELDS, ...CONTRACT_CONFIG_FIELDS] as const

/** Returns those of `fields` that are not undefined. */
export function pickFields<T extends object, Key extends keyof T>(from: T, fields: readonly Key[]): Pick<T, Key> {
  const present = fields.filter((field) => from[field] !== undefined)
  return Object.fromEntries(present.map((field) => [field, from[field]])) as Pick<T, Key>
}

export function contractOf(schema: SchemaContract): SchemaContract {
  return pickFields(schema, ['metadata', 'ruleSet'])
}

/** True if a canonical contract has no content, although it may have empty parts. */
export function isBlank({ metadata, ruleSet }: SchemaContract): boolean {
  return Object.keys({ ...metadata, ...ruleSet }).length === 0
}

export function enabledRules(ruleSet: RuleSet | undefined, ...phases: (typeof RULE_PHASES)[number][]): SchemaRule[] {
  if (ruleSet === undefined || ruleSet.enableAt === 'NONE') return []
  return phases.flatMap((phase) => ruleSet[phase] ?? []).filter(({ disabled }) => disabled !== true)
}

/** Returns a rule that a producer must run. */
export function findWriteRule({ ruleSet }: SchemaContract): SchemaRule | undefined {
  return enabledRules(ruleSet, 'domainRules', 'encodingRules').find(({ mode }) => mode !== 'READ')
}

/** Throws an `InvalidSchemaError` that names `path`. Unknown fields are ignored. */
export function readMetadata(json: unknown, path: string): SchemaMetadata {
  const { properties, sensitive, tags } = readObject(json, path)
  return withoutEmpty({
    tags: readMap(tags, `${path}.tags`, readSet),
    properties: readMap(properties, `${path}.properties`, readText),
    sensitive: readSet(sensitive, `${path}.sensitive`)
  })
}

/** Like `readMetadata`. */
export function readRuleSet(json: unknown, path: string): RuleSet {
  const fields = readObject(json, path)
  const phases = RULE_PHASES.map((phase) => [phase, readList(fields[phase], `${path}.${phase}`, readRule)] as const)
  const enableAt = readChoice(fields['enableAt'], `${path}.enableAt`, ['ALL', 'CLIENT', 'GATEWAY', 'SERVER', 'NONE'])
  return withoutEmpty({ ...Object.fromEntries(phases), enableAt })
}

/** Rejects the rules that a merge would drop, or that no client would run. */
export function checkRules(ruleSet: RuleSet): void {
  const names = new Set<string>()
  for (const phase of RULE_PHASES) {
    for (const { mode = 'WRITEREAD', name } of ruleSet[phase] ?? []) {
      if (names.has(name)) throw new InvalidSchemaError(`two rules have the name ${quote(name)}`)
      names.add(name)
      if ((phase === 'migrationRules') === /WRITE|READ/.test(mode))
        throw new InvalidSchemaError(`rule ${quote(name)} has the mode ${mode}, which ${phase} cannot have`)
    }
  }
}

function readRule(json: unknown, path: string): SchemaRule {
  const fields = readObject(json, path)
  const text = (name: string) => readText(fields[name] ?? '', `${path}.${name}`)
  if (text('name') === '' || text('type') === '') throw invalid(path, 'a rule with a name and a type')
  const modes = ['UPGRADE', 'DOWNGRADE', 'UPDOWN', 'WRITE', 'READ', 'WRITEREAD'] as const
  return withoutEmpty({
    name: text('name'),
    doc: text('doc'),
    kind: readChoice(fields['kind'], `${path}.kind`, ['TRANSFORM', 'CONDITION']) ?? 'TRANSFORM',
    mode: readChoice(fields['mode'], `${path}.mode`, modes) ?? 'WRITEREAD',
    type: text('type'),
    tags: readSet(fields['tags'], `${path}.tags`),
    params: readMap(fields['params'], `${path}.params`, readText),
    expr: text('expr'),
    onSuccess: text('onSuccess'),
    onFailure: text('onFailure'),
    disabled: readChoice(fields['disabled'], `${path}.disabled`, ['true', 'false']) === 'true'
  })
}

type Reader<T> = (json: unknown, path: string) => T

function readObject(json: unknown, path: string): Readonly<Record<string, unknown>> {
  if (typeof json === 'object' && json !== null && !Array.isArray(json)) return json as Record<string, unknown>
  throw invalid(path, 'an object')
}

function readMap<T>(json: unknown, path: string, read: Reader<T>): Record<string, T> {
  const entries = Object.entries(readObject(json ?? {}, path)).sort(([a], [b]) => byText(a, b))
  return Object.fromEntries(entries.map(([key, value]) => [key, read(value, `${path}[${quote(key)}]`)]))
}

function readList<T>(json: unknown, path: string, read: Reader<T>): T[] {
  const list = json ?? []
  if (!Array.isArray(list)) throw invalid(path, 'an array')
  return list.map((item, index) => read(item, `${path}[${index}]`))
}

function readSet(json: unknown, path: string): string[] {
  return [...new Set(readList(json, path, readText))].sort()
}

/** Confluent's server also takes numbers and booleans. Parsing may have changed any number but a small integer. */
function readText(json: unknown, path: string): string {
  if (typeof json === 'string') return json
  if (typeof json === 'boolean' || Number.isSafeInteger(json)) return JSON.stringify(json)
  throw invalid(path, 'a string')
}

function readChoice<const T extends string>(json: unknown, path: string, choices: readonly T[]): T | undefined {
  const text = readText(json ?? '', path)
  const found = choices.find((choice) => choice === text)
  if (found === undefined && text !== '') throw invalid(path, `one of ${choices.join(', ')}`)
  return found
}

function withoutEmpty<const T extends object>(fields: T): T {
  const hasContent = ([, value]: [string, unknown]) =>
    typeof value === 'object' ? Object.keys(value!).length > 0 : value !== undefined && value !== ''
  return Object.fromEntries(Object.entries(fields).filter(hasContent)) as T
}

function invalid(path: string, expected: string): Error {
  return new InvalidSchemaError(`invalid ${path}: expected ${expected}`)
}
