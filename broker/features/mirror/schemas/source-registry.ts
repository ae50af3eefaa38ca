// Connects to a source's schema registry: an external one by its URL, or a Weir cluster's own through its Kafka listener.

import { noop } from '../../../../src/lib/base/async.ts'
import { throwIf, weirError } from '../../../../src/lib/base/error-code.ts'
import type { KafkaSource } from '../../../../src/lib/kafka-client/kafka-source.ts'
import { checkMirrorRegistry } from '../../../../src/lib/metadata/mirror-checks.ts'
import { SOURCE_REGISTRY, type MirrorRegistry } from '../../../../src/lib/metadata/mirror.ts'
import type { RegistrySummary } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import type * as client from './registry-client.ts'

export const REGISTRY_TIMEOUT_MS = 10_000
/** No subject contains a control character. */
const NO_SUBJECTS = { prefix: '\n', deleted: false, deletedOnly: false, pageToken: '' }

export interface SourceRegistry {
  readonly schemas: client.SchemaRegistry
  /** Set if it is the built-in registry of a Weir source. */
  readonly call?: client.BrokerCall
  close(): void
}

let loaded: typeof client | undefined

/** Loading takes real time, so a simulation calls this before it starts. */
export async function loadRegistryClient(): Promise<typeof client> {
  return (loaded ??= await import('./registry-client.ts'))
}

export function callerOf(source: KafkaSource): client.BrokerCall {
  return (method, request) => source.call('any', method, request, REGISTRY_TIMEOUT_MS)
}

/** The caller closes the result, or aborts `signal`. Rejects with a WeirError if the settings are unusable. */
export async function openSourceRegistry(
  source: KafkaSource,
  registry: MirrorRegistry,
  signal?: AbortSignal
): Promise<SourceRegistry> {
  // A restored mirror has no secrets.
  throwIf(checkMirrorRegistry(registry))
  const { ca, cert, secrets, url, username } = registry
  const { builtinRegistry, externalRegistry } = await loadRegistryClient()
  signal?.throwIfAborted()
  if (url === SOURCE_REGISTRY.url)
    return { schemas: builtinRegistry(callerOf(source)), call: callerOf(source), close: noop }
  const schemas = externalRegistry({
    signal,
    url,
    ...(username !== '' && { user: username, password: secrets.password }),
    ...(secrets.token !== '' && { token: secrets.token }),
    ...(ca + cert !== '' && { tls: { ...(ca !== '' && { ca }), ...(cert !== '' && { cert, key: secrets.key }) } }),
    timeoutMs: REGISTRY_TIMEOUT_MS
  })
  return { schemas, close: () => schemas.close() }
}

/** Resolves with 0 if a built-in registry has never been written to. It is cheap enough to poll. */
export async function readRevision(call: client.BrokerCall): Promise<number> {
  const { error, revision = 0 } = await call(methods.schemas.listSubjects, NO_SUBJECTS)
  if (error !== null) throw weirError('INVALID_CONFIG', error.message)
  return revision
}

/**
 * Resolves with undefined if the registry's coordinator runs release 0.4. That is possible only for this cluster's
 * registry, not for the source's.
 */
export async function readSummary(call: client.BrokerCall): Promise<RegistrySummary | undefined> {
  const { error, summary } = await call(methods.schemas.listSubjects, { ...NO_SUBJECTS, withSummary: true })
  if (error !== null) throw weirError('INVALID_CONFIG', error.message)
  return summary ?? undefined
}
