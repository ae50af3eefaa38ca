// Rejects `propagateSchemaTags` where ignoring it would do harm: a rule does not protect a field that has lost its tag.

import { hasRules } from '../../../client/schema/import/copy-contracts.ts'
import { unlessMissing } from '../../../client/schema/import/copy-run.ts'
import { registryError } from '../../../client/schema/registry-error.ts'
import type { SchemaDefinition } from '../../../client/schema/registry-types.ts'
import { subjectOf } from './parameters.ts'
import type { RouteRequest } from './route.ts'

const INLINE_TAGS = /"confluent:tags"|confluent\.\w+_meta\)/
/** A registration needs only WRITE. */
const UNREADABLE = [403, 404]

export async function checkTagPropagation(r: RouteRequest, schema: SchemaDefinition): Promise<void> {
  const { propagateSchemaTags } = r.body() as { readonly propagateSchemaTags?: unknown }
  if ((propagateSchemaTags !== true && propagateSchemaTags !== 'true') || schema.schema === '') return
  const subject = subjectOf(r)
  const latest = await unlessMissing(r.registry.getVersion(subject), UNREADABLE)
  if (latest === undefined || !INLINE_TAGS.test(latest.schema) || !latest.schema.includes('tags')) return
  const config = await unlessMissing(r.registry.getConfig({ subject, defaultToGlobal: true }), UNREADABLE)
  if (![schema.ruleSet ?? latest.ruleSet, config?.defaultRuleSet, config?.overrideRuleSet].some(hasRules)) return
  if ((await unlessMissing(r.registry.lookup(subject, schema)))?.schema === latest.schema) return
  throw registryError(
    42201,
    `propagateSchemaTags is not supported, and the rules may need the tags of version ${latest.version}`,
    'write the tags into the schema, and omit propagateSchemaTags'
  )
}
