// Keeps web pages from using the registry through a visitor's browser. Other clients may use any host name.

import type { IncomingHttpHeaders } from 'node:http'

import { rejectOtherSites, rejectUnknownHost } from '../../http/server/browser-checks.ts'
import type { RegistrySettings } from '../messages.ts'

/** Names that the public DNS does not serve, so that a site cannot rebind them. */
const PRIVATE_HOST = /^([\w-]+|[\w.-]+\.(localhost|internal|svc|cluster\.local))(:\d+)?$/i

export function rejectWebPages(headers: IncomingHttpHeaders, settings: RegistrySettings): void {
  rejectOtherSites('schema registry', headers, settings)
  // A browser sends no credentials to a rebound name.
  if (settings.authentication !== 'none' || !mayBeBrowser(headers)) return
  const { host = '' } = headers
  if (!PRIVATE_HOST.test(host)) rejectUnknownHost('schema registry', host, settings)
}

/**
 * Over plain HTTP, a page's GET request to its own origin has neither Origin nor Sec-Fetch headers, and a script can
 * hide the referrer and, in some browsers, the user agent. It can neither remove Accept-Language nor add Sec-Fetch-Mode.
 * The `fetch` of Node.js sends both.
 */
function mayBeBrowser(headers: IncomingHttpHeaders): boolean {
  return (
    ['origin', 'referer', 'sec-fetch-site'].some((name) => headers[name] !== undefined) ||
    headers['user-agent']?.startsWith('Mozilla/') === true ||
    (headers['accept-language'] !== undefined && headers['sec-fetch-mode'] === undefined)
  )
}
