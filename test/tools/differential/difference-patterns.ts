// Helpers for the `allows` predicates of the intended differences.

import { errorName, type ErrorName } from '../../../src/lib/base/error-code.ts'
import type { Difference } from './compare.ts'
import { identityOf } from './fields.ts'
import { isStruct, toJson, type Exchange, type Struct } from './script.ts'

export function nameOf(element: unknown): unknown {
  return isStruct(element) ? element['name'] : undefined
}

/** Returns the error of the innermost struct in `parents` that has an error code. */
export function errorAt(parents: readonly Struct[]): ErrorName | undefined {
  const code = parents.find((parent) => 'errorCode' in parent)?.['errorCode']
  return code === undefined ? undefined : errorName(code as number)
}

/**
 * Checks the error codes of the response item that differs. Returns true if Kafka's error is `kafka` and Weir's error
 * is one of `weir`.
 */
export function hasErrors({ kafkaParents, weirParents }: Difference, kafka: ErrorName, ...weir: ErrorName[]): boolean {
  return errorAt(kafkaParents) === kafka && weir.some((error) => errorAt(weirParents) === error)
}

/** Returns every struct in `value`, at any depth. */
export function structsIn(value: unknown): Struct[] {
  if (Array.isArray(value)) return value.flatMap(structsIn)
  return isStruct(value) ? [value, ...Object.values(value).flatMap(structsIn)] : []
}

/**
 * Finds the response item on which Weir and Kafka disagree. Returns the request entries that have the same name as that
 * item, together with all structs nested in those entries.
 */
export function sentFor({ request, kafkaParents }: Difference): Struct[] {
  const item = kafkaParents.find((parent) => 'errorCode' in parent) ?? {}
  const field = ['name', 'resourceName'].find((one) => one in item)
  return field === undefined ? [] : structsIn(structsIn(request).filter((one) => one[field] === item[field]))
}

/**
 * True if the request lists an item twice, and the two responses differ only in how often or where they list that item.
 */
export function isCausedByDuplicate({ request, kafka, weir, kafkaParents, weirParents }: Difference): boolean {
  const element = kafka ?? weir
  if ((kafka !== undefined && weir !== undefined) || !isStruct(element)) return false
  const other = structsIn((kafka === undefined ? kafkaParents : weirParents).at(-1))
  if (!other.some((one) => toJson(identityOf(one)) === toJson(identityOf(element)))) return false
  const lists = structsIn(request)
    .flatMap((struct) => Object.values(struct))
    .filter(Array.isArray)
  const repeated = new Set(
    lists.flatMap((list) =>
      list
        .flatMap((one: unknown) => (isStruct(one) ? identityOf(one) : [one]))
        .filter((name, index, names) => names.indexOf(name) < index)
    )
  )
  return [element, ...kafkaParents].flatMap(identityOf).some((name) => repeated.has(name))
}

/** A request and Kafka's response. */
export interface RecordedCall {
  readonly api: string
  readonly request: Struct
  readonly response: Struct
}

export function callsOf(history: readonly Exchange[], ...apis: readonly string[]): RecordedCall[] {
  return history.flatMap(({ step, outcome }) =>
    'api' in step && apis.includes(step.api) && isStruct(outcome)
      ? [{ api: step.api, request: step.request, response: outcome }]
      : []
  )
}

export function lastApiOf(history: readonly Exchange[]): string | undefined {
  const step = history.at(-1)?.step
  return step !== undefined && 'api' in step ? step.api : undefined
}

/** Returns a Fetch request and the earlier requests of its session, whose partitions the broker remembers. */
export function sessionRequests(request: Struct, history: readonly Exchange[]): Struct[] {
  if (Number(request['sessionEpoch']) <= 0) return [request]
  const earlier = callsOf(history, 'Fetch').filter(({ response }) => response['sessionId'] === request['sessionId'])
  return [...earlier.map((call) => call.request), request]
}

/** True if `within` sets or describes a byte rate or connection rate quota that is not an integer. */
export function hasFractionalRate(within: unknown): boolean {
  return structsIn(within).some(
    ({ key, value, remove }) => /(byte|creation)_rate$/.test(String(key)) && remove !== true && !Number.isInteger(value)
  )
}
