// The table of the registry's operations: for each method of the Schemas service, its permission and its rule.

import type { ActionName } from '../../src/lib/access/actions.ts'
import type { Access } from '../../src/lib/access/authorizer.ts'
import { throwIf } from '../../src/lib/base/error-code.ts'
import type { Principal } from '../../src/lib/base/principal.ts'
import type { Method } from '../../src/lib/ports.ts'
import type { SchemaConfig, SchemaDefinition, SchemaRejection, SchemaVersion } from '../../src/lib/rpc/messages.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import { checkSchema } from './compatibility.ts'
import { deleteSubject, deleteVersion } from './deletion.ts'
import { listReferrers, listSubjects, listVersions } from './listings.ts'
import { getSchema, getVersion, lookupSchema } from './lookups.ts'
import { registerAsReader, registerSchema } from './registration.ts'
import type { Rejection } from './rejection.ts'
import type { RequestScope } from './request-scope.ts'
import { deleteConfig, deleteMode, getConfig, getMode, setConfig, setMode } from './settings.ts'
import { checkSubject } from './validation.ts'

/** The fields that have the same meaning in every request that has them. */
export interface RegistryRequest {
  readonly subject?: string | undefined
  readonly id?: number | undefined
  readonly guid?: string | undefined
  readonly withRules?: boolean | undefined
  readonly config?: SchemaConfig | null
  readonly schema?: SchemaDefinition | null
  readonly requestId?: string | undefined
}

export interface RegistryResponse {
  readonly error: SchemaRejection | null
  readonly version?: SchemaVersion | null
}

/**
 * - `readId` returns something immutable. `read` returns something that can change.
 * - `check` is a read that fails if the registry is not enabled.
 * - `put` is an idempotent change, which creates the registry if necessary.
 * - `delete` is a change that needs a receipt to be repeatable.
 */
type OperationKind = 'readId' | 'read' | 'check' | 'put' | 'delete'

export interface Operation {
  readonly method: Method<RegistryRequest, RegistryResponse>
  readonly kind: OperationKind
  /** The permissions for a request with a subject and without one. Where there is none, `run` authorizes. */
  readonly actions: readonly [onSubject?: ActionName, onRegistry?: ActionName]
  readonly run: (scope: RequestScope, request: RegistryRequest) => RegistryResponse | Promise<RegistryResponse>
}

function define<Req, Res extends RegistryResponse>(
  method: Method<Req, Res>,
  kind: OperationKind,
  run: (scope: RequestScope, request: NoInfer<Req>) => NoInfer<Res | Promise<Res>>,
  ...actions: Operation['actions']
): [string, Operation] {
  return [method.path, { method, kind, actions, run } as unknown as Operation]
}

const { schemas } = methods

/** The operations by method path. */
export const OPERATIONS: ReadonlyMap<string, Operation> = new Map([
  define(schemas.registerSchema, 'put', registerSchema, 'writeSubject'),
  define(schemas.lookupSchema, 'read', lookupSchema, 'readSubject'),
  define(schemas.checkSchema, 'check', checkSchema, 'readSubject'),
  define(schemas.getSchema, 'readId', getSchema),
  define(schemas.getSchemaVersion, 'read', getVersion, 'readSubject'),
  define(schemas.listSubjects, 'read', listSubjects),
  define(schemas.listSchemaVersions, 'read', listVersions, 'describeSubject'),
  define(schemas.listSchemaReferrers, 'read', listReferrers, 'describeSubject'),
  define(schemas.deleteSubject, 'delete', deleteSubject, 'deleteSubject'),
  define(schemas.deleteSchemaVersion, 'delete', deleteVersion, 'deleteSubject'),
  define(schemas.getSchemaConfig, 'read', getConfig, 'describeSubjectConfigs', 'describeRegistry'),
  define(schemas.setSchemaConfig, 'put', setConfig, 'alterSubjectConfigs', 'alterRegistry'),
  define(schemas.deleteSchemaConfig, 'delete', deleteConfig, 'alterSubjectConfigs', 'alterRegistry'),
  define(schemas.getSchemaMode, 'read', getMode, 'describeSubjectConfigs', 'describeRegistry'),
  define(schemas.setSchemaMode, 'put', setMode, 'alterSubjectConfigs', 'alterRegistry'),
  define(schemas.deleteSchemaMode, 'delete', deleteMode, 'alterSubjectConfigs', 'alterRegistry')
])

const [, REGISTER_AS_READER] = define(schemas.registerSchema, 'read', registerAsReader, 'readSubject')

export function operationFor(
  access: Access,
  principal: Principal,
  path: string,
  { subject }: RegistryRequest
): Operation {
  if (subject !== undefined) checkSubject(subject)
  const isReader =
    path === schemas.registerSchema.path &&
    !access.isAuthorized(principal, 'writeSubject', subject) &&
    access.isAuthorized(principal, 'readSubject', subject)
  return isReader ? REGISTER_AS_READER : OPERATIONS.get(path)!
}

/** Throws if the request's subject is invalid or the caller lacks the operation's permission. */
export function admit(
  access: Access,
  principal: Principal,
  { actions }: Operation,
  { subject }: RegistryRequest
): void {
  if (subject !== undefined) checkSubject(subject)
  const action = actions[subject === undefined ? 1 : 0]
  if (action !== undefined) throwIf(access.authorize(principal, action, subject))
}

/** Returns a response whose other fields have their default values. */
export function rejectionResponse({ method }: Operation, { code, message }: Rejection): RegistryResponse {
  return { ...method.decodeResponse(new Uint8Array(0)), error: { code, message } }
}
