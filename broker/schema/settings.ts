// Reads and changes the configuration and the mode of a subject, or of the whole registry.

import { throwIf, weirError } from '../../src/base/error-code.ts'
import { NODE, principalText } from '../../src/base/principal.ts'
import { schemaMirrorOf } from '../../src/metadata/schema-registry.ts'
import type {
  DeleteSchemaSettingRequest,
  GetSchemaSettingRequest,
  SchemaConfigResponse,
  SchemaModeResponse,
  SetSchemaConfigRequest,
  SetSchemaModeRequest
} from '../../src/rpc/messages.ts'
import { quote } from '../../src/schema/errors.ts'
import {
  COMPATIBILITY_LEVELS,
  REGISTRY_MODES,
  type CompatibilityLevel,
  type RegistryMode
} from '../../src/schema/types.ts'
import { entryBytes, isLive, type RegistryState } from './registry-state.ts'
import { Rejection, type RejectionReason } from './rejection.ts'
import type { RequestScope } from './request-scope.ts'
import { GLOBAL, type RegistryConfig, type RegistryRecord } from './schema-records.ts'
import { checkCapacity, checkMemory, parseChoice } from './validation.ts'

const CONFIG_FIELDS: ReadonlySet<string> = new Set(['compatibility', 'normalize', 'compatibilityPolicy'])
const POLICIES = ['STRICT', 'LENIENT'] as const

export type EffectiveConfig = RegistryConfig & { readonly compatibility: CompatibilityLevel }

export function effectiveConfig({ configs }: RegistryState, subject: string): EffectiveConfig {
  return { compatibility: 'BACKWARD', ...configs.get(GLOBAL), ...configs.get(subject) }
}

export function effectiveMode({ modes }: RegistryState, subject: string): RegistryMode {
  return modes.get(subject) ?? modes.get(GLOBAL) ?? 'READWRITE'
}

/** True if the request comes from the mirror that follows another registry. Modes do not apply to it. */
export function isFromMirror({ principal }: Pick<RequestScope, 'principal'>): boolean {
  return principalText(principal) === principalText(NODE)
}

export function checkWritable(scope: RequestScope, subject: string): void {
  checkNotMirrored(scope)
  if (isFromMirror(scope) || effectiveMode(scope.state, subject) !== 'READONLY') return
  const owner = ownerText(scope.state.modes.has(subject) ? subject : GLOBAL)
  throw new Rejection('notPermitted', `${owner} is in READONLY mode; set its mode to READWRITE first`)
}

function checkNotMirrored(scope: RequestScope): void {
  const mirror = schemaMirrorOf(scope.image())
  if (mirror === undefined && isFromMirror(scope)) {
    // The metadata of one of the two brokers is behind. After a promotion, the mirror must not change anything.
    throw weirError('COORDINATOR_NOT_AVAILABLE', 'no mirror copies a schema registry', 'retry')
  }
  if (mirror === undefined || isFromMirror(scope)) return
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
      : { compatibilityPolicy: parseChoice('invalidConfig', 'compatibility policy', POLICIES, policy) })
  }
  checkWritable(scope, subject)
  checkRoom(scope, configs, subject, 'configurations')
  const unknown = request.clear.find((field) => !CONFIG_FIELDS.has(field))
  if (unknown !== undefined) throw new Rejection('invalidConfig', `cannot clear the unknown field ${quote(unknown)}`)
  const kept = Object.entries(configs.get(subject) ?? {}).filter(([field]) => !request.clear.includes(field))
  const config: RegistryConfig = { ...Object.fromEntries(kept), ...change }
  return scope.write([{ kind: 'config', subject, config }], { error: null, config: change })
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
  checkNotMirrored(scope)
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
  checkNotMirrored(scope)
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
