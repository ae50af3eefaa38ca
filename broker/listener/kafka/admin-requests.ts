// Shared by the handlers of admin requests: the wait for the controller, and errors in the fields of Kafka's responses.

import type { Access } from '../../../src/access/authorizer.ts'
import { ok, refuseWith, WeirError, type Fault, type Result } from '../../../src/base/error-code.ts'
import type { MetadataImage } from '../../../src/metadata/image.ts'
import type { Random } from '../../../src/ports.ts'
import type { AdminCaller, AdminCalls } from '../../cluster/admin-calls.ts'

export interface AdminDependencies {
  readonly access: Access
  readonly calls: AdminCalls
  readonly random: Random
  readonly image: () => MetadataImage
}

const TIMEOUT_MS_MIN = 1_000

/** How long to wait for the controller, ms. Some clients send 0 and still expect the request to be carried out. */
export function adminTimeoutMs(timeoutMs: number): number {
  return Math.max(timeoutMs, TIMEOUT_MS_MIN)
}

/** For whom a request is forwarded, with the time-out that the request names. */
export function adminCaller({ principal }: Pick<AdminCaller, 'principal'>, timeoutMs: number): AdminCaller {
  return { principal, timeoutMs: adminTimeoutMs(timeoutMs) }
}

/** The response, or the fault that refused the whole call. Kafka's responses repeat that fault for each item. */
export async function resultOf<T>(call: Promise<T>): Promise<Result<T>> {
  try {
    return ok(await call)
  } catch (error) {
    if (!(error instanceof WeirError)) throw error
    return refuseWith(error.fault())
  }
}

interface Status {
  readonly code: number
  readonly message: string
  readonly hint: string
}

/** The message and the hint in one text. */
export function messageOf({ message, hint }: Fault): string {
  return hint === undefined || hint === '' ? message : `${message}; ${hint}`
}

/** The error fields of one item of a response. */
export function errorFields(of: Fault | Status | null | undefined): {
  readonly errorCode: number
  readonly errorMessage: string | null
} {
  if (of === null || of === undefined || of.code === 0) return { errorCode: 0, errorMessage: null }
  return { errorCode: of.code, errorMessage: messageOf(of) }
}

/** Groups responses about partitions by topic, as Kafka's messages do. */
export function byTopic<T extends { readonly topic: string }, Out>(
  partitions: readonly T[],
  answer: (partition: T) => Out
): readonly (readonly [string, readonly Out[]])[] {
  const answers = new Map<string, Out[]>()
  for (const partition of partitions) {
    const known = answers.get(partition.topic)
    if (known === undefined) answers.set(partition.topic, [answer(partition)])
    else known.push(answer(partition))
  }
  return [...answers]
}
