// The entry point of the SDK. `connect` uses the system's clock, timers, random number generator and network unless the
// caller supplies others.

import '../lib/os/bundle-require.ts'

import { weirError } from '../lib/base/error-code.ts'
import { clientCertificates } from '../lib/os/certificates.ts'
import { systemClock, systemRandom, systemTimers } from '../lib/os/system.ts'
import { grpcNetwork } from '../lib/rpc/grpc-network.ts'
import { checkConnectOptions } from './arguments/arguments.ts'
import { callUserFunction } from './callbacks.ts'
import { openConnection } from './connection.ts'
import type { ClientPorts, ConnectOptions, Weir } from './types.ts'

export { WeirError } from '../lib/base/error-code.ts'
export { assessHealth } from './admin/health-assessment.ts'
export { SchemaRegistryError } from './schema/registry-error.ts'
export { readClientFile } from '../lib/os/client-file.ts'
export type * from './types.ts'

/**
 * Connects to a cluster. Resolves when one of the `bootstrap` nodes has responded, or immediately if `lazy` is set.
 *
 * Rejects with a `WeirError`: NETWORK_EXCEPTION or REQUEST_TIMED_OUT if no node responds within `timeoutMs`, or
 * INVALID_REQUEST if the options are invalid.
 */
export async function connect(options: ConnectOptions): Promise<Weir> {
  checkConnectOptions(options)
  return openConnection(options, options.ports ?? systemPorts(options), options.ports === undefined)
}

function systemPorts({ password, tls, token, user = '' }: ConnectOptions): ClientPorts {
  if (!tls && (password !== undefined || token !== undefined)) {
    throw weirError(
      'INVALID_REQUEST',
      'password and token authentication require TLS',
      'set the tls option, for example tls: {}'
    )
  }
  if (password !== undefined && token !== undefined) {
    throw weirError('INVALID_REQUEST', 'password and token are mutually exclusive', 'set only one of them')
  }
  if (password !== undefined && /:/.test(user)) {
    throw weirError(
      'INVALID_REQUEST',
      `user name ${JSON.stringify(user)} contains a colon, which password authentication over gRPC does not support`,
      'use another user name, a client certificate or a token'
    )
  }
  const basic = password === undefined ? undefined : `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`
  const authorization = token !== undefined ? bearerAuthorization(token) : basic === undefined ? undefined : () => basic
  return {
    clock: systemClock(),
    timers: systemTimers(),
    random: systemRandom(),
    network: grpcNetwork({ tls: { dial: clientCertificates(tls ?? undefined), authorization } })
  }
}

function bearerAuthorization(token: string | (() => string)): () => string {
  if (typeof token === 'function') return () => bearerHeader(callUserFunction('token', token))
  const header = bearerHeader(token)
  return () => header
}

/** Accepts only printable ASCII, because gRPC rejects other characters with an error that would reveal the token. */
function bearerHeader(token: unknown): string {
  const text = Buffer.isBuffer(token) ? token.toString() : token
  if (typeof text === 'string' && /^[ -~]*$/.test(text)) return `Bearer ${text}`
  throw weirError(
    'INVALID_REQUEST',
    'the token is not a string of printable ASCII characters',
    'check the token for a trailing line break'
  )
}
