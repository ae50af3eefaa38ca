// Reads and writes the gRPC metadata that identifies the original caller of a forwarded call. Older nodes ignore it.

import type { Metadata } from '@grpc/grpc-js'

import { ANONYMOUS } from '../base/principal.ts'
import type { ForwardedCaller } from '../ports.ts'

/** The `-bin` suffix allows arbitrary bytes in the value, so any principal name can be sent. */
const KEY = 'weir-forwarded-caller-bin'
/** Contains the client's address. Absent if the broker makes the call on its own behalf. */
const HOST_KEY = 'weir-forwarded-host'
const VIA_KEY = 'weir-forwarded-via'
/** Matches the broker id, the broker epoch, and the principal's type and name. */
const FORMAT = /^(-?\d{1,15}) (-?\d{1,15}) ([^:]*):(.*)$/s
/** The value returned for malformed metadata. No broker has the id -1, so controllers never trust this caller. */
const MALFORMED: ForwardedCaller = { principal: ANONYMOUS, brokerId: -1, brokerEpoch: -1 }

export function writeForwardedCaller(
  metadata: Metadata,
  { principal, brokerId, brokerEpoch, via }: ForwardedCaller
): void {
  metadata.set(KEY, Buffer.from(`${brokerId} ${brokerEpoch} ${principal.type}:${principal.name}`))
  if (principal.host !== undefined) metadata.set(HOST_KEY, principal.host)
  if (via !== undefined) metadata.set(VIA_KEY, via)
}

/** Returns undefined if the call was not forwarded. */
export function readForwardedCaller(metadata: Metadata): ForwardedCaller | undefined {
  const [value] = metadata.get(KEY)
  if (value === undefined) return undefined
  const [, brokerId, brokerEpoch, type, name] = FORMAT.exec(value.toString()) ?? []
  if (type === undefined || name === undefined) return MALFORMED
  const [host] = metadata.get(HOST_KEY)
  const principal = host === undefined ? { type, name } : { type, name, host: host.toString() }
  const caller = { principal, brokerId: Number(brokerId), brokerEpoch: Number(brokerEpoch) }
  const [via] = metadata.get(VIA_KEY)
  return via === 'kafka' || via === 'auto-creation' ? { ...caller, via } : caller
}
