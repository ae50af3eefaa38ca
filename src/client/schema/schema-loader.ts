// Fetches schemas and their references from a registry, parses them, and caches the results.

import { weirError } from '../../lib/base/error-code.ts'
import { getOrCreate } from '../../lib/base/maps.ts'
import { isError } from '../../lib/base/realms.ts'
import { systemClock, systemTimers } from '../../lib/os/system.ts'
import type { Clock, Timers } from '../../lib/ports.ts'
import { enabledRules } from '../../lib/schema/contract.ts'
import { InvalidSchemaError, quote } from '../../lib/schema/errors.ts'
import type { ParsedSchema } from '../../lib/schema/format.ts'
import { MAX_REFERENCES } from '../../lib/schema/limits.ts'
import { loadFormat } from '../../lib/schema/load-format.ts'
import { SCHEMA_TYPES, type ResolvedReference, type SchemaType } from '../../lib/schema/types.ts'
import { Lifetime } from '../lifetime.ts'
import type { SchemaKey } from './framing.ts'
import { asRegistryError, registryError, SchemaRegistryError } from './registry-error.ts'
import type { SchemaDefinition, SchemaReference, SchemaRegistry } from './registry-types.ts'
import { trialParse } from './trial-parse.ts'

export const CACHED_SCHEMAS_MAX = 1_000
/** A parsed schema can occupy 50 times as much memory as its text. */
const CACHED_CHARACTERS_MAX = 2 * 1024 * 1024
/** The schemas of one record's key and value stay cached whatever their size. */
const CACHED_SCHEMAS_MIN = 2
const SOURCE_CHARACTERS_MAX = 8 * 1024 * 1024
const TIMEOUT_MS_DEFAULT = 120_000
const SCHEMA_NOT_FOUND = 40403
const INVALID_SCHEMA = 42201

export interface LoadedSchema {
  readonly type: SchemaType
  readonly parsed: ParsedSchema
  /** The length of the text, including all references. */
  readonly characters: number
}

export interface LoaderOptions {
  /** Tries an external registry's schemas in a child process first. The cluster's registry has already done that. */
  readonly isolate?: boolean | undefined
  /** Limits all requests for one schema together. */
  readonly timeoutMs?: number
  readonly ports?: { readonly clock: Clock; readonly timers: Timers } | undefined
}

interface Resolved {
  readonly characters: number
  readonly references: readonly ResolvedReference[]
  /** True if a name also refers to a newer version of its subject than the one that was chosen. */
  readonly skipsNewer: boolean
}

type WithinDeadline = <T>(request: Promise<T>) => Promise<T>

/** Its methods reject with a `SchemaRegistryError`. Failures are not cached. */
export class SchemaLoader {
  readonly #registry: SchemaRegistry
  readonly #options: LoaderOptions
  readonly #lifetime: Lifetime
  /** Ordered from the least to the most recently used. */
  readonly #cache = new Map<SchemaKey, LoadedSchema>()
  readonly #loading = new Map<SchemaKey, Promise<LoadedSchema>>()
  #cachedCharacters = 0

  constructor(registry: SchemaRegistry, options: LoaderOptions) {
    if (typeof (registry as Partial<SchemaRegistry> | undefined)?.getSchema !== 'function') {
      throw weirError(
        'INVALID_REQUEST',
        'the first argument is not a schema registry',
        'pass weir.schemas or externalRegistry({ url })'
      )
    }
    this.#registry = registry
    this.#options = options
    this.#lifetime = new Lifetime(options.ports?.clock ?? systemClock(), options.ports?.timers ?? systemTimers())
  }

