// The command that lets users log in, changes their passwords, and removes them.

import { fault, type Fault } from '../../src/base/error-code.ts'
import type { MetadataImage } from '../../src/metadata/image.ts'
import type { MetadataRecord, ScramCredential, ScramMechanism } from '../../src/metadata/records.ts'
import { accept, type CommandResult } from './command-result.ts'

/** As in Kafka. */
const ITERATIONS_MIN = 4_096
const ITERATIONS_MAX = 16_384
const NAME_BYTES_MAX = 255
const USERS_MAX = 10_000
/** The size of a salt or key whose base64 form still fits in a metadata record. */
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

/** Of one user all changes are made, or none. */
export function alterUsers(image: MetadataImage, { users }: AlterUsers): CommandResult<readonly AlterUserResult[]> {
  const records: MetadataRecord[] = []
  const seen = new Set<string>()
  let left = USERS_MAX - image.users.size
  const reply = users.map((alteration): AlterUserResult => {
    const { remove, set, user } = alteration
    const isNew = !image.users.has(user) && set.length > 0
    const wrong = seen.has(user)
      ? fault('DUPLICATE_RESOURCE', `user ${user} is named twice`)
      : isNew && left <= 0
        ? fault('POLICY_VIOLATION', `there are ${USERS_MAX} users, the most there can be`)
        : alterationFault(image, alteration)
    seen.add(user)
    if (wrong !== undefined) return { user, fault: wrong }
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
    return fault('UNACCEPTABLE_CREDENTIAL', `the name of a user has ${bytes} bytes: 1 to ${NAME_BYTES_MAX}`)
  }
  // In Kafka's order: each deletion, then each credential.
  const seen = new Set<string>()
  for (const [index, mechanism] of [...remove, ...set.map((one) => one.mechanism)].entries()) {
    if (seen.has(mechanism)) return fault('DUPLICATE_RESOURCE', `a mechanism of user ${user} is named twice`)
    seen.add(mechanism)
    if (mechanism !== 'SCRAM-SHA-256' && mechanism !== 'SCRAM-SHA-512') {
      return fault('UNSUPPORTED_SASL_MECHANISM', `there is no mechanism ${mechanism}`, 'SCRAM-SHA-256 or SCRAM-SHA-512')
    }
    if (index < remove.length && image.users.get(user)?.has(mechanism) !== true) {
      return fault('RESOURCE_NOT_FOUND', `user ${user} does not log in by ${mechanism}`)
    }
    const iterations = set[index - remove.length]?.iterations
    if (iterations !== undefined && (iterations < ITERATIONS_MIN || iterations > ITERATIONS_MAX)) {
      return fault(
        'UNACCEPTABLE_CREDENTIAL',
        `${iterations} iterations: ${ITERATIONS_MIN} to ${ITERATIONS_MAX} are accepted`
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
      `a salt or key of user ${user} has ${longest} bytes, the limit is ${SECRET_BYTES_MAX}`
    )
  }
  return set.some(({ salt, serverKey, storedKey }) => salt === '' || serverKey === '' || storedKey === '')
    ? fault('UNACCEPTABLE_CREDENTIAL', `the credential of user ${user} is not whole`)
    : undefined
}
