// The errors for a request that names a broker, a controller or a host that is not part of the cluster.

import { fault, type Fault } from './error-code.ts'

const LISTED_HOSTS_MAX = 10
export const HOST_ID_LENGTH_MAX = 253

export function unknownBroker(id: number): Fault {
  return fault('BROKER_ID_NOT_REGISTERED', `broker ${id} is not registered`, 'run `weir node list` to list the brokers')
}

export function unknownController(id: number): Fault {
  return fault(
    'INVALID_REQUEST',
    `controller ${id} is not in the quorum`,
    'run `weir quorum status` to list the controllers'
  )
}

/** `known` has the host of each registered broker. */
export function unknownHost(host: string, known: readonly string[]): Fault {
  const listed = [...new Set(known)].sort().slice(0, LISTED_HOSTS_MAX)
  return fault(
    'BROKER_ID_NOT_REGISTERED',
    `no broker is registered on host "${host.slice(0, HOST_ID_LENGTH_MAX)}"`,
    listed.length === 0 ? undefined : `the hosts include ${listed.join(', ')}`
  )
}
