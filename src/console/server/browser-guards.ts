// Keeps other web sites from using the console through a visitor's browser.

import type { MiddlewareHandler } from 'hono'
import { secureHeaders } from 'hono/secure-headers'

import type { ConsoleEnv } from './context.ts'
import { ApiError } from './errors.ts'

const HOST = /^(\[[\da-f:.]+\]|[\w.-]+)(?::\d{1,5})?$/
const IP_ADDRESS = /^\[|^\d{1,3}(\.\d{1,3}){3}$/
const QUOTED_CHARS_MAX = 300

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

/**
 * Prevents DNS rebinding, in which a site points its own name at the broker. The browser then treats the console as part
 * of that site, but still sends the site's name. An IP address cannot be rebound.
 */
export const checkHost: MiddlewareHandler<ConsoleEnv> = (c, next) => {
  const header = c.req.header('host') ?? ''
  const host = HOST.exec(header.toLowerCase())?.[1]
  if (host !== undefined && (IP_ADDRESS.test(host) || c.env.settings.allowedHosts.includes(host))) return next()
  throw new ApiError(
    403,
    'HOST_NOT_ALLOWED',
    `the console is not served under the host name ${quote(host ?? header)}`,
    "use the broker's IP address, or add the name to console.allowed.hosts"
  )
}

/**
 * Prevents cross-site request forgery. SameSite cookies are not enough: they do not distinguish ports, and a browser
 * also presents a client certificate on behalf of other sites. A browser omits both headers only from a GET request over
 * plain HTTP, which changes nothing, and whose response it does not show to another site.
 */
export const checkOrigin: MiddlewareHandler<ConsoleEnv> = (c, next) => {
  const { host = '', origin, 'sec-fetch-site': site = 'none' } = c.req.header()
  // A proxy may add TLS to a console that has none.
  const schemes = c.env.settings.isSecure ? ['https'] : ['http', 'https']
  const isOwn = (scheme: string) =>
    URL.canParse(`${scheme}://${host}`) && new URL(`${scheme}://${host}`).origin === origin
  if ((origin === undefined || schemes.some(isOwn)) && (site === 'same-origin' || site === 'none')) return next()
  throw new ApiError(
    403,
    'ORIGIN_NOT_ALLOWED',
    `the console at ${quote(host)} accepts no requests from ${origin === undefined ? 'other sites' : quote(origin)}`,
    "a proxy must pass the browser's Host header on unchanged"
  )
}

function quote(text: string): string {
  return JSON.stringify(text.slice(0, QUOTED_CHARS_MAX))
}
