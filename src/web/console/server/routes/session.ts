// The routes that describe, create and end a session. They need no login and also work in read-only mode.

import { WeirError } from '../../../../lib/base/error-code.ts'
import { RELEASE_VERSION } from '../../../../lib/base/release.ts'
import { ApiError, badRequest } from '../../../http/server/api-error.ts'
import { optional, text } from '../../../http/server/fields.ts'
import { Hono } from '../../../http/server/hono-package.ts'
import type { Credentials, Session } from '../../api/session.ts'
import type { ConsoleContext, ConsoleEnv } from '../context.ts'
import { deleteSessionCookie, identityOf, sessionCookie, setSessionCookie, type Identity } from '../identity.ts'
import { bodyOf } from '../parameters.ts'

const PASSWORD_CHARS_MAX = 4_096
const TOKEN_CHARS_MAX = 16_384

export const sessionRoutes = new Hono<ConsoleEnv>()
  .get('/session', (c) => c.json(describe(c, identityOf(c))))
  .post('/session', async (c) => {
    const { certificate, peer, sessions, settings } = c.env
    if (!settings.isSecure) {
      const hint = 'passwords and tokens require tls.mode=required'
      throw new ApiError(400, 'SECURITY_DISABLED', 'this console has no login, because it does not use TLS', hint)
    }
    if (certificate !== undefined) {
      throw badRequest(`the client certificate already identifies user ${JSON.stringify(certificate)}`)
    }
    if (settings.loginMethods.length === 0) {
      const hint = 'passwords and tokens require tls.client.auth=none'
      throw new ApiError(401, 'LOGIN_REQUIRED', 'this broker accepts only client certificates', hint)
    }
    const session = await sessions.logIn(await credentialsOf(c), peer).catch((error: unknown) => {
      const isWrong = error instanceof WeirError && error.name === 'SASL_AUTHENTICATION_FAILED'
      throw isWrong ? new ApiError(401, error.name, error.message) : error
    })
    sessions.end(sessionCookie(c))
    setSessionCookie(c, session.secret)
    return c.json(describe(c, session))
  })
  .delete('/session', (c) => {
    if (c.env.settings.isSecure) {
      c.env.sessions.end(sessionCookie(c))
      deleteSessionCookie(c)
    }
    return c.json(describe(c, identityOf(c)))
  })

async function credentialsOf(c: ConsoleContext): Promise<Credentials> {
  const { password, token, user } = await bodyOf(c, {
    user: optional(text()),
    password: optional(text(PASSWORD_CHARS_MAX)),
    token: optional(text(TOKEN_CHARS_MAX))
  })
  if (token === undefined && user !== undefined && password !== undefined) return { user, password }
  if (token === undefined || user !== undefined || password !== undefined) {
    throw badRequest('expected either user and password, or token')
  }
  if (/^[\w+/=.~-]+$/.test(token.trim())) return { token: token.trim() }
  throw badRequest('the token is empty or contains invalid characters', 'paste the token without the word "Bearer"')
}

function describe(c: ConsoleContext, identity: Identity | undefined): Session {
  const { brokerId, isSecure, loginMethods, readOnlyReason } = c.env.settings
  return {
    user: identity?.user ?? null,
    loginRequired: isSecure,
    ...(identity !== undefined && { authenticatedBy: identity.method }),
    methods: loginMethods,
    readOnly: readOnlyReason !== undefined,
    ...(readOnlyReason !== undefined && { readOnlyReason }),
    brokerId,
    version: RELEASE_VERSION
  }
}
