// Validates the arguments of both registry clients. A misplaced subject must never select the whole registry, and a
// number must not wrap around to another id or version.

import {
  applyRule,
  BOOLEAN,
  CHECKED_ON_USE,
  invalidArgumentError,
  listOf,
  required,
  STRING,
  type ArgumentRule
} from '../arguments/argument-rules.ts'
import { shape } from '../arguments/argument-shape.ts'
import { collect } from './listings.ts'
import { asRegistryError, registryError } from './registry-error.ts'
import type { RegistryConfig, SchemaDefinition, SchemaReference, SchemaRegistry } from './registry-types.ts'

export type RegistryMethods = Omit<Required<SchemaRegistry>, 'url' | 'listSchemas'>

const INT32_MAX = 2 ** 31 - 1

function integer(min: number, max = INT32_MAX): ArgumentRule {
  return {
    check: (value, call, path) => {
      if (typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max) return
      throw invalidArgumentError(call, path, `an integer from ${min} to ${max}`, value)
    }
  }
}

const INT32 = integer(-INT32_MAX - 1)
const COUNT = integer(0, Number.MAX_SAFE_INTEGER)

const SUBJECT: ArgumentRule = {
  check: (value, call, path) => {
    applyRule(STRING, value, call, path)
    if (/^$|\p{Cs}/u.test(value as string)) throw registryError(42208, 'the subject is empty or is not valid Unicode')
  }
}

const VERSION: ArgumentRule = {
  check: (value, call, path) => {
    if (value !== 'latest' && value !== -1) applyRule(integer(1), value, call, path)
  }
}

export const REFERENCES = listOf(
  shape<SchemaReference>(
    { name: required(STRING), subject: required(STRING), version: required(INT32) },
    { unknownKeys: 'ignore' }
  )
)

const subject = required(SUBJECT)
const version = required(VERSION)
const id = required(INT32)
const schema = required(
  shape<SchemaDefinition>(
    {
      type: STRING,
      schema: required(STRING),
      references: REFERENCES,
      metadata: CHECKED_ON_USE,
      ruleSet: CHECKED_ON_USE
    },
    { aliases: { schemaType: 'type' }, unknownKeys: 'ignore' }
  )
)
const config = required(
  shape<Omit<RegistryConfig, 'unsupported'>>(
    {
      compatibility: STRING,
      normalize: BOOLEAN,
      compatibilityPolicy: STRING,
      validateNewSchemas: BOOLEAN,
      compatibilityGroup: STRING,
      defaultMetadata: CHECKED_ON_USE,
      overrideMetadata: CHECKED_ON_USE,
      defaultRuleSet: CHECKED_ON_USE,
      overrideRuleSet: CHECKED_ON_USE
    },
    { aliases: { compatibilityLevel: 'compatibility' }, ignored: ['unsupported'], unknownKeys: 'reject' }
  )
)
const options = shape<Record<string, unknown>>(
  {
    subject: SUBJECT,
    subjectPrefix: STRING,
    id: INT32,
    guid: STRING,
    version: VERSION,
    offset: COUNT,
    limit: COUNT,
    format: STRING,
    normalize: BOOLEAN,
    deleted: BOOLEAN,
    deletedOnly: BOOLEAN,
    latestOnly: BOOLEAN,
    permanent: BOOLEAN,
    defaultToGlobal: BOOLEAN,
    verbatim: BOOLEAN,
    force: BOOLEAN
  },
  { unknownKeys: 'reject' }
)

const PARAMETERS: Readonly<
  Record<Exclude<keyof RegistryMethods, 'scanSchemas'>, Readonly<Record<string, ArgumentRule>>>
> = {
  register: { subject, schema, options },
  lookup: { subject, schema, options },
  checkCompatibility: { subject, schema, options },
  getSchema: { id, options },
  getSchemaByGuid: { guid: required(STRING), options },
  getVersion: { subject, version: VERSION, options },
  listSubjects: { options },
  listVersions: { subject, options },
  listUsages: { id, options },
  listReferrers: { subject, version },
  deleteSubject: { subject, options },
  deleteVersion: { subject, version, options },
  getConfig: { options },
  setConfig: { config, options },
  deleteConfig: { options },
  getMode: { options },
  setMode: { mode: required(STRING), options },
  deleteMode: { options }
}

/** The returned methods validate their arguments, and reject with a `SchemaRegistryError` instead of a `WeirError`. */
export function withRegistryChecks(methods: RegistryMethods): Omit<SchemaRegistry, 'url'> {
  const checked = Object.entries(PARAMETERS).map(([call, parameters]) => [
    call,
    async (...given: readonly unknown[]) => {
      try {
        const values = Object.entries(parameters).map(([name, rule], index) => {
          applyRule(rule, given[index], call, name)
          return given[index] ?? undefined
        })
        return (await Reflect.apply(methods[call as keyof RegistryMethods], methods, values)) as unknown
      } catch (error) {
        throw asRegistryError(error)
      }
    }
  ])
  const scanSchemas: SchemaRegistry['scanSchemas'] = async function* (given) {
    try {
      applyRule(options, given, 'listSchemas', 'options')
      yield* methods.scanSchemas(given ?? undefined)
    } catch (error) {
      throw asRegistryError(error)
    }
  }
  return {
    ...(Object.fromEntries(checked) as RegistryMethods),
    scanSchemas,
    listSchemas: (given) => collect(scanSchemas(given))
  }
}
