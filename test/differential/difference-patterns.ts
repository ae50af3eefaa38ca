// Predicates with which the intended differences recognise themselves.

import { errorName, type ErrorName } from '../../src/base/error-code.ts'
import type { Difference } from './compare.ts'
import { identityOf } from './fields.ts'
import { isStruct, toJson, type Exchange, type Struct } from './script.ts'

export function nameOf(element: unknown): unknown { return isStruct(element) ? element['name'] : undefined }

/** The error of the innermost of `parents` that has one. */
export function errorAt(parents: readonly Struct[]): ErrorName | undefined {
  const code = parents.find((parent) => 'errorCode' in parent)?.['errorCode']
  return code === undefined ? undefined : errorName(code as number)
}

/** Whether the difference lies in an item for which the brokers report these errors. */
export function hasErrors({ kafkaParents, weirParents }: Difference, kafka: ErrorName, weir: ErrorName): boolean {
  return errorAt(kafkaParents) === kafka && errorAt(weirParents) === weir
}

/** Every struct in `value`, at any depth. */
export function structsIn(value: unknown): Struct[] {
  if (Array.isArray(value)) return value.flatMap(structsIn)
  return isStruct(value) ? [value, ...Object.values(value).flatMap(structsIn)] : []
}

/** Whether a list in `request` names something twice. */
export function hasRepeats(request: Struct): boolean {
  return structsIn(request).flatMap((struct) => Object.values(struct)).some((list) => Array.isArray(list)
    && new Set(list.map((one) => toJson(isStruct(one) ? identityOf(one) : one))).size < list.length)
}

export function lastApiOf(history: readonly Exchange[]): string | undefined {
  const step = history.at(-1)?.step
  return step !== undefined && 'api' in step ? step.api : undefined
}
