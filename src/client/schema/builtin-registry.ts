// The client of the cluster's own schema registry, over the gRPC service `Schemas`.

import type { Method } from '../../ports.ts'
import type * as wire from '../../rpc/messages.ts'
import { methods } from '../../rpc/protos.ts'
import { withRegistryChecks } from './registry-arguments.ts'
import { registryError } from './registry-error.ts'
import type {
  RegisteredSchema,
  RegistryConfig,
  RegistryMode,
  SchemaDefinition,
  SchemaListOptions,
  SchemaRegistry,
  SchemaType,
  SchemaVersion,
  VersionSelector
} from './registry-types.ts'

/** Sends a request to any broker, and retries it until a deadline. */
export type BrokerCall = <Req, Res>(method: Method<Req, Res>, request: Req) => Promise<Res>

const ALL_VERSIONS = { prefix: '', deleted: false, deletedOnly: false, latestOnly: false, withSchemas: false }

export function builtinRegistry(callBroker: BrokerCall): SchemaRegistry {
  const { schemas } = methods

  async function call<Req, Res extends Pick<wire.GetSchemaResponse, 'error'>>(
    method: Method<Req, Res>,
    request: NoInfer<Req>
  ): Promise<Res> {
    const response = await callBroker(method, request)
    if (response.error) throw registryError(response.error.code, response.error.message)
    return response
  }

  const listVersions = (selection: Partial<wire.ListSchemaVersionsRequest>, range: SchemaListOptions = {}) =>
    collectPages(range, async (pageToken) => {
      const page = await call(schemas.listSchemaVersions, { ...ALL_VERSIONS, ...selection, pageToken })
      return [page.versions, page.nextPageToken]
    })

  const checked = withRegistryChecks({
    async register(subject, schema, { id, normalize = false, version = 0 } = {}) {
      const request = { subject, schema: toWire(schema), normalize, version, ...withoutAbsent({ id }) }
      return versionOf((await call(schemas.registerSchema, request)).version!)
    },
    async lookup(subject, schema, { deleted = false, format, normalize = false } = {}) {
      const request = { subject, schema: toWire(schema), normalize, deleted, serialized: format === 'serialized' }
      return versionOf((await call(schemas.lookupSchema, request)).version!)
    },
    async checkCompatibility(subject, schema, { normalize = false, version = 0 } = {}) {
      const request = { subject, schema: toWire(schema), normalize, version: versionNumber(version) }
      const { compatible, messages } = await call(schemas.checkSchema, request)
      return { isCompatible: compatible, messages }
    },
    async getSchema(id, { format } = {}) {
      return schemaOf(id, (await call(schemas.getSchema, { id, serialized: format === 'serialized' })).schema!)
    },
    async getVersion(subject, version = 'latest', { deleted = false, format } = {}) {
      const request = { subject, version: versionNumber(version), deleted, serialized: format === 'serialized' }
      return versionOf((await call(schemas.getSchemaVersion, request)).version!)
    },
    listSubjects({ deleted = false, deletedOnly = false, subjectPrefix: prefix = '', ...range } = {}) {
      return collectPages(range, async (pageToken) => {
        const page = await call(schemas.listSubjects, { prefix, deleted, deletedOnly, pageToken })
        return [page.subjects, page.nextPageToken]
      })
    },
    async listVersions(subject, { deleted = false, deletedOnly = false, ...range } = {}) {
      return (await listVersions({ subject, deleted, deletedOnly }, range)).map(({ version }) => version)
    },
    async listSchemas({ deleted = false, latestOnly = false, subjectPrefix: prefix = '', ...range } = {}) {
      return (await listVersions({ prefix, deleted, latestOnly, withSchemas: true }, range)).map(versionOf)
    },
    async listUsages(id, { deleted = false } = {}) {
      return (await listVersions({ id, deleted })).map(({ subject, version }) => ({ subject, version }))
    },
    async listReferrers(subject, version) {
      return (await call(schemas.listSchemaReferrers, { subject, version: versionNumber(version) })).ids
    },
    async deleteSubject(subject, { permanent = false } = {}) {
      return (await call(schemas.deleteSubject, { subject, permanent })).versions
    },
    async deleteVersion(subject, version, { permanent = false } = {}) {
      const request = { subject, version: versionNumber(version), permanent }
      return (await call(schemas.deleteSchemaVersion, request)).versions[0]!
    },
    async getConfig({ defaultToGlobal = false, subject } = {}) {
      return configOf(await call(schemas.getSchemaConfig, { ...withoutAbsent({ subject }), defaultToGlobal }))
    },
    async setConfig({ compatibility, compatibilityPolicy, normalize }, { subject } = {}) {
      const config = withoutAbsent({ compatibility, compatibilityPolicy, normalize })
      await call(schemas.setSchemaConfig, { ...withoutAbsent({ subject }), config })
    },
    async deleteConfig({ subject } = {}) {
      return configOf(await call(schemas.deleteSchemaConfig, withoutAbsent({ subject })))
    },
    async getMode({ defaultToGlobal = false, subject } = {}) {
      return (await call(schemas.getSchemaMode, { ...withoutAbsent({ subject }), defaultToGlobal }))
        .mode as RegistryMode
    },
    async setMode(mode, { force = false, subject } = {}) {
      await call(schemas.setSchemaMode, { ...withoutAbsent({ subject }), mode, force })
    },
    async deleteMode({ subject } = {}) {
      return (await call(schemas.deleteSchemaMode, withoutAbsent({ subject }))).mode as RegistryMode
    }
  })
  return { ...checked, url: undefined }
}

async function collectPages<Item>(
  { limit, offset }: SchemaListOptions,
  fetchPage: (token: string) => Promise<readonly [items: readonly Item[], nextToken: string]>
): Promise<Item[]> {
  const start = offset ?? 0
  const end = start + (limit ?? Infinity)
  const pages: Item[][] = []
  for (let token = '', seen = 0; ; ) {
    const [items, nextToken] = await fetchPage(token)
    pages.push(items.slice(Math.max(start - seen, 0), end - seen))
    seen += items.length
    token = nextToken
    if (token === '' || seen >= end) return pages.flat()
  }
}

function withoutAbsent<T extends object>(fields: T): { [Key in keyof T]?: NonNullable<T[Key]> } {
  return Object.fromEntries(
    Object.entries(fields).filter(([, value]) => value !== undefined && value !== null)
  ) as object
}

function versionNumber(version: VersionSelector): number {
  return version === 'latest' ? -1 : version
}

function toWire({ references, schema, type }: SchemaDefinition): wire.SchemaDefinition {
  return { type: type ?? 'AVRO', text: schema, references: [...(references ?? [])] }
}

function schemaOf(id: number, { references, text, type }: wire.SchemaDefinition): RegisteredSchema {
  return {
    id,
    type: type as SchemaType,
    schema: text,
    references: references.map(({ name, subject, version }) => ({ name, subject, version }))
  }
}

function versionOf({ deleted, id, schema, subject, version }: wire.SchemaVersion): SchemaVersion {
  return { subject, version, ...schemaOf(id, schema!), ...(deleted && { deleted }) }
}

function configOf({ config }: wire.SchemaConfigResponse): RegistryConfig {
  const { compatibility, compatibilityPolicy, normalize } = config ?? {}
  return withoutAbsent({ compatibility, compatibilityPolicy, normalize }) as RegistryConfig
}
