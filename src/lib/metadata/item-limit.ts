// Limits the size of an admin request: the number of its items, and the metadata that it produces.

import { ErrorCode, fault, WeirError, weirError, type Fault } from '../base/error-code.ts'

export const COMMAND_ITEMS_MAX = 1_000
/** The maximum number of partitions per topic and per command. At this limit, the Raft entry is about 1 MiB. */
export const PARTITIONS_MAX = 10_000
/** The maximum number of settings that a request lists for one topic, group or broker. */
export const RESOURCE_SETTINGS_MAX = 5_000
/**
 * The maximum size of one command's Raft entry. It must stay below 8 MiB, because a larger entry causes a fatal error
 * in the Raft store.
 */
export const COMMAND_BYTES_MAX = 7 * 1024 * 1024

/** Returns an error if a command's records are too large for one Raft entry. */
export function checkCommandBytes(bytes: number): Fault | undefined {
  if (bytes <= COMMAND_BYTES_MAX) return undefined
  return fault(
    'INVALID_REQUEST',
    `the request produces ${bytes} bytes of metadata, the limit is ${COMMAND_BYTES_MAX}`,
    'split it into smaller requests'
  )
}

/** Recognizes the error of `checkCommandBytes`, which has no code of its own in any release. */
export function isCommandTooLarge(error: unknown): boolean {
  const isInvalid = error instanceof WeirError && error.code === ErrorCode.INVALID_REQUEST
  return isInvalid && /^the request produces \d+ bytes of metadata/.test(error.message)
}

/** Returns an error if a resource lists too many settings to validate. Such a list has unknown or repeated names. */
export function checkSettingCount(count: number): Fault | undefined {
  if (count <= RESOURCE_SETTINGS_MAX) return undefined
  return fault('INVALID_CONFIG', `too many settings for one resource: ${count} (limit ${RESOURCE_SETTINGS_MAX})`)
}

/** Throws INVALID_REQUEST if there are more than COMMAND_ITEMS_MAX items. */
export function checkItemCount(items: readonly unknown[]): void {
  if (items.length <= COMMAND_ITEMS_MAX) return
  throw weirError(
    'INVALID_REQUEST',
    `the request has ${items.length} items, the limit is ${COMMAND_ITEMS_MAX}`,
    'split it into smaller requests'
  )
}
