// The client of the cluster's own schema registry, over the gRPC service `Schemas`.

import type { Method, Random } from '../../ports.ts'
import type * as wire from '../../rpc/messages.ts'
import { methods } from '../../rpc/protos.ts'
import { withoutNulls } from '../arguments/argument-rules.ts'
import { collect, selectRange } from './listings.ts'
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

export type VersionSelection = Partial<Omit<wire.ListSchemaVersionsRequest, 'withSchemas' | 'pageToken'>>

export interface VersionSummary extends Omit<wire.SchemaVersion, 'schema'> {
  readonly type: SchemaType
}

/** Adds what the console needs, and Confluent's API lacks. It is not part of the SDK's public interface. */
export interface BuiltinRegistry extends SchemaRegistry {
  /** Lists versions without their text, which requires only DESCRIBE. */
  scanSummaries(selection: VersionSelection): AsyncIterable<VersionSummary>
}

const ALL_VERSIONS = { prefix: '', deleted: false, deletedOnly: false, latestOnly: false, withSchemas: false }

/** With `random`, each deletion gets a request id, so that the registry applies it once however often it is retried. */
export function builtinRegistry(callBroker: BrokerCall, random?: Random): BuiltinRegistry {
  const { schemas } = methods
  const once = <Req>(request: Req) => ({ ...request, ...(random && { requestId: random.id() }) })

  async function call<Req, Res extends Pick<wire.GetSchemaResponse, 'error'>>(
    method: Method<Req, Res>,
    request: NoInfer<Req>
  ): Promise<Res> {
    const response = await callBroker(method, request)
    if (response.error) throw registryError(response.error.code, response.error.message)
    return response
  }

  const scanVersions = <Item>(
    selection: Partial<wire.ListSchemaVersionsRequest>,
    range: SchemaListOptions,
    convert: (version: wire.SchemaVersion) => Item
  ) => {
    const fetchPage = (pageToken: string) =>
      call(schemas.listSchemaVersions, { ...ALL_VERSIONS, ...selection, offset: range.offset ?? 0, pageToken })
    return selectRange(
      pagesOf(fetchPage, ({ versions }) => versions.map(convert)),
      { limit: range.limit }
    )
  }

  const checked = withRegistryChecks({
    async register(subject, schema, { id, normalize = false, verbatim, version = 0 } = {}) {
      const request = { subject, schema: toWire(schema), normalize, version, ...withoutNulls({ id, verbatim }) }
      return versionOf((await call(schemas.registerSchema, request)).version!)
    },
    async lookup(subject, schema, { deleted = false, format, normalize = false } = {}) {
      const request = { subject, schema: toWire(schema), normalize, deleted, ...formatOf(format) }
      return versionOf((await call(schemas.lookupSchema, request)).version!)
    },
    async checkCompatibility(subject, schema, { normalize = false, version = 0 } = {}) {
      const request = { subject, schema: toWire(schema), normalize, version: versionNumber(version) }
      const { compatible, messages } = await call(schemas.checkSchema, request)
      return { isCompatible: compatible, messages }
    },
    async getSchema(id, { format } = {}) {
      return schemaOf(id, (await call(schemas.getSchema, { id, ...formatOf(format) })).schema!)
    },
    async getVersion(subject, version = 'latest', { deleted = false, format } = {}) {
      const request = { subject, version: versionNumber(version), deleted, ...formatOf(format) }
      return versionOf((await call(schemas.getSchemaVersion, request)).version!)
    },
    listSubjects({ deleted = false, deletedOnly = false, subjectPrefix: prefix = '', ...range } = {}) {
      const fetchPage = (pageToken: string) => call(schemas.listSubjects, { prefix, deleted, deletedOnly, pageToken })
      return collect(
        selectRange(
          pagesOf(fetchPage, ({ subjects }) => subjects),
          range
        )
      )
    },
    listVersions(subject, { deleted = false, deletedOnly = false, ...range } = {}) {
      return collect(scanVersions({ subject, deleted, deletedOnly }, range, ({ version }) => version))
    },
    scanSchemas({ deleted = false, latestOnly = false, subjectPrefix: prefix = '', ...range } = {}) {
      return scanVersions({ prefix, deleted, latestOnly, withSchemas: true }, range, versionOf)
    },
    listUsages(id, { deleted = false } = {}) {
      return collect(scanVersions({ id, deleted }, {}, ({ subject, version }) => ({ subject, version })))
    },
    async listReferrers(subject, version) {
      return (await call(schemas.listSchemaReferrers, { subject, version: versionNumber(version) })).ids
    },
    async deleteSubject(subject, { permanent = false } = {}) {
      return (await call(schemas.deleteSubject, once({ subject, permanent }))).versions
    },
    async deleteVersion(subject, version, { permanent = false } = {}) {
      const request = { subject, version: versionNumber(version), permanent }
      return (await call(schemas.deleteSchemaVersion, once(request))).versions[0]!
    },
    async getConfig({ defaultToGlobal = false, subject } = {}) {
      return configOf(await call(schemas.getSchemaConfig, { ...withoutNulls({ subject }), defaultToGlobal }))
    },
    async setConfig({ compatibility, compatibilityPolicy, normalize }, { subject } = {}) {
      const change = { compatibility, compatibilityPolicy, normalize }
      const clear = Object.entries(change).flatMap(([field, value]) => (value === null ? [field] : []))
      await call(schemas.setSchemaConfig, { ...withoutNulls({ subject }), config: withoutNulls(change), clear })
    },
    async deleteConfig({ subject } = {}) {
      return configOf(await call(schemas.deleteSchemaConfig, once(withoutNulls({ subject }))))
    },
    async getMode({ defaultToGlobal = false, subject } = {}) {
      return (await call(schemas.getSchemaMode, { ...withoutNulls({ subject }), defaultToGlobal })).mode as RegistryMode
    },
    async setMode(mode, { force = false, subject } = {}) {
      await call(schemas.setSchemaMode, { ...withoutNulls({ subject }), mode, force })
    },
    async deleteMode({ subject } = {}) {
      return (await call(schemas.deleteSchemaMode, once(withoutNulls({ subject })))).mode as RegistryMode
    }
  })
  return { ...checked, url: undefined, scanSummaries: (selection) => scanVersions(selection, {}, summaryOf) }
}

async function* pagesOf<Page extends { readonly nextPageToken: string }, Item>(
  fetchPage: (token: string) => Promise<Page>,
  itemsOf: (page: Page) => readonly Item[]
): AsyncGenerator<readonly Item[]> {
  let token = ''
  do {
    const page = await fetchPage(token)
    yield itemsOf(page)
    token = page.nextPageToken
  } while (token !== '')
}

function formatOf(format: string | undefined): Pick<wire.GetSchemaRequest, 'resolved' | 'serialized'> {
  return { serialized: format === 'serialized', resolved: format === 'resolved' }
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

function summaryOf({ deleted, id, registeredMs, schema, subject, version }: wire.SchemaVersion): VersionSummary {
  return { subject, version, id, type: schema!.type as SchemaType, deleted, registeredMs }
}

function configOf({ config }: wire.SchemaConfigResponse): RegistryConfig {
  const { compatibility, compatibilityPolicy, normalize } = config ?? {}
  return withoutNulls({ compatibility, compatibilityPolicy, normalize }) as RegistryConfig
}
