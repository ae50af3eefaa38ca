// Converts the configuration file of a Java or librdkafka client to the source of a mirror. Brokers never read a path
// from a request, so the files that it names are read here.

import { basename } from 'node:path'
import { fileURLToPath } from 'node:url'

import { isError } from '../../lib/base/realms.ts'
import { nearest } from '../../lib/base/spelling.ts'
import { decodeTextFile } from '../../lib/base/text-file.ts'
import type { MirrorSasl, MirrorSchemaRegistry, MirrorSource, MirrorTls } from '../../client/types.ts'
import { parseAddresses, UsageError } from '../parse.ts'
import { parseJaasOptions } from './jaas.ts'
import { clientIdentity, readKeyStore, toPem, type KeyStore } from './key-store.ts'
import { PropertiesFile } from './properties-file.ts'

const PROTOCOL = 'security.protocol'
const PROTOCOLS = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'] as const
const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512', 'OAUTHBEARER'] as const
const JAAS = 'sasl.jaas.config'
const TOKEN_ENDPOINT = 'sasl.oauthbearer.token.endpoint.url'
const EXTENSIONS = 'sasl.oauthbearer.extensions'
const JAAS_EXTENSION = /^(?:extension_|oauth\.sasl\.extension\.)/
/** The names of the links that `openssl rehash` creates. */
const HASHED_NAME = /^[\da-f]{8}\.\d+$/
const HOSTNAME_CHECK = 'ssl.endpoint.identification.algorithm'
const KEY_PASSWORD = 'ssl.key.password'
const REGISTRY_PREFIX = 'schema.registry.'
const TRUST_KEYS = ['ssl.truststore.certificates', 'ssl.truststore.location', 'ssl.ca.pem', 'ssl.ca.location']
const IDENTITY_KEYS = [
  'ssl.keystore.key',
  'ssl.keystore.location',
  'ssl.key.pem',
  'ssl.key.location',
  'ssl.keystore.certificate.chain',
  'ssl.certificate.pem',
  'ssl.certificate.location'
]
/** Only librdkafka has these keys, and its files have no escape sequences. */
const LIBRDKAFKA_KEYS =
  /^(?:sasl\.(?:username|password|oauthbearer\.client\.(?:id|secret))|ssl\.(?:ca|key|certificate)\.location)$/
/** These keys affect security, so they are not ignored silently like the settings of producers and consumers. */
const IGNORED_KEYS = [
  'enable.ssl.certificate.verification',
  'sasl.client.callback.handler.class',
  'ssl.cipher.suites',
  'ssl.crl.location',
  'ssl.enabled.protocols',
  'ssl.engine.factory.class'
]

/** `bootstrap` is empty if the file has no addresses. Throws UsageError. */
export function readClientProperties(path: string, warn: (message: string) => void): MirrorSource {
  const file = new PropertiesFile(path, LIBRDKAFKA_KEYS)
  const bootstrap = readBootstrap(file)
  const protocol = file.choice(PROTOCOL, PROTOCOLS)
  const expectsSecurity = (key: string) =>
    (!key.startsWith(REGISTRY_PREFIX) && /(?:^|[._])(?:ssl|sasl|security)[._]/i.test(key)) ||
    nearest([PROTOCOL], key, 2) !== undefined
  if (protocol === undefined && (bootstrap.length === 0 || file.keys.some(expectsSecurity))) {
    throw file.error(PROTOCOL, 'missing', `set it to one of ${PROTOCOLS.join(', ')}; keys must not have a prefix`)
  }
  for (const key of IGNORED_KEYS) {
    if (file.keys.includes(key)) warn(file.error(key, 'mirrors ignore this setting').message)
  }
  return {
    bootstrap,
    ...(protocol?.endsWith('SSL') && { tls: readTls(file) }),
    ...(protocol?.startsWith('SASL') && { sasl: readSasl(file, warn) })
  }
}

