// Derives the GUID of a schema as Confluent's registry does, and finds schemas by it. Records carry GUIDs, and only
// imported ones are stored, so the derivation must never change.

import { createHash } from 'node:crypto'

import { yieldToEventLoop } from '../../../src/lib/base/async.ts'
import { byText } from '../../../src/lib/base/compare.ts'
import type { SchemaContract, SchemaRule } from '../../../src/lib/schema/contract-types.ts'
import { RULE_PHASES } from '../../../src/lib/schema/contract.ts'
import type { SchemaReference } from '../../../src/lib/schema/types.ts'
import { storedContract } from './contracts.ts'
import { ID_BYTES, storedBytes, type RegistryState } from './registry-state.ts'
import type { RequestScope } from './request-scope.ts'
import { BODY_HEADER_BYTES } from './schema-body.ts'

/** The amount of stored schemas that a scan reads per event loop iteration. */
export const SLICE_BYTES = 512 * 1024
const PRESENT = '\u0001'

export function isGuid(text: string): boolean {
  return /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/.test(text)
}

export function deriveGuid(
  text: string | Uint8Array,
  references: readonly SchemaReference[],
  { metadata, ruleSet }: SchemaContract
): string {
  const hash = createHash('md5').update(text)
  for (const { name, subject, version } of references)
    hash.update(name + subject).update(version.toString(16).padStart(8, '0'), 'hex')
  if (metadata !== undefined) {
    const { properties, sensitive = [], tags } = metadata
    hash.update(PRESENT + joinMap(tags) + joinMap(properties) + sensitive.join(''))
  }
  if (ruleSet !== undefined) {
    const rules = RULE_PHASES.flatMap((phase) => ruleSet[phase] ?? [])
    hash.update(PRESENT + rules.map(joinRule).join('') + (ruleSet.enableAt ?? ''))
  }
  return hash.digest('hex').replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
}

function joinRule({ disabled, doc, expr, kind, mode, name, onFailure, onSuccess, params, tags, type }: SchemaRule) {
  const texts = [name, doc, kind, mode, type, tags?.join(''), joinMap(params), expr, onSuccess, onFailure]
  return texts.join('') + (disabled === true ? PRESENT : '')
}

function joinMap(map: Readonly<Record<string, string | readonly string[]>> = {}): string {
  return Object.entries(map)
    .sort(([a], [b]) => byText(a, b))
    .flat(2)
    .join('')
}

/** Returns the GUID that an id is served with, and then those that it had before. */
export function guidsOf(state: RegistryState, id: number): readonly string[] {
  if (!state.hasText(id)) return []
  const { body, guids, references } = state.schemas.get(id)!
  return guids ?? [deriveGuid(body.bytes.subarray(BODY_HEADER_BYTES), references, storedContract(state, id))]
}

/** Brings the index up to date. That is left to lookups, so that loading the registry hashes nothing. */
export async function indexGuids({ requester, state, timers }: RequestScope): Promise<void> {
  const pending = (state.unindexedIds ??= new Set(state.schemas.keys()))
  let bytes = 0
  for (const id of pending) {
    pending.delete(id)
    for (const guid of guidsOf(state, id)) state.idsByGuidCode.add(codeOf(guid), id)
    bytes += ID_BYTES + storedBytes(state.schemas.get(id)!)
    if (bytes < SLICE_BYTES) continue
    bytes = 0
    await yieldToEventLoop(timers)
    requester.checkWanted()
  }
}

/** Requires `indexGuids`. The ids that only used to have the GUID come last. */
export function idsWithGuid(state: RegistryState, guid: string): readonly number[] {
  return Array.from(state.idsByGuidCode.get(codeOf(guid)), (id) => ({ id, age: guidsOf(state, id).indexOf(guid) }))
    .filter(({ age }) => age >= 0)
    .sort((a, b) => a.age - b.age || a.id - b.id)
    .map(({ id }) => id)
}

function codeOf(guid: string): number {
  return Number.parseInt(guid.slice(0, 7), 16)
}
