// Generates made-up secrets, and the forms in which users paste them into settings and arguments.

import { expect } from 'chai'
import * as fc from 'fast-check'

/** Every secret repeats this text, so that a test also finds a part of one that was shortened or escaped. */
const MARK = 'zq7k'

export interface Planted {
  readonly secret: string
  /** Values whose form shows that they contain the secret. */
  readonly values: readonly string[]
}

/** Sensitive settings of Kafka and its clients, which Weir does not have. */
export const KAFKA_SECRETS = [
  'ssl.keystore.password',
  'ssl.key.password',
  'ssl.truststore.password',
  'ssl.keystore.key',
  'sasl.jaas.config',
  'listener.name.sasl_ssl.plain.sasl.jaas.config',
  'password.encoder.secret',
  'delegation.token.secret.key',
  'basic.auth.user.info',
  'sasl.oauthbearer.client.credentials.client.secret'
] as const
export const MISTYPED_SECRETS = ['ssl.keystore.pasword', 'sasl.passwrod', 'client.secert'] as const

/** `address` is the `host:port` in the URLs. If the product may connect to it, it must belong to the test. */
export function plantedSecrets(address: string): fc.Arbitrary<Planted> {
  const glue = fc.constantFrom('', '', 'A', '9', '/', '+', '=', '@', ':', '?', '#', '&', '%2F', '$', '!', ',', 'é')
  return fc.array(glue, { minLength: 1, maxLength: 40, size: 'max' }).map((parts) => {
    const secret = MARK + parts.map((part) => part + MARK).join('')
    const encoded = encodeURIComponent(secret)
    const base64 = MARK.repeat(parts.length + 3)
    const module = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
    const values = [
      `https://id:${secret}@${address}`,
      `s3://id:${secret}@${address}/prefix`,
      `http://${encoded}@${address}/path`,
      `https://${address}/keys?X-Amz-Signature=${encoded}&sv=1`,
      `id:${secret}@${address}`,
      `${module} username="a" password="${secret} ${secret}";`,
      `${module} user_a="${secret}";`,
      `password=${secret}`,
      `{"client_secret": "${secret}"}`,
      `Bearer ${base64}`,
      `eyJ${base64}.${base64}.${base64}`,
      `-----BEGIN PRIVATE KEY-----\n${base64}\n-----END PRIVATE KEY-----`
    ]
    return { secret, values }
  })
}

export function expectNoSecret(output: string, text: string): void {
  const at = text.indexOf(MARK)
  if (at >= 0) expect.fail(`a secret in ${output}: ${text.slice(Math.max(at - 150, 0), at + 100)}`)
}