  cached(key: SchemaKey): LoadedSchema | undefined {
    const schema = this.#cache.get(key)
    if (schema !== undefined && this.#cache.delete(key)) this.#cache.set(key, schema)
    return schema
  }

  /** Loads a schema that is not cached. Concurrent calls share one lookup. */
  load(key: SchemaKey): Promise<LoadedSchema> {
    return getOrCreate(this.#loading, key, () => this.#load(key).finally(() => this.#loading.delete(key)))
  }

  /** Lists the subjects that have a schema, including soft-deleted ones. */
  async subjectsOf(id: number): Promise<readonly string[]> {
    const usages = await this.#startDeadline()(this.#registry.listUsages(id, { deleted: true }))
    return [...new Set(usages.map(({ subject }) => subject))]
  }

  async parse(definition: SchemaDefinition, within = this.#startDeadline()): Promise<LoadedSchema> {
    const { schema, type = 'AVRO' } = definition
    try {
      if (!SCHEMA_TYPES.includes(type)) {
        throw new InvalidSchemaError(`unknown type ${quote(type)}: expected one of ${SCHEMA_TYPES.join(', ')}`)
      }
      const resolved = await this.#resolveReferences(definition, within, 'first')
      const first = await this.#parseResolved(type, schema, resolved)
      if (!resolved.skipsNewer || first.parsed.includes === undefined) return first
      // A program has one version of each Protobuf file, usually the newest. An older one would hide its new fields.
      const newest = await this.#resolveReferences(definition, within, 'newest')
        .then((found) => this.#parseResolved(type, schema, found))
        .catch((error: unknown) => {
          if (!(error instanceof InvalidSchemaError)) throw error
        })
      return newest?.parsed.includes?.(first.parsed) === true ? newest : first
    } catch (error) {
      const isInvalid = error instanceof InvalidSchemaError || isError(error, RangeError)
      throw isInvalid ? registryError(INVALID_SCHEMA, `invalid schema: ${error.message}`) : asRegistryError(error)
    }
  }

  async #parseResolved(type: SchemaType, schema: string, { characters, references }: Resolved): Promise<LoadedSchema> {
    const isUntrusted = this.#options.isolate && this.#registry.url !== undefined
    const [format] = await Promise.all([
      loadFormat(type),
      isUntrusted ? trialParse({ schemaType: type, schema, references }) : undefined
    ])
    return { type, characters, parsed: format.parse(schema, references) }
  }

  async #load(key: SchemaKey): Promise<LoadedSchema> {
    const request = typeof key === 'number' ? this.#registry.getSchema(key) : this.#registry.getSchemaByGuid?.(key)
    if (request === undefined) {
      throw registryError(
        SCHEMA_NOT_FOUND,
        'the registry cannot look up a schema by GUID',
        'use the registry with which the record was written'
      )
    }
    const within = this.#startDeadline()
    const found = await within(request)
    // Such a rule transforms the whole payload, which might still parse, with wrong values.
    const rule = enabledRules(found.ruleSet, 'encodingRules').find(({ kind }) => kind !== 'CONDITION')
    if (rule !== undefined) {
      throw registryError(
        INVALID_SCHEMA,
        `the schema has the encoding rule ${quote(rule.name)}, which Weir cannot run`,
        "use Confluent's deserializer for this subject"
      )
    }
    const schema = await this.parse(found, within)
    this.#cache.set(key, schema)
    this.#cachedCharacters += schema.characters
    for (const [oldest, { characters }] of this.#cache) {
      if (
        this.#cache.size <= (this.#cachedCharacters > CACHED_CHARACTERS_MAX ? CACHED_SCHEMAS_MIN : CACHED_SCHEMAS_MAX)
      )
        break
      this.#cache.delete(oldest)
      this.#cachedCharacters -= characters
    }
    return schema
  }

  /** `choice` applies if a name occurs twice. Registries take the first occurrence. */
  async #resolveReferences(root: SchemaDefinition, within: WithinDeadline, choice: 'first' | 'newest') {
    const references = new Map<string, ResolvedReference>()
    const chosen = new Map<string, SchemaReference>()
    let characters = 0
    let count = 0
    let skipsNewer = false
    const visit = async (definition: SchemaDefinition): Promise<void> => {
      characters += definition.schema.length
      for (const { name, subject } of definition.references ?? []) characters += name.length + subject.length + 1
      if (characters > SOURCE_CHARACTERS_MAX) {
        throw new InvalidSchemaError(`with its references, it exceeds the limit of ${SOURCE_CHARACTERS_MAX} characters`)
      }
      for (const reference of definition.references ?? []) {
        const { name } = reference
        const earlier = chosen.get(name)
        const isNewer = earlier?.subject === reference.subject && reference.version > earlier.version
        skipsNewer ||= isNewer && choice === 'first'
        if (earlier !== undefined && !(isNewer && choice === 'newest')) continue
        chosen.set(name, reference)
        if (++count > MAX_REFERENCES) {
          throw new InvalidSchemaError(`it exceeds the limit of ${MAX_REFERENCES} references`)
        }
        const referenced = await within(this.#fetchReference(reference))
        await visit(referenced)
        if (chosen.get(name) === reference) references.set(name, { name, schema: referenced.schema })
      }
    }
    await visit(root)
    return { characters, references: [...references.values()], skipsNewer }
  }

  async #fetchReference({ subject, version }: SchemaReference): Promise<SchemaDefinition> {
    try {
      return await this.#registry.getVersion(subject, version, { deleted: true })
    } catch (error) {
      if (!(error instanceof SchemaRegistryError) || (error.status !== 400 && error.status !== 404)) throw error
      throw new InvalidSchemaError(
        `cannot resolve its reference to version ${version} of ${quote(subject)}: ${error.message}`
      )
    }
  }

  #startDeadline(): WithinDeadline {
    const { timeoutMs = TIMEOUT_MS_DEFAULT } = this.#options
    const atMs = this.#lifetime.clock.monotonicMs() + timeoutMs
    const error = () =>
      asRegistryError(
        weirError('REQUEST_TIMED_OUT', `the schema registry did not return the schema within ${timeoutMs} ms`)
      ) as Error
    return (request) => this.#lifetime.within(request, { atMs, error })
  }
}
