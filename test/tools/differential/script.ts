// The data format of a conversation: steps that can be run against any broker, and the outcome of each step.
//
// A script does not depend on the broker or the run. Its resource names begin with the placeholder prefix `OWN`, and
// broker-generated ids are replaced by symbols (see normalize.ts). A script can therefore be stored, replayed, and
// shortened by removing steps.

import type { Api } from '../../../src/lib/kafka/api.ts'
import type { Shape, FieldType } from '../../../src/lib/kafka/schema.ts'
import { APIS } from '../../unit/src/lib/kafka/apis.ts'

/** The prefix of every name in a script. Each run replaces it with a unique prefix of the same length. */
export const OWN = 'own-name-'

export type Struct = Readonly<Record<string, unknown>>

/**
 * - `send` waits for the response.
 * - `start` leaves the request pending; a `receive` step waits for its response.
 * - `tell` expects no response.
 * - `poll` repeats a read-only request until the broker's state has settled.
 * - `retry` repeats a request for as long as it fails with CONCURRENT_TRANSACTIONS.
 */
export type RequestKind = 'send' | 'start' | 'tell' | 'poll' | 'retry'

export interface RequestStep {
  readonly id: number
  readonly kind: RequestKind
  /** The connection name, as `user#number`. The connection is opened on first use, and reopened after it is closed. */
  readonly connection: string
  readonly api: string
  readonly version: number
  readonly request: Struct
}

export type ScriptStep =
  | RequestStep
  | { readonly id: number; readonly kind: 'receive'; readonly of: number }
  | { readonly id: number; readonly kind: 'close'; readonly connection: string }
  | { readonly id: number; readonly kind: 'sleep'; readonly ms: number }

/** A normalized response, or the reason why there was no response. Null for a step that expects no response. */
export type StepOutcome = Struct | 'connection closed' | 'no response' | null

export interface Exchange {
  readonly step: ScriptStep
  readonly outcome: StepOutcome
}

/** A recorded sequence of requests and Kafka's responses to them. */
export interface Recording {
  readonly seed: number
  readonly generator: string
  readonly exchanges: readonly Exchange[]
}

export function apiNamed(name: string): Api {
  const found = APIS.find((api) => api.name === name)
  if (found === undefined) throw new Error(`unknown API ${name}`)
  return found
}

/** Returns the step that sent the request of `step`. This is `step` itself, unless `step` is a `receive` step. */
export function requestOf(step: ScriptStep, steps: readonly ScriptStep[]): RequestStep | undefined {
  const found = step.kind === 'receive' ? steps.find(({ id }) => id === step.of) : step
  return found !== undefined && 'request' in found ? found : undefined
}

export function isStruct(value: unknown): value is Struct {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Uint8Array)
}

/** Returns a copy of `value` without the fields that `version` lacks. */
export function inVersion(value: unknown, shape: Shape, version: number): unknown {
  if (Array.isArray(value)) return value.map((one) => inVersion(one, shape, version))
  if (!isStruct(value)) return value
  const shapeOf = (type: FieldType): Shape | undefined =>
    type.kind === 'list' ? shapeOf(type.of) : type.kind === 'struct' ? type.shape : undefined
  return Object.fromEntries(
    Object.entries(shape).flatMap(
      ([
        name,
        {
          traits: { first, last, type }
        }
      ]) => {
        if (version < first || version > last || name === 'throttleTimeMs') return []
        const inner = shapeOf(type)
        return [[name, inner === undefined ? value[name] : inVersion(value[name], inner, version)]]
      }
    )
  )
}

/** Serializes a value as JSON, preserving byte arrays. */
export function toJson(value: unknown): string {
  return JSON.stringify(value, function (this: Struct, key, converted: unknown) {
    const original = this[key]
    return original instanceof Uint8Array ? { $bytes: Buffer.from(original).toString('latin1') } : converted
  })
}

export function fromJson(text: string): unknown {
  return JSON.parse(text, (_key, value: unknown) =>
    isStruct(value) && typeof value['$bytes'] === 'string' ? Buffer.from(value['$bytes'], 'latin1') : value
  )
}
