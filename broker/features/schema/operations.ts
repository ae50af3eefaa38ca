// Maps each method of the Schemas service to its rule, and checks the permission that its operation declares.

import { ACTIONS, type ActionName } from '../../../src/lib/access/actions.ts'
import type { Access } from '../../../src/lib/access/authorizer.ts'
import { hasAuditedResource, type AuditedOperation } from '../../../src/lib/access/operation-audit.ts'
import { operationNameOf, operationOf } from '../../../src/lib/access/operations.ts'
import { throwIf } from '../../../src/lib/base/error-code.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import type { Method } from '../../../src/lib/ports.ts'
import type { SchemaConfig, SchemaDefinition, SchemaRejection, SchemaVersion } from '../../../src/lib/rpc/messages.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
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
  readonly actions: readonly ActionName[]
  readonly auditedAs: AuditedOperation | undefined
  readonly run: (scope: RequestScope, request: RegistryRequest) => RegistryResponse | Promise<RegistryResponse>
}

function define<Req, Res extends RegistryResponse>(
  method: Method<Req, Res>,
  kind: OperationKind,
  run: (scope: RequestScope, request: NoInfer<Req>) => NoInfer<Res | Promise<Res>>,
  overrides: Partial<Pick<Operation, 'actions' | 'auditedAs'>> = {}
): [string, Operation] {
  const name = operationNameOf(method.path)
  const { actions } = operationOf(name)
  const auditedAs = hasAuditedResource(name) ? name : undefined
  return [method.path, { method, kind, actions, auditedAs, run, ...overrides } as unknown as Operation]
}

const { schemas } = methods
/** For a rule that authorizes the subjects that it finds. */
const AUTHORIZES_ITSELF = { actions: [] }

/** The operations by method path. */
export const OPERATIONS: ReadonlyMap<string, Operation> = new Map([
  define(schemas.registerSchema, 'put', registerSchema),
  define(schemas.lookupSchema, 'read', lookupSchema),
  define(schemas.checkSchema, 'check', checkSchema),
  define(schemas.getSchema, 'readId', getSchema, AUTHORIZES_ITSELF),
  define(schemas.getSchemaVersion, 'read', getVersion),
  define(schemas.listSubjects, 'read', listSubjects, AUTHORIZES_ITSELF),
  define(schemas.listSchemaVersions, 'read', listVersions),
  define(schemas.listSchemaReferrers, 'read', listReferrers),
  define(schemas.deleteSubject, 'delete', deleteSubject),
  define(schemas.deleteSchemaVersion, 'delete', deleteVersion),
  define(schemas.getSchemaConfig, 'read', getConfig),
  define(schemas.setSchemaConfig, 'put', setConfig),
  define(schemas.deleteSchemaConfig, 'delete', deleteConfig),
  define(schemas.getSchemaMode, 'read', getMode),
  define(schemas.setSchemaMode, 'put', setMode),
  define(schemas.deleteSchemaMode, 'delete', deleteMode)
])

const [, REGISTER_AS_READER] = define(schemas.registerSchema, 'read', registerAsReader, {
  actions: ['readSubject'],
  auditedAs: undefined
})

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
  const resource = subject === undefined ? 'CLUSTER' : 'SUBJECT'
  const action = actions.find((name) => ACTIONS[name].resource === resource)
  if (action !== undefined) throwIf(access.authorize(principal, action, subject))
}

/** Returns a response whose other fields have their default values. */
export function rejectionResponse({ method }: Operation, { code, message }: Rejection): RegistryResponse {
  return { ...method.decodeResponse(new Uint8Array(0)), error: { code, message } }
}
