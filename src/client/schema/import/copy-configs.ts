// Copies the compatibility level and the other configuration of the registry and of each subject.

import { BASIC_CONFIG_FIELDS, CONFIG_FIELDS, CONTRACT_CONFIG_FIELDS, pickFields } from '../../../lib/schema/contract.ts'
import type { RegistryConfig } from '../registry-types.ts'
import { hasRules, needsKeys, NO_KEYS, storesContracts, UNTIL_FINALIZED } from './copy-contracts.ts'
import { unlessMissing, visitAll, type CopyRun } from './copy-run.ts'
import type { CopiedVersions } from './copy-versions.ts'

const GLOBAL_DEFAULTS: RegistryConfig = {
  compatibility: 'BACKWARD',
  normalize: false,
  compatibilityPolicy: 'STRICT',
  validateNewSchemas: true
}

/** Takes one request to each registry per subject, because the REST API cannot list configurations. */
export async function copyConfigs(run: CopyRun, { local, subjects }: Omit<CopiedVersions, 'lastId'>): Promise<void> {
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
  const ruleSets = (['defaultRuleSet', 'overrideRuleSet'] as const).filter(
    (field) => hasRules(original[field]) || unsupported.includes(field)
  )
  // Without its rules, a producer would write what the source forbids.
  const report = (code: 'local' | 'unsupported', lost: readonly string[], text: string) => {
    if (lost.length > 0)
      run[ruleSets.some((field) => lost.includes(field)) ? 'failRules' : 'warn'](code, { subject }, text)
  }
  report('unsupported', unsupported, `the copied configuration has no ${unsupported.join(' or ')}`)
  if (run.options.isPeer !== true && ruleSets.some((field) => needsKeys(original[field])))
    run.fail('unsupported', { subject }, `configuration: ${NO_KEYS}`)
  const isChanged = (field: (typeof CONFIG_FIELDS)[number]) =>
    (isReplica || original[field] !== undefined) &&
    JSON.stringify(original[field] ?? defaults?.[field]) !== JSON.stringify(copy[field] ?? defaults?.[field])
  const newer = CONTRACT_CONFIG_FIELDS.filter(isChanged)
  const isWhole = newer.length === 0 || (await storesContracts(target))
  if (!isWhole) report('unsupported', newer, `the copied configuration has no ${newer.join(' or ')} ${UNTIL_FINALIZED}`)
  const fields = isWhole ? CONFIG_FIELDS : BASIC_CONFIG_FIELDS
  const changed = fields.filter(isChanged)
  if (changed.length === 0) return
  if (isKept) {
    const values = changed.map((field) => {
      const value = original[field]
      return typeof value === 'object' ? field : `${field}=${value}`
    })
    return report(
      'local',
      changed,
      `the global ${values.join(', ')} is not copied, because the target has schemas of its own`
    )
  }
  const isSet = (field: (typeof changed)[number]) =>
    subject === '' ? run.options.targetGlobalFields?.includes(field) === true : copy[field] !== undefined
  if (changed.some(isSet)) run.overwrittenConfigs.add(subject)
  const lacked = dryRun ? ruleSets.filter((field) => changed.includes(field)) : []
  if (lacked.length > 0)
    run.postpone(
      'rules',
      { subject },
      `the ${subject === '' ? 'global ' : ''}configuration here lacks the source's ${lacked.join(' and ')}`
    )
  const wanted = pickFields(original, fields)
  // One request makes the whole change, so that an interruption cannot leave a subject without its rules.
  const change = { ...Object.fromEntries(changed.map((field) => [field, null])), ...wanted }
  if (!dryRun) await (Object.keys(wanted).length === 0 ? target.deleteConfig(scope) : target.setConfig(change, scope))
  run.result.levels++
}
