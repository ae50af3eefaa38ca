// Ready files for the programs of one client: our command line and SDK, Java, librdkafka and scripts.

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { resolve } from 'node:path'

import type { ClientFile } from '../../os/client-file.ts'
import { UsageError } from '../parse.ts'

const SECRET = 0o600
const SECRET_DIRECTORY = 0o700
const MECHANISM = 'SCRAM-SHA-256'

export interface ClientAccess extends ClientFile {
  /** Addresses for Kafka clients. */
  readonly kafkaBootstrap: readonly string[]
}

type Lines = readonly (readonly [name: string, value: string | undefined])[]

/** Writes them to `dir`, which it makes, for the owner only. Returns the path of the one that `--client` takes. */
export function writeClientFiles(dir: string, name: string, access: ClientAccess): string {
  const { kafkaBootstrap, ...client } = access
  const { password, tls, user } = client
  const bootstrap = kafkaBootstrap.join(',')
  mkdirSync(dir, { recursive: true, mode: SECRET_DIRECTORY })
  const write = (extension: string, text: string) => {
    const file = resolve(dir, `${encodeURIComponent(name)}.${extension}`)
    writeFileSync(file, text, { mode: SECRET })
    return file
  }
  const json = write('json', `${JSON.stringify(client, undefined, 2)}\n`)
  write(
    'properties',
    `# For Java clients and the tools of Kafka\n${linesOf(
      [
        ['bootstrap.servers', bootstrap],
        ['security.protocol', user === undefined ? 'SSL' : 'SASL_SSL'],
        ['ssl.truststore.type', tls?.ca === undefined ? undefined : 'PEM'],
        ['ssl.truststore.location', tls?.ca],
        ...keyStore(tls?.cert),
        ['sasl.mechanism', user === undefined ? undefined : MECHANISM],
        [
          'sasl.jaas.config',
          user === undefined
            ? undefined
            : 'org.apache.kafka.common.security.scram.ScramLoginModule ' +
              `required username=${quoted(user)} password=${quoted(password ?? '')};`
        ]
      ],
      propertyOf
    )}`
  )
  write(
    'conf',
    `# For kcat -F, and as settings of librdkafka\n${linesOf(
      [
        ['bootstrap.servers', bootstrap],
        ['security.protocol', user === undefined ? 'ssl' : 'sasl_ssl'],
        ['ssl.ca.location', tls?.ca],
        ['ssl.certificate.location', tls?.cert],
        ['ssl.key.location', tls?.cert],
        ['sasl.mechanism', user === undefined ? undefined : MECHANISM],
        ['sasl.username', user],
        ['sasl.password', password]
      ],
      (value) => value
    )}`
  )
  write(
    'env',
    linesOf(
      [
        ['WEIR_CLIENT', json],
        ['KAFKA_BOOTSTRAP', bootstrap],
        ['KAFKA_CA', tls?.ca],
        ['KAFKA_CERT', tls?.cert],
        ['KAFKA_USER', user],
        ['KAFKA_PASSWORD', password]
      ],
      shellWord
    )
  )
  return json
}

/** The content of the file, since Kafka 2 takes no file whose key has no password. */
function keyStore(file: string | undefined): Lines {
  if (file === undefined) return []
  const pem = readFileSync(file, 'utf8')
  const certificateAt = pem.indexOf('-----BEGIN CERTIFICATE')
  return [
    ['ssl.keystore.type', 'PEM'],
    ['ssl.keystore.key', pem.slice(0, certificateAt)],
    ['ssl.keystore.certificate.chain', pem.slice(certificateAt)]
  ]
}

/** Throws UsageError for a text that a configuration file would change: its lines are trimmed. */
export function checkFitsFiles(what: string, text: string): void {
  if (text.trim() === text && !/\p{Cc}/u.test(text)) return
  throw new UsageError(
    `${what} begins or ends with a space or has control characters, which client files lose`,
    'choose another one, or leave out --files'
  )
}

function linesOf(lines: Lines, written: (value: string) => string): string {
  return lines.map(([name, value]) => (value === undefined ? '' : `${name}=${written(value)}\n`)).join('')
}

/** Within the login module's line. */
function quoted(text: string): string {
  return `"${text.replaceAll(/["\\]/g, '\\$&')}"`
}

/** Java reads these files as Latin-1. */
function propertyOf(value: string): string {
  return value
    .replaceAll('\\', '\\\\')
    .replaceAll('\n', '\\n')
    .replaceAll(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

function shellWord(value: string): string {
  return /^[\w./:,@%+=-]*$/.test(value) ? value : `'${value.replaceAll("'", "'\\''")}'`
}
