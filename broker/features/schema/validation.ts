// Validates the fields of requests, and checks the limits on the registry's size.

import { quote } from '../../../src/lib/schema/errors.ts'
import type { SchemaReference } from '../../../src/lib/schema/types.ts'
import { schemaBytes } from './registry-state.ts'
import { Rejection, type RejectionReason } from './rejection.ts'
import type { RequestScope } from './request-scope.ts'

export const LATEST = -1
export const INT32_MAX = 2 ** 31 - 1
/** The same as for the resource name of an ACL. */
const NAME_BYTES_MAX = 1_024
/** A lone surrogate or a byte order mark would not survive the round trip through UTF-8. */
const FORBIDDEN = /[\p{Cc}\p{Cs}\uFEFF]/u

export function checkName(reason: RejectionReason, noun: string, name: string): void {
  const bytes = Buffer.byteLength(name)
  if (bytes === 0 || bytes > NAME_BYTES_MAX) {
    throw new Rejection(reason, `${noun} ${quote(name)} has ${bytes} bytes, expected 1 to ${NAME_BYTES_MAX}`)
  }
  if (FORBIDDEN.test(name)) throw new Rejection(reason, `${noun} ${quote(name)} contains a control character`)
}

export function checkSubject(subject: string): void {
  checkName('invalidSubject', 'subject', subject)
  // A context has ids of its own, so treating it as part of the name would give wrong answers.
  if (subject.startsWith(':.')) {
    throw new Rejection('invalidSubject', `subject ${quote(subject)} names a context, and contexts are not supported`)
  }
}

export function checkVersion(version: number): void {
  if (version === LATEST || (version >= 1 && version <= INT32_MAX)) return
  throw new Rejection('invalidVersion', `invalid version ${version}: expected 1 to ${INT32_MAX}, or -1 for the latest`)
}

/** Ignores case. */
export function parseChoice<T extends string>(
  reason: RejectionReason,
  noun: string,
  choices: readonly T[],
  text: string
): T {
  const found = choices.find((choice) => choice.length === text.length && choice === text.toUpperCase())
  if (found !== undefined) return found
  throw new Rejection(reason, `invalid ${noun} ${quote(text)}: expected one of ${choices.join(', ')}`)
}

export function checkSchemaSize({ config }: RequestScope, text: string, references: readonly SchemaReference[]): void {
  const bytes = schemaBytes(Buffer.byteLength(text), references)
  const max = config['schema.registry.max.schema.bytes']
  if (bytes <= max) return
  throw new Rejection('tooLarge', `the schema has ${bytes} bytes, more than schema.registry.max.schema.bytes=${max}`)
}

export function checkMemory(scope: RequestScope, addedBytes: number): void {
  if (addedBytes > 0) checkCapacity(scope, 'schema.registry.max.bytes', scope.state.bytes + addedBytes, 'bytes')
}

/** Rejects a change after which the registry would have `count` of `noun`, if that exceeds `factor` × the setting. */
export function checkCapacity(
  { config }: RequestScope,
  setting: `schema.registry.max.${'bytes' | 'versions'}`,
  count: number,
  noun: string,
  factor = 1
): void {
  if (count <= factor * config[setting]) return
  const limit = `${factor === 1 ? '' : `${factor} times `}${setting}=${config[setting]}`
  throw new Rejection('notPermitted', `the registry would have ${count} ${noun}, more than ${limit}; raise the setting`)
}
