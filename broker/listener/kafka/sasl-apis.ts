// SaslHandshake and SaslAuthenticate: a client logs in before it may send anything else.

import { ErrorCode, WeirError } from '../../../src/base/error-code.ts'
import type { Api } from '../../../src/kafka/api.ts'
import { apiVersions, saslAuthenticate, saslHandshake } from '../../../src/kafka/messages/cluster-messages.ts'
import type { Authenticator } from '../../../src/authentication/authenticator.ts'
import { createSaslExchange, type SaslMechanism } from '../../../src/authentication/sasl.ts'
import type { Random } from '../../../src/ports.ts'
import { CloseConnection, handler, NO_RESPONSE, type Client, type DispatchResult, type Handler } from './dispatch.ts'

const NOTHING = new Uint8Array(0)
const BEFORE_LOGIN: ReadonlySet<number> = new Set([apiVersions.key, saslHandshake.key, saslAuthenticate.key])

export interface SaslDependencies {
  readonly authenticator: Authenticator
  readonly mechanisms: readonly SaslMechanism[]
  readonly random: Random
}

export function saslHandlers(deps: SaslDependencies | undefined): readonly Handler[] {
  // This answer tells a client that nobody logs in here; a closed connection would not.
  if (deps === undefined) {
    return [handler(saslHandshake, () => ({ errorCode: ErrorCode.ILLEGAL_SASL_STATE, mechanisms: [] }))]
  }
  const { authenticator, mechanisms, random } = deps
  return [
    handler(saslHandshake, ({ mechanism: wanted }, { client, version }) => {
      if (client.exchange !== undefined) {
        client.finish()
        return { errorCode: ErrorCode.ILLEGAL_SASL_STATE, mechanisms: [] }
      }
      const mechanism = mechanisms.find((one) => one === wanted)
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

/** Passes one token of the client to its SASL exchange. */
async function authenticate(authenticator: Authenticator, client: Client, token: Uint8Array) {
  const { exchange } = client
  if (exchange === undefined) return refused(client, ErrorCode.ILLEGAL_SASL_STATE, 'SaslHandshake comes first')
  const step = await exchange.next(Buffer.from(token).toString()).catch(closeIfRetriable)
  if (step instanceof CloseConnection) return step
  if ('failure' in step) {
    authenticator.reportFailure(step.user, client.peer, step.failure)
    return refused(client, ErrorCode.SASL_AUTHENTICATION_FAILED, step.failure)
  }
  const { response: answer, session } = step
  if (session === undefined) return { errorCode: 0, errorMessage: null, authBytes: Buffer.from(answer) }
  client.exchange = undefined
  // A login may be renewed, but not passed on to somebody else.
  if (client.saslSession !== undefined && client.saslSession.user !== session.user) {
    return refused(client, ErrorCode.SASL_AUTHENTICATION_FAILED, 'a connection keeps its user')
  }
  client.saslSession = session
  return {
    errorCode: 0,
    errorMessage: null,
    authBytes: Buffer.from(answer),
    sessionLifetimeMs: authenticator.remainingMs(session)
  }
}

/** Clients treat every error code of SaslAuthenticate as final, but connect again after a closed connection. */
function closeIfRetriable(error: unknown): CloseConnection {
  if (error instanceof WeirError && error.retriable) return new CloseConnection(error.message)
  throw error
}

/** After SaslHandshake v0 a token has only a length prefix. There is no error code: a failure closes the connection. */
async function authenticateWithBareToken(
  authenticator: Authenticator,
  client: Client,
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

function refused(client: Client, errorCode: number, errorMessage: string) {
  client.finish()
  return { errorCode, errorMessage, authBytes: NOTHING }
}

/** Why `client` may not send this request, and has its connection closed; undefined when it may. */
export function loginFault(
  authenticator: Authenticator | undefined,
  { key, name }: Api,
  client: Client
): string | undefined {
  if (authenticator === undefined || BEFORE_LOGIN.has(key)) return undefined
  if (client.saslSession === undefined) {
    return !client.requiresSasl || client.hasClientCertificate
      ? undefined
      : `${name} before a login: set sasl.mechanism, and security.protocol=SASL_SSL`
  }
  if (authenticator.isValid(client.saslSession)) return undefined
  client.endAuthentication()
  return `authentication of user ${JSON.stringify(client.saslSession.user)} expired or was revoked`
}
