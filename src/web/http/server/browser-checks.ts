// Keeps other web sites from using an application through a visitor's browser.

import type { HostSettings } from '../messages.ts'
import { ApiError } from './api-error.ts'

const HOST = /^(\[[\da-f:.]+\]|[\w.-]+)(?::\d{1,5})?$/
const IP_ADDRESS = /^\[|^\d{1,3}(\.\d{1,3}){3}$/
const QUOTED_CHARS_MAX = 300

type SiteHeaders = { readonly [Name in 'host' | 'origin' | 'sec-fetch-site']?: string | undefined }

/**
 * Prevents DNS rebinding, in which a site points its own name at the broker. The browser then treats the broker as part
 * of that site, but still sends the site's name. An IP address cannot be rebound.
 */
export function rejectUnknownHost(application: string, header: string, settings: HostSettings): void {
  const host = HOST.exec(header.toLowerCase())?.[1]
  if (host !== undefined && (IP_ADDRESS.test(host) || settings.allowedHosts.includes(host))) return
  throw new ApiError(
    403,
    'HOST_NOT_ALLOWED',
    `the ${application} is not served under the host name ${quote(host ?? header)}`,
    "use the broker's IP address, or add the name to console.allowed.hosts"
  )
}

/**
 * Prevents cross-site request forgery. SameSite cookies are not enough: they do not distinguish ports, and a browser
 * also presents a client certificate on behalf of other sites. A browser omits both headers only from a GET request over
 * plain HTTP, which changes nothing, and whose response it does not show to another site.
 */
export function rejectOtherSites(application: string, headers: SiteHeaders, settings: HostSettings): void {
  const { host = '', origin, 'sec-fetch-site': site = 'none' } = headers
  // A proxy may add TLS to a port that has none.
  const schemes = settings.isSecure ? ['https'] : ['http', 'https']
  const isOwn = (scheme: string) =>
    URL.canParse(`${scheme}://${host}`) && new URL(`${scheme}://${host}`).origin === origin
  if ((origin === undefined || schemes.some(isOwn)) && (site === 'same-origin' || site === 'none')) return
  throw new ApiError(
    403,
    'ORIGIN_NOT_ALLOWED',
    `the ${application} at ${quote(host)} accepts no requests from ${origin === undefined ? 'other sites' : quote(origin)}`,
    "a proxy must pass the browser's Host header on unchanged"
  )
}

function quote(text: string): string {
  return JSON.stringify(text.slice(0, QUOTED_CHARS_MAX))
}
