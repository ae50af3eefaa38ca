// Writes client configuration files in four formats: for the Weir CLI and SDK, for Java clients, for librdkafka, and
// for shell scripts.

import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'

import { shellWord } from '../../lib/base/shell-word.ts'
import type { ClientFile } from '../../lib/os/client-file.ts'
import { writeOutputFile } from '../../lib/os/output-file.ts'
import { UsageError } from '../parse.ts'

const MECHANISM = 'SCRAM-SHA-256'

export interface ClientAccess extends ClientFile {
  /** The Kafka listener addresses of the brokers. */
  readonly kafkaBootstrap: readonly string[]
}

type ConfigLines = readonly (readonly [name: string, value: string | undefined])[]

/**
 * Writes the client configuration files to `dir`, creating the directory if necessary. Only the owner can read the
 * files. Returns the path of the JSON file for `--client`.
 */
export function writeClientFiles(dir: string, name: string, access: ClientAccess): string {
  const { kafkaBootstrap, ...client } = access
  const { password, tls, user } = client
  const bootstrap = kafkaBootstrap.join(',')
  const write = (extension: string, text: string) => {
    const file = resolve(dir, `${encodeURIComponent(name)}.${extension}`)
    writeOutputFile(file, text, { isSecret: true, createsDirectory: true, ifExists: 'overwrite' })
    return file
  }
  const json = write('json', `${JSON.stringify(client, undefined, 2)}\n`)
  write(
    'properties',
    `# For Java clients and the Kafka command-line tools\n${linesOf(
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
    `# For kcat -F and other librdkafka clients\n${linesOf(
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

/** Returns keystore settings with the PEM data inline, because Kafka 2.x rejects a key file without a password. */
function keyStore(file: string | undefined): ConfigLines {
  if (file === undefined) return []
  const pem = readFileSync(file, 'utf8')
  const certificateAt = pem.indexOf('-----BEGIN CERTIFICATE')
  return [
    ['ssl.keystore.type', 'PEM'],
    ['ssl.keystore.key', pem.slice(0, certificateAt)],
    ['ssl.keystore.certificate.chain', pem.slice(certificateAt)]
  ]
}

/**
 * Throws UsageError if `text` could not be read back unchanged from a client configuration file. The lines of such a
 * file are trimmed when they are read.
 */
export function checkFitsFiles(what: string, text: string): void {
  if (text.trim() === text && !/\p{Cc}/u.test(text)) return
  throw new UsageError(
    `${what} cannot be stored in client files: it must not contain control characters, and must not start or end with whitespace`,
    'choose a different value, or omit --files'
  )
}

function linesOf(lines: ConfigLines, written: (value: string) => string): string {
  return lines.map(([name, value]) => (value === undefined ? '' : `${name}=${written(value)}\n`)).join('')
}

/** Quotes a value for use in `sasl.jaas.config`. */
function quoted(text: string): string {
  return `"${text.replaceAll(/["\\]/g, '\\$&')}"`
}

/** Escapes a value for a Java properties file, which Java reads as Latin-1. */
function propertyOf(value: string): string {
  return value
    .replaceAll('\\', '\\\\')
    .replaceAll('\n', '\\n')
    .replaceAll(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
}
