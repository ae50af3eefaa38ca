// Copies the compatibility level and the other configuration of the registry and of each subject.

import type { RegistryConfig } from '../registry-types.ts'
import { unlessMissing, visitAll, type CopyRun } from './copy-run.ts'
import type { CopiedVersions } from './copy-versions.ts'

const FIELDS = ['compatibility', 'normalize', 'compatibilityPolicy'] as const
const GLOBAL_DEFAULTS: RegistryConfig = { compatibility: 'BACKWARD', normalize: false, compatibilityPolicy: 'STRICT' }

/** Takes one request to each registry per subject, because the REST API cannot list configurations. */
export async function copyConfigs(run: CopyRun, { local, subjects }: CopiedVersions): Promise<void> {
  const keepsGlobal = !run.options.isReplica && local.length > 0
  await visitAll(['', ...subjects], (subject) =>
    run.attempt('rejected', { subject }, () => copyConfig(run, subject, keepsGlobal && subject === ''))
  )
}

async function copyConfig(run: CopyRun, subject: string, isKept: boolean): Promise<void> {
  const { dryRun = false, isReplica, source, target } = run.options
  const [scope, defaults] = subject === '' ? [{}, GLOBAL_DEFAULTS] : [{ subject }, undefined]
  const { unsupported = [], ...original } = (await unlessMissing(source.getConfig(scope))) ?? {}
  const copy = (await unlessMissing(target.getConfig(scope))) ?? {}
  if (unsupported.length > 0) {
    run.warn('unsupported', { subject }, `the copied configuration has no ${unsupported.join(' or ')}`)
  }
  const isSet = (field: (typeof FIELDS)[number]) => original[field] !== undefined
  const changed = FIELDS.filter(
    (field) =>
      (isReplica || isSet(field)) && (original[field] ?? defaults?.[field]) !== (copy[field] ?? defaults?.[field])
  )
  if (changed.length === 0) return
  if (isKept) {
    const values = changed.map((field) => `${field}=${original[field]}`).join(', ')
    return run.warn(
      'local',
      { subject },
      `the global ${values} is not copied, because the target has schemas of its own`
    )
  }
  if (!dryRun && !changed.every(isSet)) await target.deleteConfig(scope)
  if (!dryRun && FIELDS.some(isSet)) await target.setConfig(original, scope)
  run.result.levels++
}
