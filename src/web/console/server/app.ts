// The console's Hono app. The order of its middleware is the order in which a request is checked.

import { notFound } from '../../http/server/api-error.ts'
import { Hono } from '../../http/server/hono-package.ts'
import { assetRoutes } from './assets.ts'
import { checkHost, checkOrigin, securityHeaders } from './browser-guards.ts'
import type { ConsoleEnv } from './context.ts'
import { errorBody, toApiError } from './errors.ts'
import { runAsUser } from './identity.ts'
import { enforceReadOnly } from './read-only.ts'
import { AREAS } from './routes/all.ts'
import { sessionRoutes } from './routes/session.ts'

export const API = '/console/api'

export function createApp(areas: readonly Hono<ConsoleEnv>[] = AREAS): Hono<ConsoleEnv> {
  const app = new Hono<ConsoleEnv>()
  app.use(securityHeaders, checkHost)
  app.use(`${API}/*`, (c, next) => {
    c.header('cache-control', 'no-store')
    return next()
  })
  app.use(`${API}/*`, checkOrigin)
  app.route(API, sessionRoutes)
  app.use(`${API}/*`, runAsUser, enforceReadOnly)
  for (const area of areas) app.route(API, area)
  app.all(`${API}/*`, noRoute)
  app.get('/console', (c) => c.redirect('console/'))
  app.route('/console', assetRoutes())
  app.all('*', noRoute)
  app.onError((thrown, c) => {
    const error = toApiError(c, thrown)
    return c.json(errorBody(error), error.status)
  })
  return app
}

function noRoute(): never {
  throw notFound('the console has no route with this method and path')
}