/** Reads the credentials that Confluent's serializers use for their registry. Throws UsageError. */
export function readRegistryProperties(path: string): Omit<MirrorSchemaRegistry, 'url'> {
  const file = new PropertiesFile(path, LIBRDKAFKA_KEYS)
  const keyOf = (name: string) => (file.keys.includes(REGISTRY_PREFIX + name) ? REGISTRY_PREFIX + name : name)
  file.choice(keyOf('bearer.auth.credentials.source'), ['STATIC_TOKEN'])
  file.choice(keyOf('basic.auth.credentials.source'), ['USER_INFO'])
  const key = keyOf('basic.auth.user.info')
  const [, user, password] = /^([^:]+):(.+)$/s.exec(file.get(key) ?? '') ?? []
  if (file.get(key) !== undefined && user === undefined) throw file.error(key, 'expected USER:PASSWORD')
  const tls = { ca: readTrustedCertificates(file, REGISTRY_PREFIX), ...readIdentity(file, REGISTRY_PREFIX) }
  return { user, password, token: file.get(keyOf('bearer.auth.token')), tls }
}

/** Ignores a prefix such as `SASL_SSL://`, like Kafka's clients. The error omits `text`, which may hold a password. */
export function parseSourceAddresses(text: string): readonly string[] {
  try {
    return parseAddresses(text.replaceAll(/\b\w+:\/\//g, ''))
  } catch (error) {
    if (!(error instanceof UsageError)) throw error
    throw new UsageError(
      'invalid address of the source',
      'expected comma-separated HOST:PORT values, without quotes or a comment'
    )
  }
}

function readBootstrap(file: PropertiesFile): readonly string[] {
  const key = file.keys.includes('bootstrap.servers') ? 'bootstrap.servers' : 'metadata.broker.list'
  const text = file.get(key)
  return text === undefined ? [] : file.inContext(key, () => parseSourceAddresses(text))
}

function readTls(file: PropertiesFile): MirrorTls {
  const ca = readTrustedCertificates(file)
  const skipsCheck = file.keys.includes(HOSTNAME_CHECK) && file.choice(HOSTNAME_CHECK, ['https', 'none']) !== 'https'
  return { ...(ca !== undefined && { ca }), ...readIdentity(file), ...(skipsCheck && { skipHostnameCheck: true }) }
}

function readTrustedCertificates(file: PropertiesFile, prefix = ''): string | undefined {
  // With `probe`, librdkafka looks for the system's certificates.
  const key = TRUST_KEYS.map((one) => prefix + one).find((one) => (file.get(one) ?? 'probe') !== 'probe')
  if (key === undefined) return undefined
  const paths = key.endsWith('.location') ? file.listFiles(key) : undefined
  const { certificates } = paths
    ? readCaDirectory(file, key, paths)
    : readStore(file, key, file.get(`${prefix}ssl.truststore.password`))
  if (certificates.length === 0) throw file.error(key, 'found no certificate')
  return toPem(certificates)
}

/** If the directory is hashed, other clients trust only its links, so a file without one must not become trusted. */
function readCaDirectory(file: PropertiesFile, key: string, paths: readonly string[]): KeyStore {
  const hashed = paths.filter((path) => HASHED_NAME.test(basename(path)))
  const all = (hashed.length > 0 ? hashed : paths).flatMap((path) => {
    const bytes = file.readFile(key, path)!
    return bytes.includes('CERTIFICATE-----')
      ? file.inContext(key, () => readKeyStore(bytes, undefined)).certificates
      : []
  })
  return { keys: [], certificates: [...new Map(all.map((one) => [one.fingerprint256, one])).values()] }
}

function readIdentity(file: PropertiesFile, prefix = ''): MirrorTls {
  const keys = IDENTITY_KEYS.map((key) => prefix + key).filter((key) => file.get(key) !== undefined)
  if (keys.length === 0) return {}
  const isLiteral = file.keys.some((key) => LIBRDKAFKA_KEYS.test(key) || key === 'ssl.key.pem')
  const password = file.get(`${prefix}ssl.keystore.password`, isLiteral)
  const stores = keys.map((key) =>
    readStore(file, key, password, file.get(prefix + KEY_PASSWORD, isLiteral) ?? password ?? '')
  )
  const certificates = stores.flatMap((store) => store.certificates)
  return file.inContext(keys[0]!, () => clientIdentity({ keys: stores[0]!.keys, certificates }))
}

function readStore(file: PropertiesFile, key: string, password: string | undefined, keyPassword?: string): KeyStore {
  const bytes = key.endsWith('.location') ? file.readFile(key)! : Buffer.from(file.get(key)!)
  return file.inContext(key, () => readKeyStore(bytes, password, keyPassword))
}

function readSasl(file: PropertiesFile, warn: (message: string) => void): MirrorSasl {
  const mechanism = file.choice('sasl.mechanism', MECHANISMS) ?? file.choice('sasl.mechanisms', MECHANISMS)
  if (mechanism === undefined) {
    throw file.error(
      'sasl.mechanism',
      'missing',
      `set it to one of ${MECHANISMS.join(', ')}; Kerberos is not supported`
    )
  }
  const text = file.get(JAAS)
  const jaas = text === undefined ? new Map<string, string>() : file.inContext(JAAS, () => parseJaasOptions(text))
  if (jaas.get('tokenauth') === 'true') {
    throw file.error(JAAS, 'delegation tokens are not supported', 'use a password or an API key')
  }
  if (mechanism === 'OAUTHBEARER') return { ...readOAuth(file, jaas), ...readExtensions(file, jaas, warn) }
  const username = jaas.get('username') ?? file.get('sasl.username')
  const password = jaas.get('password') ?? file.get('sasl.password')
  if (username && password) return { mechanism, username, password }
  throw file.error(
    text === undefined ? `sasl.${username ? 'password' : 'username'}` : JAAS,
    `${mechanism} needs a ${username ? 'password' : 'username'}`,
    `set username and password in ${JAAS}, or set sasl.username and sasl.password`
  )
}

/** The options that start with `oauth.` are Strimzi's. */
function readOAuth(file: PropertiesFile, jaas: ReadonlyMap<string, string>): MirrorSasl {
  const mechanism = 'OAUTHBEARER'
  const tokenEndpoint = file.get(TOKEN_ENDPOINT) ?? jaas.get('oauth.token.endpoint.uri')
  const token = tokenEndpoint?.startsWith('file:') ? readToken(file, tokenEndpoint) : jaas.get('oauth.access.token')
  if (token) return { mechanism, token }
  const client = (part: string, option: string) =>
    file.get(`sasl.oauthbearer.client.credentials.client.${part}`) ??
    file.get(`sasl.oauthbearer.client.${part}`) ??
    jaas.get(option) ??
    jaas.get(`oauth.client.${part}`)
  const username = client('id', 'clientId')
  const password = client('secret', 'clientSecret')
  const scope = file.get('sasl.oauthbearer.scope') ?? jaas.get('scope') ?? jaas.get('oauth.scope')
  if (tokenEndpoint && username && password) {
    return { mechanism, tokenEndpoint, username, password, ...(scope !== undefined && { scope }) }
  }
  throw file.error(
    TOKEN_ENDPOINT,
    'OAUTHBEARER needs a token endpoint with a client id and secret, or the file: URL of a token',
    `set clientId and clientSecret in ${JAAS}; custom login handlers are not supported`
  )
}

function readExtensions(
  file: PropertiesFile,
  jaas: ReadonlyMap<string, string>,
  warn: (message: string) => void
): Pick<MirrorSasl, 'extensions'> {
  const extensions = new Map<string, string>()
  for (const [name, value] of jaas)
    if (JAAS_EXTENSION.test(name)) extensions.set(name.replace(JAAS_EXTENSION, ''), value)
  for (const item of file.get(EXTENSIONS, true)?.split(/(?<!\\),/) ?? []) {
    const [, name, value] = /^([A-Za-z]+)=(.+)$/.exec(item.trim()) ?? []
    if (name !== undefined) extensions.set(name, value!.replaceAll('\\,', ','))
    else warn(file.error(EXTENSIONS, 'ignoring an item that is not NAME=VALUE with a name of letters').message)
  }
  return extensions.size === 0 ? {} : { extensions: Object.fromEntries(extensions) }
}

function readToken(file: PropertiesFile, url: string): string {
  let path: string
  try {
    path = fileURLToPath(url)
  } catch (error) {
    if (!(isError(error, TypeError) || isError(error, URIError))) throw error
    throw file.error(TOKEN_ENDPOINT, 'invalid file URL', 'expected file:///PATH')
  }
  return decodeTextFile(file.readFile(TOKEN_ENDPOINT, path)!).trim()
}
