// Tests that `weir mirror create --source-config` reads the key stores that Java's keytool writes.

import { expect } from 'chai'
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { readClientProperties } from '../../../src/cli/mirror/client-properties.ts'
import { readKeyStore } from '../../../src/cli/mirror/key-store.ts'
import { UsageError } from '../../../src/cli/parse.ts'
import { scratch } from '../../support/scratch.ts'
import { isSelected } from './clients.ts'
import { run, skip, tailOf, versionOf } from './external-program.ts'

const PASSWORD = 'store-secret'
const STORES = [
  { type: 'JKS', algorithm: 'RSA', keyPassword: 'key-secret', flags: [] },
  { type: 'PKCS12', algorithm: 'EC', keyPassword: PASSWORD, flags: [] },
  // The ciphers of Java 8.
  { type: 'PKCS12', algorithm: 'RSA', keyPassword: PASSWORD, flags: ['-J-Dkeystore.pkcs12.legacy'] }
]

describe("interop: key stores from Java's keytool", function () {
  if (!isSelected('tools')) return
  this.timeout(300_000)
  const newDir = scratch('key-stores')

  before(function () {
    if (versionOf('keytool', '-help') === undefined) skip(this, 'keytool is not installed')
  })

  for (const { algorithm, flags, keyPassword, type } of STORES) {
    it(`reads ${type} with an ${algorithm} key, and rejects a wrong password or a truncated file`, async () => {
      const dir = newDir()
      const keytool = async (store: string, ...args: string[]) => {
        const common = ['-keystore', join(dir, store), '-storetype', type, '-storepass', PASSWORD, '-alias', 'ann']
        const result = await run('keytool', [...flags, ...args, ...common], { timeoutMs: 90_000 })
        expect(result.code, tailOf(result)).to.equal(0)
      }
      const exported = join(dir, 'ann.der')
      await keytool('key.jks', '-genkeypair', '-keyalg', algorithm, '-dname', 'CN=ann', '-keypass', keyPassword)
      await keytool('key.jks', '-exportcert', '-file', exported)
      await keytool('trust.jks', '-importcert', '-noprompt', '-file', exported)
      const read = (override = '') => {
        const lines = ['key', 'trust'].flatMap((kind) => [
          `ssl.${kind}store.location=${kind}.jks`,
          `ssl.${kind}store.password=${PASSWORD}`
        ])
        const file = join(dir, 'client.properties')
        writeFileSync(file, ['security.protocol=SSL', `ssl.key.password=${keyPassword}`, ...lines, override].join('\n'))
        return readClientProperties(file, (message) => expect.fail(message)).tls!
      }
      const certificate = new X509Certificate(readFileSync(exported))
      const { ca, cert, key } = read()
      expect([ca, cert]).to.deep.equal([certificate.toString(), certificate.toString()])
      expect(certificate.checkPrivateKey(createPrivateKey(key!))).to.equal(true)

      expect(() => read('ssl.keystore.password=other')).to.throw(UsageError, /ssl.keystore.location: .* is wrong/)
      expect(() => read('ssl.keystore.location=trust.jks')).to.throw(UsageError, 'found 0 private keys')
      if (type === 'JKS') {
        expect(read('ssl.truststore.password=').ca).to.equal(ca)
        expect(() => read('ssl.key.password=')).to.throw(UsageError, 'cannot decrypt')
      }
      const bytes = readFileSync(join(dir, 'key.jks'))
      for (let length = 0; length < bytes.length; length += 37) {
        expect(() => readKeyStore(bytes.subarray(0, length), undefined, keyPassword)).to.throw(UsageError)
      }
    })
  }
})
