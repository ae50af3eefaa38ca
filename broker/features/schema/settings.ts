// Reads and changes the configuration and the mode of a subject, or of the whole registry.

import { throwIf, weirError } from '../../../src/lib/base/error-code.ts'
import { NODE, principalText } from '../../../src/lib/base/principal.ts'
import { SOURCE_REGISTRY } from '../../../src/lib/metadata/mirror.ts'
import { schemaMirrorOf } from '../../../src/lib/metadata/schema-registry.ts'
import type {
  DeleteSchemaSettingRequest,
  GetSchemaSettingRequest,
  SchemaConfig,
  SchemaConfigResponse,
  SchemaModeResponse,
  SetSchemaConfigRequest,
  SetSchemaModeRequest
} from '../../../src/lib/rpc/messages.ts'
import {
  checkRules,
  CONFIG_FIELDS,
  CONFIG_PARTS,
  CONTRACT_CONFIG_FIELDS,
  BASIC_CONFIG_FIELDS,
  pickFields
} from '../../../src/lib/schema/contract.ts'
import { InvalidSchemaError, quote } from '../../../src/lib/schema/errors.ts'
import {
  COMPATIBILITY_LEVELS,
  REGISTRY_MODES,
  type CompatibilityLevel,
  type RegistryMode
} from '../../../src/lib/schema/types.ts'
import { checkContractLevel, parsePart } from './contracts.ts'
import { configBytes, entryBytes, isLive, type RegistryState } from './registry-state.ts'
import { Rejection, type RejectionReason } from './rejection.ts'
import type { RequestScope } from './request-scope.ts'
import { GLOBAL, type RegistryConfig, type RegistryRecord } from './schema-records.ts'
import { checkCapacity, checkMemory, parseChoice } from './validation.ts'

/** The receipt of a deletion holds the whole configuration. */
const CONFIG_BYTES_MAX = 32 * 1024
const POLICIES = ['STRICT', 'LENIENT'] as const

export type EffectiveConfig = RegistryConfig & { readonly compatibility: CompatibilityLevel }

export function effectiveConfig({ configs }: RegistryState, subject: string): EffectiveConfig {
  const global = configs.get(GLOBAL) ?? {}
  // As in Confluent's registry, a subject with a configuration gets no global rules. Otherwise an import would add them.
  const inherited = pickFields(global, [...BASIC_CONFIG_FIELDS, 'validateNewSchemas'])
  return { compatibility: 'BACKWARD', ...inherited, ...(configs.get(subject) ?? global) }
}

export function effectiveMode({ modes }: RegistryState, subject: string): RegistryMode {
  return modes.get(subject) ?? modes.get(GLOBAL) ?? 'READWRITE'
}

/** True if the request comes from the mirror that follows another registry. Modes do not apply to it. */
export function isFromMirror({ principal }: Pick<RequestScope, 'principal'>): boolean {
  return principalText(principal) === principalText(NODE)
}

export function checkWritable(scope: RequestScope, subject: string): void {
  checkNotMirrored(scope, effectiveMode(scope.state, subject) === 'IMPORT')
  if (isFromMirror(scope) || effectiveMode(scope.state, subject) !== 'READONLY') return
  const owner = ownerText(scope.state.modes.has(subject) ? subject : GLOBAL)
  throw new Rejection('notPermitted', `${owner} is in READONLY mode; set its mode to READWRITE first`)
}

/** Programs that run `weir schema import` beside a mirror predate following by default, so that does not stop them. */
function checkNotMirrored(scope: RequestScope, isForImport: boolean): void {
  const mirror = schemaMirrorOf(scope.image())
  if (mirror === undefined && isFromMirror(scope)) {
    // The metadata of one of the two brokers is behind. After a promotion, the mirror must not change anything.
    throw weirError('COORDINATOR_NOT_AVAILABLE', 'no mirror copies a schema registry', 'retry')
  }
  if (mirror === undefined || isFromMirror(scope)) return
  if (isForImport && mirror.registry?.url === SOURCE_REGISTRY.url) return
  throw new Rejection(
    'notPermitted',
    `the registry is read-only while mirror ${mirror.name} copies another registry; make the change at the source`
  )
}

export function getConfig({ state }: RequestScope, request: GetSchemaSettingRequest): SchemaConfigResponse {
  const { defaultToGlobal, subject = GLOBAL } = request
  const config = defaultToGlobal ? effectiveConfig(state, subject) : ownConfig(state, subject, 'noSubjectConfig')
  return { error: null, config }
}

