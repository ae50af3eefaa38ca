// The client of the cluster's own schema registry, over the gRPC service `Schemas`.

import type { Method, Random } from '../../lib/ports.ts'
import type * as wire from '../../lib/rpc/messages.ts'
import { methods } from '../../lib/rpc/protos.ts'
import { CONFIG_FIELDS, CONFIG_PARTS, pickFields, SCHEMA_PARTS } from '../../lib/schema/contract.ts'
import { withoutNulls } from '../arguments/argument-rules.ts'
import { collect, selectRange } from './listings.ts'
import { withRegistryChecks } from './registry-arguments.ts'
import { asRegistryError, registryError } from './registry-error.ts'
import type {
  RegisteredSchema,
  RegistryConfig,
  RegistryMode,
  SchemaListOptions,
  SchemaRegistry,
  SchemaType,
  SchemaVersion,
  VersionSelector
} from './registry-types.ts'
import { contractWriter, parseParts } from './wire-contracts.ts'

/** Sends a request to any broker, and retries it until a deadline. */
export type BrokerCall = <Req, Res>(method: Method<Req, Res>, request: Req) => Promise<Res>

export type VersionSelection = Partial<Omit<wire.ListSchemaVersionsRequest, 'withSchemas' | 'pageToken'>>

export interface VersionSummary extends Omit<wire.SchemaVersion, 'schema'> {
  readonly type: SchemaType
}

/** Adds what the console and the REST API need. It is not part of the SDK's public interface. */
export interface BuiltinRegistry extends SchemaRegistry {
  /** Lists versions without their text, which requires only DESCRIBE. */
  scanSummaries(selection: VersionSelection): AsyncIterable<VersionSummary>
  /** Resolves with true if the cluster's feature level lets it store metadata, rules and imported GUIDs. */
  hasContracts(): Promise<boolean>
  /** Resolves with undefined if no schema has the GUID. */
  findIdByGuid(guid: string): Promise<number | undefined>
}

const SCHEMA_NOT_FOUND = 40403
const STORE_ERROR = 50001
const ALL_VERSIONS = { prefix: '', deleted: false, deletedOnly: false, latestOnly: false, withSchemas: false }

/** With `random`, each deletion gets a request id, so that the registry applies it once however often it is retried. */
export function builtinRegistry(callBroker: BrokerCall, random?: Random): BuiltinRegistry {
  const { schemas } = methods
  const call = withRejections(callBroker)
  const { configToWire, hasContracts, toWire } = contractWriter((request) => call(schemas.listSubjects, request))
  const once = <Req>(request: Req) => ({ ...request, ...(random && { requestId: random.id() }) })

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
    async register(subject, schema, { guid, id, normalize = false, verbatim, version = 0 } = {}) {
      const imported = withoutNulls({ guid, id, verbatim })
      const request = { subject, schema: await toWire(schema), normalize, version, withRules: true }
      return versionOf((await call(schemas.registerSchema, { ...request, ...imported })).version!)
    },
    async lookup(subject, schema, { deleted = false, format, normalize = false } = {}) {
      const request = {
        subject,
        schema: await toWire(schema),
        normalize,
        deleted,
        withRules: true,
        ...formatOf(format)
      }
      return versionOf((await call(schemas.lookupSchema, request)).version!)
    },
    async checkCompatibility(subject, schema, { normalize = false, version = 0 } = {}) {
      const request = { subject, schema: await toWire(schema), normalize, version: versionNumber(version) }
      const { compatible, messages } = await call(schemas.checkSchema, request)
      return { isCompatible: compatible, messages }
    },
    async getSchema(id, { format } = {}) {
      return { id, ...schemaOf((await call(schemas.getSchema, { id, ...formatOf(format) })).schema!) }
    },
    async getSchemaByGuid(guid, { format } = {}) {
      return schemaOf((await call(schemas.getSchema, { id: -1, guid, ...formatOf(format) })).schema!)
    },
    async getVersion(subject, version = 'latest', { deleted = false, format } = {}) {
      const request = { subject, version: versionNumber(version), deleted, withRules: true, ...formatOf(format) }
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
    async setConfig(config, { subject } = {}) {
      await call(schemas.setSchemaConfig, { ...withoutNulls({ subject }), ...(await configToWire(config)) })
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
  const scanSummaries = (selection: VersionSelection) => scanVersions(selection, {}, summaryOf)
  const findIdByGuid = (guid: string) => findId(callBroker, guid)
  return { ...checked, url: undefined, findIdByGuid, hasContracts, scanSummaries }
}

async function findId(callBroker: BrokerCall, guid: string): Promise<number | undefined> {
  const request = { id: -1, guid, ...formatOf(undefined) }
  const { error, id } = await callBroker(methods.schemas.getSchema, request).catch((cause: unknown) => {
    throw asRegistryError(cause)
  })
  if (error?.code === SCHEMA_NOT_FOUND) return undefined
  if (error) throw registryError(error.code, error.message)
  if (id !== undefined) return id
  throw registryError(STORE_ERROR, 'finding the id of a GUID needs release 0.6', 'upgrade all brokers')
}

function withRejections(callBroker: BrokerCall) {
  return async <Req, Res extends Pick<wire.GetSchemaResponse, 'error'>>(
    method: Method<Req, Res>,
    request: NoInfer<Req>
  ): Promise<Res> => {
    const response = await callBroker(method, request)
    if (response.error) throw registryError(response.error.code, response.error.message)
    return response
  }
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

function schemaOf(definition: wire.SchemaDefinition): Omit<RegisteredSchema, 'id'> {
  const { guid, references, text, type } = definition
  return {
    type: type as SchemaType,
    schema: text,
    references: references.map(({ name, subject, version }) => ({ name, subject, version })),
    ...withoutNulls({ guid }),
    ...parseParts(SCHEMA_PARTS, definition)
  }
}

function versionOf({ deleted, id, schema, subject, version }: wire.SchemaVersion): SchemaVersion {
  return { subject, version, id, ...schemaOf(schema!), ...(deleted && { deleted }) }
}

function summaryOf({ deleted, id, registeredMs, schema, subject, version }: wire.SchemaVersion): VersionSummary {
  return { subject, version, id, type: schema!.type as SchemaType, deleted, registeredMs }
}

function configOf({ config }: wire.SchemaConfigResponse): RegistryConfig {
  const fields = withoutNulls(pickFields(config ?? {}, CONFIG_FIELDS))
  return { ...fields, ...parseParts(CONFIG_PARTS, fields) } as RegistryConfig
}
