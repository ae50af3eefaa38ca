// Validates the options of an external registry. No error quotes a URL as it was given, since it may hold a password.

import { weirError } from '../../lib/base/error-code.ts'
import { isError } from '../../lib/base/realms.ts'
import type { HttpTls } from '../../lib/os/http-client.ts'
import { ABORT_SIGNAL, applyRule, CHECKED_ON_USE, required, STRING } from '../arguments/argument-rules.ts'
import { shape } from '../arguments/argument-shape.ts'
import { integerOption, TIMEOUT_MS } from '../arguments/numeric-options.ts'
import type { ExternalRegistryOptions } from './registry-types.ts'

const MIB = 1024 * 1024

const OPTIONS = required(
  shape<ExternalRegistryOptions>(
    {
      url: required(CHECKED_ON_USE),
      user: STRING,
      password: CHECKED_ON_USE,
      token: CHECKED_ON_USE,
      tls: shape<HttpTls>({ ca: STRING, cert: STRING, key: STRING }),
      timeoutMs: CHECKED_ON_USE,
      maxResponseBytes: CHECKED_ON_USE,
      signal: ABORT_SIGNAL
    },
    { aliases: { host: 'url', baseURLs: 'url', username: 'user', auth: 'user', ca: 'tls' } }
  )
)

export interface Credentials {
  readonly authorization: string
  /** The texts to remove from a server's error messages. */
  readonly secrets: readonly string[]
}

export interface RestServer {
  readonly origin: string
  /** Has no trailing slash. */
  readonly pathPrefix: string
  credentials(): Promise<Credentials | undefined>
}

export interface RestSettings {
  readonly servers: readonly RestServer[]
  readonly timeoutMs: number
  readonly maxResponseBytes: number
}

/** Throws INVALID_REQUEST if an option is invalid. */
export function restSettings(options: ExternalRegistryOptions): RestSettings {
  applyRule(OPTIONS, options, 'externalRegistry', 'options')
  if (options.token && (options.user || options.password)) {
    throw weirError('INVALID_REQUEST', 'the schema registry has both a user and a token', 'set only one of them')
  }
  return {
    servers: String(options.url)
      .split(/,(?=\s*https?:)/i)
      .map((url) => serverOf(url, options)),
    timeoutMs: integerOption(options.timeoutMs, { name: 'timeoutMs', ...TIMEOUT_MS, defaultValue: 30_000 }),
    maxResponseBytes: integerOption(options.maxResponseBytes, {
      name: 'maxResponseBytes',
      min: 1,
      max: 256 * MIB,
      defaultValue: 32 * MIB
    })
  }
}

function serverOf(text: string, { token, ...options }: ExternalRegistryOptions): RestServer {
  const url = URL.canParse(text) ? new URL(text) : undefined
  // An unescaped `/`, `?` or `#` in a password turns the rest of it into a path, a query or a fragment.
  if (url === undefined || !/^https?:$/.test(url.protocol) || url.search || url.hash || url.pathname.includes('@')) {
    throw invalidUrl()
  }
  const user = options.user || decodeUserInfo(url.username)
  const password = options.password || decodeUserInfo(url.password)
  const basic = Buffer.from(`${user}:${password}`).toString('base64')
  return {
    origin: url.origin,
    pathPrefix: url.pathname.replace(/\/$/, ''),
    async credentials() {
      if (token) return bearerCredentials(typeof token === 'function' ? await token() : token)
      return user || password ? { authorization: `Basic ${basic}`, secrets: [basic, password || user] } : undefined
    }
  }
}

function bearerCredentials(token: unknown): Credentials {
  if (typeof token === 'string' && /^[ -~]+$/.test(token)) return { authorization: `Bearer ${token}`, secrets: [token] }
  throw weirError(
    'SASL_AUTHENTICATION_FAILED',
    'the token of the schema registry is not a string of printable ASCII characters',
    'check the token for a trailing line break'
  )
}

function decodeUserInfo(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch (error) {
    throw isError(error, URIError) ? invalidUrl() : error
  }
}

function invalidUrl(): Error {
  return weirError(
    'INVALID_REQUEST',
    'invalid schema registry URL: expected http[s]://[USER:PASSWORD@]HOST[:PORT][/PATH]',
    'percent-encode special characters in the user and the password'
  )
}