export function setConfig(scope: RequestScope, request: SetSchemaConfigRequest): SchemaConfigResponse {
  const { configs } = scope.state
  const { subject = GLOBAL } = request
  const { compatibility: level, compatibilityPolicy: policy, normalize } = request.config ?? {}
  const change: RegistryConfig = {
    ...(level === undefined
      ? {}
      : { compatibility: parseChoice('invalidConfig', 'compatibility level', COMPATIBILITY_LEVELS, level) }),
    ...(normalize === undefined ? {} : { normalize }),
    ...(policy === undefined
      ? {}
      : { compatibilityPolicy: parseChoice('invalidConfig', 'compatibility policy', POLICIES, policy) }),
    ...parseContractConfig(scope, request.config ?? {})
  }
  checkWritable(scope, subject)
  checkRoom(scope, configs, subject, 'configurations')
  const unknown = request.clear.find((field) => !CONFIG_FIELDS.some((known) => known === field))
  if (unknown !== undefined) throw new Rejection('invalidConfig', `cannot clear the unknown field ${quote(unknown)}`)
  const kept = Object.entries(configs.get(subject) ?? {}).filter(([field]) => !request.clear.includes(field))
  const config: RegistryConfig = { ...Object.fromEntries(kept), ...change }
  const bytes = Buffer.byteLength(JSON.stringify(config))
  if (bytes > CONFIG_BYTES_MAX)
    throw new Rejection('invalidConfig', `the configuration has ${bytes} bytes, the limit is ${CONFIG_BYTES_MAX}`)
  if (subject !== GLOBAL) checkMemory(scope, configBytes(config) - configBytes(configs.get(subject)))
  return scope.write([{ kind: 'config', subject, config }], { error: null, config: change })
}

function parseContractConfig(scope: RequestScope, given: SchemaConfig): RegistryConfig {
  const change = { ...pickFields(given, CONTRACT_CONFIG_FIELDS) }
  for (const name of Object.keys(change)) checkContractLevel(scope, 'invalidConfig', name)
  try {
    for (const name of Object.keys(CONFIG_PARTS) as (keyof typeof CONFIG_PARTS)[]) {
      const text = change[name]
      if (text === undefined) continue
      const part = parsePart<object>(text, name, CONFIG_PARTS[name])
      if (name.endsWith('RuleSet')) checkRules(part)
      change[name] = JSON.stringify(part)
    }
  } catch (error) {
    throw error instanceof InvalidSchemaError ? new Rejection('invalidConfig', error.message) : error
  }
  return change
}

export function deleteConfig(
  scope: RequestScope,
  { subject = GLOBAL }: DeleteSchemaSettingRequest
): SchemaConfigResponse {
  const config = ownConfig(scope.state, subject, 'subjectNotFound')
  checkWritable(scope, subject)
  return scope.write(configRemoval(scope.state, subject), { error: null, config })
}

export function getMode({ state }: RequestScope, request: GetSchemaSettingRequest): SchemaModeResponse {
  const { defaultToGlobal, subject = GLOBAL } = request
  return {
    error: null,
    mode: defaultToGlobal ? effectiveMode(state, subject) : ownMode(state, subject, 'noSubjectMode')
  }
}

export function setMode(scope: RequestScope, request: SetSchemaModeRequest): SchemaModeResponse {
  const { access, principal, state } = scope
  const { force, subject = GLOBAL } = request
  const mode = parseChoice('invalidMode', 'mode', REGISTRY_MODES, request.mode)
  if (mode === 'IMPORT') throwIf(access.authorize(principal, 'alterRegistry'))
  checkNotMirrored(scope, true)
  const mustBeEmpty = mode === 'IMPORT' && !force && effectiveMode(state, subject) !== 'IMPORT'
  if (mustBeEmpty && (subject === GLOBAL ? state.hasLiveVersions() : state.versionsOf(subject).some(isLive))) {
    throw new Rejection(
      'notPermitted',
      `${ownerText(subject)} is not empty; use force=true to enter IMPORT mode anyway`
    )
  }
  checkRoom(scope, state.modes, subject, 'modes')
  return scope.write([{ kind: 'mode', subject, mode }], { error: null, mode })
}

export function deleteMode(scope: RequestScope, { subject = GLOBAL }: DeleteSchemaSettingRequest): SchemaModeResponse {
  const mode = ownMode(scope.state, subject, 'subjectNotFound')
  checkNotMirrored(scope, true)
  return scope.write(modeRemoval(scope.state, subject), { error: null, mode })
}

export function configRemoval({ configs }: RegistryState, subject: string): readonly RegistryRecord[] {
  return configs.has(subject) ? [{ kind: 'config', subject, config: undefined }] : []
}

export function modeRemoval({ modes }: RegistryState, subject: string): readonly RegistryRecord[] {
  return modes.has(subject) ? [{ kind: 'mode', subject, mode: undefined }] : []
}

/** The global settings can be changed even if the registry is full. */
function checkRoom(scope: RequestScope, settings: ReadonlyMap<string, unknown>, subject: string, noun: string): void {
  if (subject === GLOBAL || settings.has(subject)) return
  checkCapacity(scope, 'schema.registry.max.versions', settings.size + 1, noun)
  checkMemory(scope, entryBytes(subject))
}

/** The result always has a level, because clients expect one. */
function ownConfig(state: RegistryState, subject: string, ifAbsent: RejectionReason): EffectiveConfig {
  const own = state.configs.get(subject)
  if (own === undefined && subject !== GLOBAL) {
    throw new Rejection(ifAbsent, `${ownerText(subject)} has no configuration of its own`)
  }
  return { ...own, compatibility: effectiveConfig(state, subject).compatibility }
}

function ownMode(state: RegistryState, subject: string, ifAbsent: RejectionReason): RegistryMode {
  if (subject === GLOBAL || state.modes.has(subject)) return effectiveMode(state, subject)
  throw new Rejection(ifAbsent, `${ownerText(subject)} has no mode of its own`)
}

function ownerText(subject: string): string {
  return subject === GLOBAL ? 'the registry' : `subject ${quote(subject)}`
}
