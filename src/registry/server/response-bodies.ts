// Converts the SDK's results into the JSON bodies of Confluent's API.

import type { RegisteredSchema, RegistryConfig, SchemaVersion } from '../../client/schema/registry-types.ts'

export function schemaBody({ references, schema, type }: RegisteredSchema): object {
  return { schemaType: type, ...(references.length > 0 && { references }), schema }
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

export function configBody({ compatibility, compatibilityPolicy, normalize }: RegistryConfig): object {
  return { normalize, compatibilityLevel: compatibility, compatibilityPolicy }
}
