// Checks that a mirror can follow a schema registry, without changing anything.

import { withTimeout, yieldToEventLoop } from '../../../src/base/async.ts'
import { weirError } from '../../../src/base/error-code.ts'
import { printable } from '../../../src/base/printable.ts'
import type { MirrorRegistry } from '../../../src/metadata/mirror.ts'
import { resultOf } from '../../cluster/admin-calls.ts'
import type { MirrorDependencies } from '../manager/managed-mirror.ts'
import { findingsOf, openSourceRegistry, type SchemaFindings } from './source-registry.ts'

/** Rejects if the registry cannot be read, or if following it would delete or replace this cluster's own schemas. */
export async function previewSchemas(
  deps: MirrorDependencies,
  name: string,
  registry: MirrorRegistry,
  waitMs: number
): Promise<SchemaFindings> {
  const { builtinRegistry, CopyRun, copyVersions } = await import('./registry-client.ts')
  const source = await openSourceRegistry(registry)
  const pause = () => yieldToEventLoop(deps.timers)
  const run = new CopyRun({ source, target: builtinRegistry(deps.callRegistry), isReplica: false, dryRun: true, pause })
  const late = () => weirError('REQUEST_TIMED_OUT', `the comparison did not finish within ${waitMs} ms`)
  const read = await resultOf(withTimeout(deps.timers, copyVersions(run), waitMs, late)).finally(() => source.close())
  // A client would take the original code for a failure of this cluster.
  if (!read.ok) {
    throw weirError(
      'INVALID_CONFIG',
      `cannot follow the schema registry at ${source.url}: ${printable(read.fault.message)}`,
      'check its credentials, and that the brokers of this cluster can reach it'
    )
  }
  const [local] = read.value.local
  const clash =
    run.result.problems.find(({ code }) => code === 'conflict')?.message ??
    (local && `the source lacks version ${local.version} of subject ${JSON.stringify(local.subject)}`)
  if (clash === undefined || deps.image().mirrors.get(name)?.registry?.url === registry.url)
    return findingsOf(run.result)
  throw weirError(
    'POLICY_VIOLATION',
    `cannot follow the schema registry at ${source.url}, because this cluster has other schemas: ${printable(clash)}`,
    'use a cluster with an empty registry, or copy what does not conflict with `weir schema import`'
  )
}
