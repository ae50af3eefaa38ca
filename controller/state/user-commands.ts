// The command that creates, changes and deletes the SCRAM credentials of users.

import { fault, type Fault } from '../../src/lib/base/error-code.ts'
import { StringSet } from '../../src/lib/base/string-map.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import type { MetadataRecord, ScramCredential, ScramMechanism } from '../../src/lib/metadata/records.ts'
import { accept, type CommandResult } from './command-result.ts'

/** The allowed range of SCRAM iterations, which is the same as in Kafka. */
const ITERATIONS_MIN = 4_096
const ITERATIONS_MAX = 16_384
const NAME_BYTES_MAX = 255
const USERS_MAX = 10_000
/** The maximum size of a salt or key, chosen so that its base64 encoding fits in a metadata record. */
const SECRET_BYTES_MAX = 24_573

export interface UserAlteration {
  readonly user: string
  readonly set: readonly (ScramCredential & { readonly mechanism: string })[]
  readonly remove: readonly string[]
}

export interface AlterUsers {
  readonly kind: 'alterUsers'
  readonly users: readonly UserAlteration[]
}

export interface AlterUserResult {
  readonly user: string
  readonly fault: Fault | undefined
}

/** Alters credentials. The changes for each user are applied atomically. */
export function alterUsers(image: MetadataImage, { users }: AlterUsers): CommandResult<readonly AlterUserResult[]> {
  const records: MetadataRecord[] = []
  const seen = new StringSet()
  let left = USERS_MAX - image.users.size
  const reply = users.map((alteration): AlterUserResult => {
    const { remove, set, user } = alteration
    const isNew = !image.users.has(user) && set.length > 0
    const problem = seen.has(user)
      ? fault('DUPLICATE_RESOURCE', `user ${user} appears more than once in the request`)
      : isNew && left <= 0
        ? fault('POLICY_VIOLATION', `the cluster has reached the limit of ${USERS_MAX} users`)
        : alterationFault(image, alteration)
    seen.add(user)
    if (problem !== undefined) return { user, fault: problem }
    if (isNew) left--
    for (const mechanism of remove) {
      records.push({ kind: 'removeCredential', user, mechanism: mechanism as ScramMechanism })
    }
    for (const { iterations, mechanism, salt, serverKey, storedKey } of set) {
      records.push({
        kind: 'credential',
        user,
        mechanism: mechanism as ScramMechanism,
        iterations,
        salt,
        storedKey,
        serverKey
      })
    }
    return { user, fault: undefined }
  })
  return accept(reply, records)
}

function alterationFault(image: MetadataImage, { remove, set, user }: UserAlteration): Fault | undefined {
  const bytes = Buffer.byteLength(user)
  if (bytes === 0 || bytes > NAME_BYTES_MAX) {
    return fault('UNACCEPTABLE_CREDENTIAL', `the user name has ${bytes} bytes, expected 1 to ${NAME_BYTES_MAX}`)
  }
  // Validate in the same order as Kafka: deletions first, then new credentials.
  const seen = new Set<string>()
  for (const [index, mechanism] of [...remove, ...set.map((one) => one.mechanism)].entries()) {
    if (seen.has(mechanism)) return fault('DUPLICATE_RESOURCE', `a mechanism appears more than once for user ${user}`)
    seen.add(mechanism)
    if (mechanism !== 'SCRAM-SHA-256' && mechanism !== 'SCRAM-SHA-512') {
      return fault(
        'UNSUPPORTED_SASL_MECHANISM',
        `unsupported mechanism ${mechanism}`,
        'use SCRAM-SHA-256 or SCRAM-SHA-512'
      )
    }
    if (index < remove.length && image.users.get(user)?.has(mechanism) !== true) {
      return fault('RESOURCE_NOT_FOUND', `user ${user} has no ${mechanism} credential`)
    }
    const iterations = set[index - remove.length]?.iterations
    if (iterations !== undefined && (iterations < ITERATIONS_MIN || iterations > ITERATIONS_MAX)) {
      return fault(
        'UNACCEPTABLE_CREDENTIAL',
        `invalid iteration count ${iterations}: expected ${ITERATIONS_MIN} to ${ITERATIONS_MAX}`
      )
    }
  }
  const longest = Math.max(
    ...set
      .flatMap(({ salt, serverKey, storedKey }) => [salt, serverKey, storedKey])
      .map((text) => Buffer.byteLength(text, 'base64'))
  )
  if (longest > SECRET_BYTES_MAX) {
    return fault(
      'UNACCEPTABLE_CREDENTIAL',
      `a salt or key of user ${user} is ${longest} bytes long, but the limit is ${SECRET_BYTES_MAX}`
    )
  }
  return set.some(({ salt, serverKey, storedKey }) => salt === '' || serverKey === '' || storedKey === '')
    ? fault('UNACCEPTABLE_CREDENTIAL', `the credential of user ${user} has an empty salt or key`)
    : undefined
}
