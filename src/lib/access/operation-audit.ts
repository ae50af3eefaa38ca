// Writes a change to the audit log, under the method name and resource type that its operation declares.

import type { Principal } from '../base/principal.ts'
import type { AuditedChange } from './audit.ts'
import type { Access } from './authorizer.ts'
import { API_OPERATIONS, operationOf, type ApiOperation, type OperationName, type OperationWith } from './operations.ts'

/** An operation whose audit entries name resources of one type. */
export type AuditedOperation = OperationWith<{ readonly audit: Exclude<ApiOperation['audit'], 'split'> }>

interface Change extends Pick<AuditedChange, 'fault' | 'isRoutine' | 'request'> {
  /** The name of the resource. Absent for the cluster. */
  readonly name?: string | undefined
}

export function hasAuditedResource(operation: OperationName): operation is AuditedOperation {
  const { audit } = operationOf(operation)
  return audit !== undefined && audit !== 'split'
}

export function loggedMethodOf(operation: OperationName): string {
  return operationOf(operation).loggedAs ?? operation.slice(operation.indexOf('/') + 1)
}

export function loggedResourceOf(operation: AuditedOperation, name: string | undefined): string {
  return name === undefined ? 'CLUSTER' : `${API_OPERATIONS[operation].audit}:${name}`
}

/** Call this where the change is made, so that a request is logged once, whichever listener or broker received it. */
export function auditChange(
  access: Access,
  principal: Principal,
  operation: AuditedOperation,
  { name, ...change }: Change
): void {
  access.audit(principal, { method: loggedMethodOf(operation), resource: loggedResourceOf(operation, name), ...change })
}
