// Connects to a source's schema registry, and words what an import from it has found.

import { throwIf } from '../../../src/base/error-code.ts'
import { checkMirrorRegistry } from '../../../src/metadata/mirror-checks.ts'
import type { MirrorRegistry } from '../../../src/metadata/mirror.ts'
import type { MirrorProblem } from '../../../src/rpc/messages.ts'
import { problem, type Findings } from '../manager/problems.ts'
import type { ExternalRegistry, ImportProblem, ImportResult } from './registry-client.ts'

export const REGISTRY_TIMEOUT_MS = 10_000
const PROBLEMS_MAX = 100

export interface SchemaFindings extends Findings {
  /** The number of versions that are the same on both sides, if they were compared. */
  readonly schemaVersions?: number | undefined
}

/** The caller closes the client, or aborts `signal`. Rejects with a WeirError if the settings are unusable. */
export async function openSourceRegistry(registry: MirrorRegistry, signal?: AbortSignal): Promise<ExternalRegistry> {
  // A restored mirror has no secrets.
  throwIf(checkMirrorRegistry(registry))
  const { ca, cert, secrets, url, username } = registry
  const { externalRegistry } = await import('./registry-client.ts')
  signal?.throwIfAborted()
  return externalRegistry({
    signal,
    url,
    ...(username !== '' && { user: username, password: secrets.password }),
    ...(secrets.token !== '' && { token: secrets.token }),
    ...(ca + cert !== '' && { tls: { ...(ca !== '' && { ca }), ...(cert !== '' && { cert, key: secrets.key }) } }),
    timeoutMs: REGISTRY_TIMEOUT_MS
  })
}

export function schemaProblem(text: string, needsAction = false): MirrorProblem {
  return problem('schemas', `schemas: ${text}`, { needsAction })
}

export function findingsOf({ imported, problems, unchanged, warnings }: ImportResult): SchemaFindings {
  return { schemaVersions: imported + unchanged, problems: listed(problems, true), warnings: listed(warnings, false) }
}

function listed(all: readonly ImportProblem[], needsAction: boolean): MirrorProblem[] {
  const texts = all.slice(0, PROBLEMS_MAX).map(({ message }) => message)
  if (all.length > PROBLEMS_MAX) texts.push(`${all.length - PROBLEMS_MAX} more are not listed`)
  return texts.map((text) => schemaProblem(text, needsAction))
}
