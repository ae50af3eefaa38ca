// The error of all schema registry operations.

import { ErrorCode, fault, WeirError, type ErrorName, type Fault } from '../../lib/base/error-code.ts'
import { shareClass } from '../../lib/base/shared-class.ts'

/** A `WeirError` that also has the error code of Confluent's REST API. */
export class SchemaRegistryError extends WeirError {
  /** For example, 40401 if a subject does not exist. An external registry may report only an HTTP status. */
  readonly errorCode: number
  /** The HTTP status, which is the first three digits of `errorCode`. */
  readonly status: number

  constructor(errorCode: number, from: Fault, cause?: unknown) {
    super(from, cause)
    this.errorCode = errorCode
    this.status = statusOf(errorCode)
  }
}
shareClass(SchemaRegistryError, 'SchemaRegistryError')

const NAME_BY_STATUS = new Map<number, ErrorName>([
  [401, 'SASL_AUTHENTICATION_FAILED'],
  [403, 'SUBJECT_AUTHORIZATION_FAILED'],
  [404, 'RESOURCE_NOT_FOUND'],
  [409, 'POLICY_VIOLATION'],
  [429, 'THROTTLING_QUOTA_EXCEEDED']
])

const ERROR_CODE_BY_CODE = new Map([
  [ErrorCode.INVALID_REQUEST, 400],
  [ErrorCode.SASL_AUTHENTICATION_FAILED, 40101],
  [ErrorCode.SUBJECT_AUTHORIZATION_FAILED, 40301],
  [ErrorCode.CLUSTER_AUTHORIZATION_FAILED, 40301],
  [ErrorCode.MESSAGE_TOO_LARGE, 42209],
  [ErrorCode.REQUEST_TIMED_OUT, 50002],
  [ErrorCode.NETWORK_EXCEPTION, 50003]
])
const STORE_ERROR = 50001

export function statusOf(errorCode: number): number {
  return Number(String(errorCode).slice(0, 3))
}

/** Creates the error for a request that the registry has rejected. */
export function registryError(errorCode: number, message: string, hint?: string): SchemaRegistryError {
  const status = statusOf(errorCode)
  const name = NAME_BY_STATUS.get(status) ?? (status < 500 ? 'INVALID_REQUEST' : 'UNKNOWN_SERVER_ERROR')
  return new SchemaRegistryError(errorCode, fault(name, message, hint))
}

/** Adds the closest of Confluent's codes to a `WeirError`. Any other value is returned unchanged. */
export function asRegistryError(error: unknown): unknown {
  if (!(error instanceof WeirError) || error instanceof SchemaRegistryError) return error
  return new SchemaRegistryError(ERROR_CODE_BY_CODE.get(error.code) ?? STORE_ERROR, error.fault(), error.cause)
}
