// Validates the definition of a mirror. No message quotes a field of the connection, which may hold a misplaced secret.

import { parseAddress } from '../base/address.ts'
import { fault, type Fault } from '../base/error-code.ts'
import { FEATURE_LEVELS } from '../base/features.ts'
import { quoteValue } from '../base/secrets.ts'
import { checkFeatureLevel } from './feature-level.ts'
import type { MirrorConnection } from './mirror-changes.ts'
import {
  SOURCE_MECHANISMS,
  SOURCE_REGISTRY,
  type MirrorRegistry,
  type MirrorSettings,
  type MirrorSource
} from './mirror.ts'

const NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$/
/** RFC 7628 reserves `auth` for the token. */
const EXTENSION = /^(?!auth=)[A-Za-z]+=[\t -~]+$/
const ADDRESSES_MAX = 100
const ADDRESS_CHARS_MAX = 300
/** Large enough for an operating system's whole CA bundle. */
const CA_CHARS_MAX = 512 * 1024
const FIELD_CHARS_MAX = 32 * 1024
const PATTERNS_MAX = 1_000
const PATTERN_CHARS_MAX = 255
const REPLICATION_FACTOR_MAX = 32_767

function invalid(message: string, hint?: string): Fault {
  return fault('INVALID_REQUEST', message, hint)
}

export function checkMirrorName(name: string): Fault | undefined {
  if (NAME.test(name)) return undefined
  return invalid(
    `invalid mirror name ${quoteValue(name, 100)}: ` +
      'expected 1 to 100 characters from [A-Za-z0-9._-], starting with a letter or digit'
  )
}

function checkFields(owner: string, fields: Pick<MirrorSource, 'ca' | 'cert'>): Fault | undefined {
  for (const [field, value] of Object.entries<unknown>(fields)) {
    const limit = field === 'ca' ? CA_CHARS_MAX : FIELD_CHARS_MAX
    if (typeof value === 'string' && value.length > limit) {
      return invalid(`${owner}'s ${field} has ${value.length} characters, the limit is ${limit}`)
    }
  }
  if (![fields.ca, fields.cert].some((pem) => pem.includes('PRIVATE KEY-----'))) return undefined
  return invalid(`the certificates for ${owner} contain a private key`, 'pass the key separately')
}

export function checkMirrorRegistry({ secrets, ...registry }: MirrorRegistry): Fault | undefined {
  const { ca, cert, url, username } = registry
  const error = checkFields('the schema registry', { ...registry, ...secrets })
  if (error !== undefined) return error
  if (secrets.extensions) return invalid('a schema registry has no SASL extensions')
  if (url === SOURCE_REGISTRY.url) {
    if (ca + cert + username === '' && !Object.values(secrets).some(Boolean)) return undefined
    return invalid("the source's built-in schema registry is read with the source's credentials, and accepts no others")
  }
  if (!url.split(',').every((one) => /^https?:\/\/[!-~]+$/i.test(one) && !/[@?#]/.test(one))) {
    return invalid('invalid URL of the schema registry: expected http(s)://HOST[:PORT][/PATH] without credentials')
  }
  // The registry's client would take any other text for a path on the broker.
  if ([ca, cert, secrets.key].some((pem) => pem !== '' && !pem.includes('-----BEGIN '))) {
    return invalid('the certificates and the key for the schema registry must be PEM text')
  }
  const hint = 'pass --schema-registry and --schema-registry-config to `weir mirror create` or `weir mirror update`'
  if (cert !== '' && secrets.key === '') return invalid('the certificate for the schema registry has no key', hint)
  if ((username === '') === (secrets.password === '')) return undefined
  return invalid('the schema registry needs both a user and a password, or neither', hint)
}

export function checkMirrorConnection(
  image: { readonly featureLevel: number },
  { secrets, source }: MirrorConnection
): Fault | undefined {
  const error = checkFields('the source', { ...source, ...secrets })
  if (error !== undefined) return error
  if (!(SOURCE_MECHANISMS as readonly string[]).includes(source.mechanism)) {
    return invalid(`unsupported SASL mechanism: expected one of ${SOURCE_MECHANISMS.slice(1).join(', ')}`)
  }
  if (/^[^/]*\/\/[^/]*@/.test(source.tokenEndpoint)) {
    return invalid('the URL of the token endpoint contains credentials', 'pass the client id and secret separately')
  }
  return (
    checkAddresses(source) ?? checkMirrorSecrets({ secrets, source }) ?? checkExtensions(image, { secrets, source })
  )
}

function checkExtensions(
  image: { readonly featureLevel: number },
  { secrets, source }: MirrorConnection
): Fault | undefined {
  if (!secrets.extensions) return undefined
  if (source.mechanism !== 'OAUTHBEARER') return invalid('SASL extensions require the mechanism OAUTHBEARER')
  const index = secrets.extensions.split('\n').findIndex((line) => !EXTENSION.test(line))
  if (index === -1) return checkFeatureLevel(image, FEATURE_LEVELS.saslExtensions, 'sending SASL extensions')
  return invalid(
    `SASL extension ${index + 1} is invalid: expected a name of letters other than "auth", and a value in printable ASCII`
  )
}

/** Returns an error if a secret that the source's settings need is missing, as it is after restoring a backup. */
export function checkMirrorSecrets({ secrets, source }: MirrorConnection): Fault | undefined {
  const hint = "pass the source's credentials to `weir mirror create` or `weir mirror update` with --source-config"
  if (source.cert !== '' && secrets.key === '') return invalid('the client certificate has no private key', hint)
  if (source.mechanism === '' || secrets.password !== '' || secrets.token !== '') return undefined
  return invalid(`SASL ${source.mechanism} is configured, but there is no password or token`, hint)
}

function checkAddresses({ addresses }: MirrorSource): Fault | undefined {
  if (addresses.length === 0 || addresses.length > ADDRESSES_MAX) {
    return invalid(`the source has ${addresses.length} addresses, expected 1 to ${ADDRESSES_MAX}`)
  }
  const index = addresses.findIndex(
    (address) => address.length > ADDRESS_CHARS_MAX || address.includes('@') || (parseAddress(address)?.port ?? 0) === 0
  )
  return index === -1 ? undefined : invalid(`source address ${index + 1} is invalid: expected HOST:PORT`)
}

export function checkMirrorSettings(settings: MirrorSettings): Fault | undefined {
  const { bytesPerSecond, groups, replicationFactor, topics } = settings
  const patterns = [topics, groups].flatMap(({ exclude, include }) => include.concat(exclude))
  if (patterns.length > PATTERNS_MAX) {
    return invalid(`the filters have ${patterns.length} patterns, the limit is ${PATTERNS_MAX}`, 'use * in patterns')
  }
  const pattern = patterns.find(({ length }) => length === 0 || length > PATTERN_CHARS_MAX)
  if (pattern !== undefined) {
    return invalid(`a pattern has ${pattern.length} characters, expected 1 to ${PATTERN_CHARS_MAX}`)
  }
  if (!Number.isSafeInteger(bytesPerSecond) || bytesPerSecond < 0) {
    return invalid(`invalid rate ${bytesPerSecond}: expected bytes per second, or 0 for no limit`)
  }
  if (replicationFactor >= 0 && replicationFactor <= REPLICATION_FACTOR_MAX) return undefined
  return fault(
    'INVALID_REPLICATION_FACTOR',
    `invalid replication factor ${replicationFactor}: expected 1 to ${REPLICATION_FACTOR_MAX}, or 0 for the default`
  )
}
