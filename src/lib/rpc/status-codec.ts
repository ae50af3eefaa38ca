// Converts between a Fault or WeirError and the `Status` message in responses.

import { errorName, isRetriable, WeirError, type Fault } from '../base/error-code.ts'
import type { Status } from './messages.ts'

export const okStatus: Status = Object.freeze({
  code: 0,
  name: 'NONE',
  message: '',
  hint: '',
  leader: null,
  retriable: false
})

export function statusOf(fault: Fault | undefined): Status {
  if (fault === undefined) return okStatus
  return {
    code: fault.code,
    name: errorName(fault.code),
    message: fault.message,
    hint: fault.hint ?? '',
    leader: fault.leader === undefined ? null : { ...fault.leader },
    retriable: isRetriable(fault.code)
  }
}

/** Returns the error in a status, or undefined if the status is missing or reports success. */
export function faultOf(status: Status | null | undefined): Fault | undefined {
  if (status === null || status === undefined || status.code === 0) return undefined
  return {
    code: status.code,
    message: status.message,
    ...(status.hint === '' ? {} : { hint: status.hint }),
    ...(status.leader === null ? {} : { leader: { ...status.leader } })
  }
}

/** Like `faultOf`, but returns a WeirError that can be thrown. */
export function errorOf(status: Status | null | undefined): WeirError | undefined {
  const fault = faultOf(status)
  return fault === undefined ? undefined : new WeirError(fault)
}
