// Helpers for the admin request handlers. They compute controller timeouts and fill in the error fields of responses.

import type { Access } from '../../../src/lib/access/authorizer.ts'
import { type Fault } from '../../../src/lib/base/error-code.ts'
import { getOrCreate } from '../../../src/lib/base/maps.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { Random } from '../../../src/lib/ports.ts'
import type { AdminCaller, AdminCalls } from '../../cluster/admin-calls.ts'

export interface AdminDependencies {
  readonly access: Access
  readonly calls: AdminCalls
  readonly random: Random
  readonly image: () => MetadataImage
}

const TIMEOUT_MS_MIN = 1_000

/**
 * Returns how long to wait for the controller. Some clients send a timeout of 0 and still expect the request to run.
 */
export function adminTimeoutMs(timeoutMs: number): number {
  return Math.max(timeoutMs, TIMEOUT_MS_MIN)
}

/** Returns the principal and timeout with which a request is forwarded to the controller. */
export function adminCaller({ principal }: Pick<AdminCaller, 'principal'>, timeoutMs: number): AdminCaller {
  return { principal, timeoutMs: adminTimeoutMs(timeoutMs), via: 'kafka' }
}

interface ItemStatus {
  readonly code: number
  readonly message: string
  readonly hint: string
}

/** Joins an error's message and hint into one string. */
export function messageOf({ message, hint }: Fault): string {
  return hint === undefined || hint === '' ? message : `${message}; ${hint}`
}

/** Converts an error, or its absence, into the `errorCode` and `errorMessage` fields of a Kafka response. */
export function errorFields(of: Fault | ItemStatus | null | undefined): {
  readonly errorCode: number
  readonly errorMessage: string | null
} {
  if (of === null || of === undefined || of.code === 0) return { errorCode: 0, errorMessage: null }
  return { errorCode: of.code, errorMessage: messageOf(of) }
}

/** Maps each partition to a result and groups the results by topic, as Kafka responses require. */
export function byTopic<T extends { readonly topic: string }, Out>(
  partitions: readonly T[],
  toResult: (partition: T) => Out
): readonly (readonly [string, readonly Out[]])[] {
  const results = new Map<string, Out[]>()
  for (const partition of partitions) {
    getOrCreate(results, partition.topic, () => []).push(toResult(partition))
  }
  return [...results]
}
