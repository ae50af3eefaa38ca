// One pass of the importer from a source's schema registry to this cluster's. A dry run only compares them.

import { yieldToEventLoop } from '../../../../src/lib/base/async.ts'
import type { RegistrySummary } from '../../../../src/lib/rpc/messages.ts'
import type { MirrorDependencies } from '../manager/managed-mirror.ts'
import type { CopiedVersions, CopyOptions, CopyRun } from './registry-client.ts'
import { loadRegistryClient, readSummary, type SourceRegistry } from './source-registry.ts'

type PassDependencies = Pick<MirrorDependencies, 'callRegistry' | 'timers'>

export interface RegistryPass extends CopiedVersions {
  readonly run: CopyRun
  /** Set if the source's registry is built in. */
  readonly summary: RegistrySummary | undefined
}

export async function passVersions(
  { callRegistry, timers }: PassDependencies,
  { call, schemas: source }: SourceRegistry,
  options: Pick<CopyOptions, 'dryRun' | 'equivalents' | 'isReplica' | 'signal'>
): Promise<RegistryPass> {
  const { builtinRegistry, CopyRun, copyVersions } = await loadRegistryClient()
  const summary = call && (await readSummary(call))
  const run = new CopyRun({
    ...options,
    source,
    isPeer: call !== undefined,
    target: builtinRegistry(callRegistry),
    pause: () => yieldToEventLoop(timers)
  })
  return { ...(await copyVersions(run)), run, summary }
}

/** Continues a pass with the global configuration, and those of the selected subjects. */
export async function passConfigs(
  { callRegistry }: PassDependencies,
  { local, run: { options }, subjects, summary }: RegistryPass,
  isSelected: (subject: string) => boolean = () => true
): Promise<CopyRun> {
  const { copyConfigs, CopyRun } = await loadRegistryClient()
  // A built-in registry can list its configurations, which saves requests, and finds those of subjects without versions.
  const own = summary && (await readSummary(callRegistry))
  const configured = summary && [...summary.configuredSubjects, ...(own?.configuredSubjects ?? [])]
  const run = new CopyRun({ ...options, targetGlobalFields: own?.globalConfigFields })
  await copyConfigs(run, { local, subjects: new Set((configured ?? [...subjects]).filter(isSelected)) })
  return run
}
