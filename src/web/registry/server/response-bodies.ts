// Converts the SDK's results into the JSON bodies of Confluent's API.

import type { RegisteredSchema, RegistryConfig, SchemaVersion } from '../../../client/schema/registry-types.ts'

export function schemaBody({
  guid,
  metadata,
  references,
  ruleSet,
  schema,
  type
}: Omit<RegisteredSchema, 'id'>): object {
  return { guid, schemaType: type, ...(references.length > 0 && { references }), metadata, ruleSet, schema }
}

export function versionBody(found: SchemaVersion): object {
  return {
    subject: found.subject,
    version: found.version,
    id: found.id,
    ...schemaBody(found),
    deleted: found.deleted === true
  }
}

export function configBody({ compatibility, compatibilityPolicy, normalize, ...others }: RegistryConfig): object {
  return { normalize, compatibilityLevel: compatibility, compatibilityPolicy, ...others }
}
