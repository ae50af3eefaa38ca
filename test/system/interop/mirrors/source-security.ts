// The settings of a source's SASL_SSL listener, which also requires a client certificate, and of its clients.

import { renameSync } from 'node:fs'
import { join } from 'node:path'

import { secureNodes } from '../../../../src/cli/secure/secure-files.ts'
import { customCertificate } from '../../../support/custom-certificate.ts'
import { run, tailOf } from '../external-program.ts'

type Settings = Readonly<Record<string, string>>

export const USER = 'mover'
export const PASSWORD = 'correct-horse-battery'
export const SESSION_MS = 5_000
export const SCRAM_ARGUMENTS = [256, 512].flatMap((bits) => [
  '--add-scram',
  `SCRAM-SHA-${bits}=[name=${USER},password=${PASSWORD}]`
])
const STORE_PASSWORD = 'changeit'
const LISTENER = 'listener.name.sasl_ssl'

export const jaas = (module: string, options = '') =>
  `org.apache.kafka.common.security.${module.toLowerCase()}.${module}LoginModule required ${options};`

/** Creates the certificates and the clients' truststore in `dir`, and returns the broker's settings. */
export async function secureListener(dir: string): Promise<Settings> {
  await secureNodes(dir, 'source', [], 30)
  renameSync(await customCertificate(dir, `CN=${USER}`), join(dir, 'client.pem'))
  const store = ['-keystore', join(dir, 'truststore.p12'), '-storepass', STORE_PASSWORD]
  const ca = join(dir, 'ca.pem')
  const imported = await run('keytool', ['-importcert', '-noprompt', '-file', ca, ...store], { timeoutMs: 60_000 })
  if (imported.code !== 0) throw new Error(`keytool failed:\n${tailOf(imported)}`)
  return {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:ANONYMOUS',
    'connections.max.reauth.ms': String(SESSION_MS),
    'ssl.keystore.type': 'PEM',
    'ssl.keystore.location': await customCertificate(dir, 'CN=kafka', { type: 'ip', value: '127.0.0.1' }),
    'ssl.truststore.type': 'PEM',
    'ssl.truststore.location': ca,
    'ssl.client.auth': 'required',
    'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER',
    [`${LISTENER}.ssl.client.auth`]: 'required',
    [`${LISTENER}.plain.sasl.jaas.config`]: jaas('Plain', `user_${USER}="${PASSWORD}"`),
    [`${LISTENER}.scram-sha-256.sasl.jaas.config`]: jaas('Scram'),
    [`${LISTENER}.scram-sha-512.sasl.jaas.config`]: jaas('Scram'),
    [`${LISTENER}.oauthbearer.sasl.jaas.config`]: jaas('OAuthBearer', 'unsecuredLoginStringClaim_sub="kafka"')
  }
}

export function passwordSettings(mechanism: string, password = PASSWORD): Settings {
  const module = mechanism === 'PLAIN' ? 'Plain' : 'Scram'
  return { 'sasl.mechanism': mechanism, 'sasl.jaas.config': jaas(module, `username="${USER}" password="${password}"`) }
}

export function clientSettings(dir: string): Settings {
  return {
    'security.protocol': 'SASL_SSL',
    'ssl.truststore.location': join(dir, 'truststore.p12'),
    'ssl.truststore.password': STORE_PASSWORD,
    'ssl.keystore.type': 'PEM',
    'ssl.keystore.location': join(dir, 'client.pem'),
    ...passwordSettings('SCRAM-SHA-512')
  }
}

/** Returns an unsigned token, which Kafka's default validator accepts. */
export function unsignedToken(): string {
  const parts = [{ alg: 'none' }, { sub: USER, exp: Math.floor(Date.now() / 1_000) + 3_600 }]
  return parts.map((part) => `${Buffer.from(JSON.stringify(part)).toString('base64url')}.`).join('')
}
