// The client of an external schema registry, over Confluent's REST API.

import { CONFIG_FIELDS, contractOf, pickFields } from '../../lib/schema/contract.ts'
import { selectRange } from './listings.ts'
import { withRegistryChecks, type RegistryMethods } from './registry-arguments.ts'
import { registryError, SchemaRegistryError } from './registry-error.ts'
import type {
  ExternalRegistry,
  ExternalRegistryOptions,
  SchemaDefinition,
  SchemaVersion,
  VersionSelector
} from './registry-types.ts'
import { RestConnection, type Query } from './rest-connection.ts'
import {
  readCompatibility,
  readConfig,
  readFields,
  readInteger,
  readList,
  readMode,
  readSchema,
  readString,
  readSubjectVersion,
  readVersion
} from './rest-responses.ts'

const PAGE_VERSIONS = 1_000
const LISTED_VERSIONS_MAX = 1_000_000
const TOO_LARGE = 42209

/**
 * Creates a client of any registry with Confluent's REST API. It connects on first use, and never follows a redirect.
 * Throws a `WeirError` if the options are invalid.
 */
export function externalRegistry(options: ExternalRegistryOptions): ExternalRegistry {
  const rest = new RestConnection(options)
  return {
    ...withRegistryChecks(restMethods(rest)),
    url: rest.url,
    close: () => rest.close()
  }
}

function restMethods(rest: RestConnection): RegistryMethods {
  return {
    async register(subject, schema, { guid, id, normalize, verbatim, version } = {}) {
      const body = { ...bodyOf(schema), id, version }
      const response = readFields(
        await rest.request('POST', versionsPath(subject), { guid, normalize, verbatim }, body)
      )
      // A server may discard a contract, so only its response counts.
      const sent = { ...body, metadata: undefined, ruleSet: undefined }
      const registered = readVersion({ ...sent, ...response, subject, version: response['version'] ?? version ?? 0 })
      if (registered.version > 0) return registered
      // Many servers return only the id.
      try {
        return { ...(await this.lookup(subject, schema, { normalize })), id: registered.id }
      } catch (error) {
        if (error instanceof SchemaRegistryError && error.status < 500) return registered
        throw error
      }
    },
    async lookup(subject, schema, query) {
      return readVersion(await rest.request('POST', scopedPath('/subjects', subject), { ...query }, bodyOf(schema)))
    },
    async checkCompatibility(subject, schema, { normalize, version } = {}) {
      const path = `/compatibility${versionsPath(subject, version)}`
      return readCompatibility(await rest.request('POST', path, { normalize, verbose: true }, bodyOf(schema)))
    },
    async getSchema(id, query) {
      return { id, ...readSchema(await rest.request('GET', `/schemas/ids/${id}`, { ...query })) }
    },
    async getSchemaByGuid(guid, query) {
      return readSchema(await rest.request('GET', `/schemas/guids/${pathSegment(guid)}`, { ...query }))
    },
    async getVersion(subject, version, query) {
      return readVersion(await rest.request('GET', versionsPath(subject, version ?? 'latest'), { ...query }))
    },
    async listSubjects(query) {
      return readList(await rest.request('GET', '/subjects', { ...query }), readString)
    },
    async listVersions(subject, query) {
      return readList(await rest.request('GET', versionsPath(subject), { ...query }), readInteger)
    },
    scanSchemas({ limit, offset, ...query } = {}) {
      return selectRange(schemaPages(rest, query), { limit, offset })
    },
    async listUsages(id, query) {
      return readList(await rest.request('GET', `/schemas/ids/${id}/versions`, { ...query }), readSubjectVersion)
    },
    async listReferrers(subject, version) {
      return readList(await rest.request('GET', `${versionsPath(subject, version)}/referencedby`), readInteger)
    },
    async deleteSubject(subject, query) {
      return readList(await rest.request('DELETE', scopedPath('/subjects', subject), { ...query }), readInteger)
    },
    async deleteVersion(subject, version, query) {
      return readInteger(await rest.request('DELETE', versionsPath(subject, version), { ...query }))
    },
    async getConfig({ defaultToGlobal, subject } = {}) {
      return readConfig(await rest.request('GET', scopedPath('/config', subject), { defaultToGlobal }))
    },
    async setConfig(config, { subject } = {}) {
      readConfig(await rest.request('PUT', scopedPath('/config', subject), {}, pickFields(config, CONFIG_FIELDS)))
    },
    async deleteConfig({ subject } = {}) {
      return readConfig(await rest.request('DELETE', scopedPath('/config', subject)))
    },
    async getMode({ defaultToGlobal, subject } = {}) {
      return readMode(await rest.request('GET', scopedPath('/mode', subject), { defaultToGlobal }))
    },
    async setMode(mode, { force, subject } = {}) {
      readMode(await rest.request('PUT', scopedPath('/mode', subject), { force }, { mode }))
    },
    async deleteMode({ subject } = {}) {
      return readMode(await rest.request('DELETE', scopedPath('/mode', subject)))
    }
  }
}

/** Confluent's server silently caps the size of a page, and other servers ignore `offset` and `limit`. */
async function* schemaPages(rest: RestConnection, query: Query): AsyncGenerator<readonly SchemaVersion[]> {
  const keyOf = ({ subject, version }: SchemaVersion) => `${version} ${subject}`
  let previous = new Set<string>()
  for (let offset = 0, limit = PAGE_VERSIONS; offset <= LISTED_VERSIONS_MAX;) {
    let page: SchemaVersion[]
    try {
      page = readList(await rest.request('GET', '/schemas', { ...query, offset, limit }), readVersion)
    } catch (error) {
      if ((error as Error).name !== 'MESSAGE_TOO_LARGE' || limit === 1) throw error
      limit = Math.ceil(limit / 10)
      continue
    }
    const unseen = page.filter((version) => !previous.has(keyOf(version)))
    if (unseen.length === 0) return
    yield unseen
    previous = new Set(page.map(keyOf))
    offset += page.length
  }
  throw registryError(
    TOO_LARGE,
    `the listing exceeds the limit of ${LISTED_VERSIONS_MAX} versions`,
    'set subjectPrefix'
  )
}

function bodyOf({ references, schema, type, ...rest }: SchemaDefinition): object {
  return {
    ...contractOf(rest),
    schema,
    schemaType: type ?? 'AVRO',
    references: Array.from(references ?? [], ({ name, subject, version }) => ({ name, subject, version }))
  }
}

function versionsPath(subject: string, version?: VersionSelector): string {
  return `${scopedPath('/subjects', subject)}/versions${version ? `/${version}` : ''}`
}

function scopedPath(path: string, subject: string | undefined): string {
  return subject ? `${path}/${pathSegment(subject)}` : path
}

function pathSegment(name: string): string {
  // A server would resolve these names, however they are escaped, and apply the request to another resource.
  if (name === '.' || name === '..') throw registryError(42208, `the name "${name}" cannot be used in a URL`)
  return encodeURIComponent(name)
}
