// Keeps other web sites from using the console through a visitor's browser.

import { rejectOtherSites, rejectUnknownHost } from '../../http/server/browser-checks.ts'
import { type MiddlewareHandler, secureHeaders } from '../../http/server/hono-package.ts'
import type { ConsoleEnv } from './context.ts'

export const securityHeaders: MiddlewareHandler<ConsoleEnv> = secureHeaders({
  contentSecurityPolicy: {
    defaultSrc: ["'none'"],
    scriptSrc: ["'self'"],
    styleSrc: ["'self'"],
    imgSrc: ["'self'", 'data:'],
    fontSrc: ["'self'"],
    connectSrc: ["'self'"],
    baseUri: ["'none'"],
    formAction: ["'self'"],
    frameAncestors: ["'none'"]
  },
  xFrameOptions: 'DENY',
  referrerPolicy: 'same-origin',
  // This header would apply to every port of the host.
  strictTransportSecurity: false
})

export const checkHost: MiddlewareHandler<ConsoleEnv> = (c, next) => {
  rejectUnknownHost('console', c.req.header('host') ?? '', c.env.settings)
  return next()
}

export const checkOrigin: MiddlewareHandler<ConsoleEnv> = (c, next) => {
  rejectOtherSites('console', c.req.header(), c.env.settings)
  return next()
}
