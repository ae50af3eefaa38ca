// Handlers for SaslHandshake and SaslAuthenticate, and the check that blocks other APIs until a client authenticates.

import { ErrorCode, WeirError } from '../../../src/lib/base/error-code.ts'
import type { Api } from '../../../src/lib/kafka/api.ts'
import { apiVersions, saslAuthenticate, saslHandshake } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import type { Authenticator } from '../../../src/lib/authentication/authenticator.ts'
import { createSaslExchange, type SaslMechanism } from '../../../src/lib/authentication/sasl.ts'
import type { Random } from '../../../src/lib/ports.ts'
import {
  CloseConnection,
  handler,
  NO_RESPONSE,
  type ConnectionContext,
  type DispatchResult,
  type ApiHandler
} from './dispatch.ts'

const NO_BYTES = new Uint8Array(0)
const PRE_AUTHENTICATION_APIS: ReadonlySet<number> = new Set([apiVersions.key, saslHandshake.key, saslAuthenticate.key])

export interface SaslDependencies {
  readonly authenticator: Authenticator
  readonly mechanisms: readonly SaslMechanism[]
  readonly random: Random
}

export function saslHandlers(deps: SaslDependencies | undefined): readonly ApiHandler[] {
  // With SASL disabled, respond with an error. Closing the connection would not tell the client what is wrong.
  if (deps === undefined) {
    return [handler(saslHandshake, () => ({ errorCode: ErrorCode.ILLEGAL_SASL_STATE, mechanisms: [] }))]
  }
  const { authenticator, mechanisms, random } = deps
  return [
    handler(saslHandshake, ({ mechanism: requested }, { client, version }) => {
      if (client.exchange !== undefined) {
        client.finish()
        return { errorCode: ErrorCode.ILLEGAL_SASL_STATE, mechanisms: [] }
      }
      const mechanism = mechanisms.find((one) => one === requested)
      if (mechanism === undefined) {
        client.finish()
        return { errorCode: ErrorCode.UNSUPPORTED_SASL_MECHANISM, mechanisms }
      }
      client.exchange = createSaslExchange(mechanism, authenticator, random)
      if (version === 0) client.onSaslToken = (token) => authenticateWithBareToken(authenticator, client, token)
      return { errorCode: 0, mechanisms }
    }),
    handler(saslAuthenticate, ({ authBytes }, { client }) => authenticate(authenticator, client, authBytes))
  ]
}

/** Passes one token from the client to its SASL exchange, and returns the SaslAuthenticate response. */
async function authenticate(authenticator: Authenticator, client: ConnectionContext, token: Uint8Array) {
  const { exchange } = client
  if (exchange === undefined)
    return failAuthentication(
      client,
      ErrorCode.ILLEGAL_SASL_STATE,
      'SaslAuthenticate must be preceded by SaslHandshake'
    )
  const step = await exchange.next(Buffer.from(token).toString()).catch(closeIfRetriable)
  if (step instanceof CloseConnection) return step
  if ('failure' in step) {
    authenticator.reportFailure(step.user, client.peer, step.failure)
    return failAuthentication(client, ErrorCode.SASL_AUTHENTICATION_FAILED, step.failure)
  }
  const { response, session } = step
  if (session === undefined) return { errorCode: 0, errorMessage: null, authBytes: Buffer.from(response) }
  client.exchange = undefined
  // A client may re-authenticate, but only as the same user.
  if (client.saslSession !== undefined && client.saslSession.user !== session.user) {
    return failAuthentication(
      client,
      ErrorCode.SASL_AUTHENTICATION_FAILED,
      'cannot change user during re-authentication'
    )
  }
  client.saslSession = authenticator.connectionSession(session)
  return {
    errorCode: 0,
    errorMessage: null,
    authBytes: Buffer.from(response),
    sessionLifetimeMs: authenticator.remainingMs(session)
  }
}

/**
 * Closes the connection on a retriable error. Clients treat every SaslAuthenticate error code as fatal, but they
 * reconnect after a disconnect.
 */
function closeIfRetriable(error: unknown): CloseConnection {
  if (error instanceof WeirError && error.retriable) return new CloseConnection(error.message)
  throw error
}

/**
 * Handles a raw, length-prefixed token after SaslHandshake v0. There is no error code, so a failure closes the
 * connection.
 */
async function authenticateWithBareToken(
  authenticator: Authenticator,
  client: ConnectionContext,
  token: Uint8Array
): Promise<DispatchResult> {
  const result = await authenticate(authenticator, client, token)
  if (result instanceof CloseConnection) return result
  const { authBytes, errorCode } = result
  if (errorCode !== 0) return NO_RESPONSE
  if (client.exchange === undefined) client.onSaslToken = undefined
  const length = Buffer.alloc(4)
  length.writeInt32BE(authBytes.length)
  return { parts: [Buffer.concat([length, authBytes])], whenSent: undefined }
}

function failAuthentication(client: ConnectionContext, errorCode: number, errorMessage: string) {
  client.finish()
  return { errorCode, errorMessage, authBytes: NO_BYTES }
}

/**
 * Returns the reason for closing the connection if the request requires authentication and the client is not
 * authenticated. Otherwise returns undefined.
 */
export function checkAuthentication(
  authenticator: Authenticator | undefined,
  { key, name }: Api,
  client: ConnectionContext
): string | undefined {
  if (authenticator === undefined || PRE_AUTHENTICATION_APIS.has(key)) return undefined
  if (client.saslSession === undefined) {
    return !client.requiresSasl || client.hasClientCertificate
      ? undefined
      : `received ${name} before authentication: set sasl.mechanism and security.protocol=SASL_SSL on the client`
  }
  if (authenticator.isValid(client.saslSession)) return undefined
  client.endAuthentication()
  return `authentication of user ${JSON.stringify(client.saslSession.user)} expired or was revoked`
}
