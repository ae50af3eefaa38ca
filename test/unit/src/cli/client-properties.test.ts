// Tests the reader of `weir mirror create --source-config`. The interop tests cover the key stores of Java's keytool.

import { expect } from 'chai'
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { readClientProperties } from '../../../../src/cli/mirror/client-properties.ts'
import { UsageError } from '../../../../src/cli/parse.ts'
import { writeClientFiles } from '../../../../src/cli/secure/client-files.ts'
import { scratch } from '../../../support/scratch.ts'

const SECRET = 'hunter2'
const SSL = 'security.protocol=SSL\n'
const PLAIN = 'security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n'
const OAUTH = 'security.protocol=SASL_SSL\nsasl.mechanism=OAUTHBEARER\n'
const JAAS = 'sasl.jaas.config=a.LoginModule required'

describe('client.properties of a mirror source', () => {
  const newDir = scratch('client-properties')
  let dir: string
  let tls: { ca: string; cert: string; key: string }
  const read = (content: string | Buffer, warn: (message: string) => void = (message) => expect.fail(message)) => {
    writeFileSync(join(dir, 'client.properties'), content)
    return readClientProperties(join(dir, 'client.properties'), warn)
  }

  before(async () => {
    dir = newDir()
    await import('reflect-metadata')
    const { CertificateAuthority } = await import('../../../../src/cli/secure/certificate-authority.ts')
    await CertificateAuthority.createIfAbsent(dir)
    await (await CertificateAuthority.open(dir)).issue(join(dir, 'ann.pem'), { name: 'ann', hosts: [] }, 1)
    const certificate = (name: string) => new X509Certificate(readFileSync(join(dir, name))).toString()
    const key = createPrivateKey(readFileSync(join(dir, 'ann.pem')))
    const format = { type: 'pkcs8', format: 'pem' } as const
    tls = { ca: certificate('ca.pem'), cert: certificate('ann.pem'), key: key.export(format).toString() }
    writeFileSync(join(dir, 'locked.key'), key.export({ ...format, cipher: 'aes-128-cbc', passphrase: 'a\\b' }))
  })

  it('reads the files that Weir writes for Java and librdkafka', () => {
    const password = 'p"ä=ß; #\\n\\'
    const files = { ca: join(dir, 'ca.pem'), cert: join(dir, 'ann.pem') }
    writeClientFiles(dir, 'ann', { bootstrap: [], kafkaBootstrap: ['a:1', 'b:2'], tls: files, user: 'ann', password })
    for (const name of ['ann.properties', 'ann.conf']) {
      expect(
        readClientProperties(join(dir, name), (message) => expect.fail(message)),
        name
      ).to.deep.equal({
        bootstrap: ['a:1', 'b:2'],
        tls,
        sasl: { mechanism: 'SCRAM-SHA-256', username: 'ann', password }
      })
    }
  })

  it('reads each certificate in a CA directory once', () => {
    const certs = join(dir, 'certs')
    mkdirSync(join(certs, 'java'), { recursive: true })
    writeFileSync(join(certs, 'README'), 'text')
    symlinkSync('missing', join(certs, 'deadbeef.0'))
    const text = `${SSL}ssl.ca.location=certs`
    expect(() => read(text)).to.throw('found no certificate')
    writeFileSync(join(certs, 'a.pem'), tls.ca)
    writeFileSync(join(certs, 'b.crt'), tls.cert + tls.key + tls.ca)
    expect(read(text).tls).to.deep.equal({ ca: tls.ca + tls.cert })
    // In a hashed directory, OpenSSL trusts only what is linked.
    symlinkSync('a.pem', join(certs, '0123abcd.0'))
    expect(read(text).tls).to.deep.equal({ ca: tls.ca })
  })

  it('reads OAuth extensions', () => {
    const start = `${OAUTH}${JAAS} oauth.access.token=t`
    for (const rest of [
      ' extension_logicalCluster="lkc-1" extension_pool="a=b,c";',
      ' oauth.sasl.extension.logicalCluster="lkc-1" oauth.sasl.extension.pool="a=b,c";',
      ';\nsasl.oauthbearer.extensions=logicalCluster=lkc-1, pool=a=b\\,c'
    ])
      expect(read(start + rest).sasl?.extensions).to.deep.equal({ logicalCluster: 'lkc-1', pool: 'a=b,c' })
  })

  it("reads Java's syntax in any encoding and with any line ends", () => {
    const text =
      '! a comment \\\n  bootstrap.servers : SASL_SSL://a:1, b\\:2 \nsecurity.protocol=SSL\nacks=all\n' +
      `security.protocol sasl_plaintext\nsasl.mechanism = PLAIN\n${JAAS} \\ \n  username=ann \\\n  password='é;\\u00e9';`
    const encoded = [Buffer.from(text, 'latin1'), Buffer.from(`\ufeff${text}`, 'utf16le'), `\ufeff${text}`]
    for (const content of [text, text.replaceAll('\n', '\r\n'), text.replaceAll('\n', '\r'), ...encoded]) {
      expect(read(content)).to.deep.equal({
        bootstrap: ['a:1', 'b:2'],
        sasl: { mechanism: 'PLAIN', username: 'ann', password: 'é;é' }
      })
    }
  })

  it('reads inline PEM data, an encrypted key, and paths beside the file', () => {
    const identity = 'ssl.key.location=locked.key\nssl.key.password=a\\b\nssl.certificate.location=ann.pem\n'
    for (const lineEnd of ['\\\n', ' \\\n', '\\n']) {
      const ca = tls.ca.trim().replaceAll('\n', lineEnd)
      expect(read(`${SSL}${identity}ssl.truststore.certificates=${ca}`).tls).to.deep.equal(tls)
    }
  })

  it('skips the host name check only on request, and warns about ignored security settings', () => {
    const check = (value: string) => read(`${SSL}ssl.endpoint.identification.algorithm=${value}`).tls!.skipHostnameCheck
    expect(['', 'none', 'HTTPS'].map(check)).to.deep.equal([true, true, undefined])
    const warnings: string[] = []
    expect(read(`${SSL}ssl.crl.location=x`, (text) => warnings.push(text)).tls).to.deep.equal({})
    expect(warnings.join()).to.contain('line 2: ssl.crl.location: mirrors ignore')
  })

  it('reads OAuth clients and token files', () => {
    const endpoint = `${OAUTH}sasl.oauthbearer.token.endpoint.url=`
    for (const client of [
      `${JAAS} clientId="id" clientSecret="s" scope="x";`,
      'sasl.oauthbearer.client.id=id\nsasl.oauthbearer.client.secret=s\nsasl.oauthbearer.scope=x'
    ]) {
      const expected = { tokenEndpoint: 'https://idp.test', username: 'id', password: 's', scope: 'x' }
      expect(read(`${endpoint}https://idp.test\n${client}`).sasl).to.include(expected)
    }
    writeFileSync(join(dir, 'token'), 'a.b.c\n')
    expect(read(`${endpoint}file://${dir}/token`).sasl).to.deep.equal({ mechanism: 'OAUTHBEARER', token: 'a.b.c' })
  })

  for (const [content, problem] of [
    [SECRET, 'security.protocol: missing'],
    [`bootstrap.servers=a:1\nsasl.password=${SECRET}`, 'security.protocol: missing'],
    [`bootstrap.servers=a:1\nconsumer.${SSL}`, 'security.protocol: missing'],
    [`bootstrap.servers=ann:${SECRET}@a:1`, 'line 1: bootstrap.servers: invalid address'],
    [`security.protocol=SSL\\\nsasl.password=${SECRET}`, 'line 1: security.protocol: unsupported value'],
    [`${PLAIN}sasl.mechanism=GSSAPI`, 'line 3: sasl.mechanism: unsupported value'],
    [`${PLAIN}${JAAS} username="ann" password="${SECRET};`, 'line 3: sasl.jaas.config: malformed'],
    [`${PLAIN}${JAAS} username="ann" password=“${SECRET}”;`, 'malformed'],
    [`${PLAIN}${JAAS} username="ann" password=a;${SECRET};`, 'malformed'],
    [`${PLAIN}${JAAS} username="ann"\npassword="${SECRET}";`, 'PLAIN needs a password'],
    [`${PLAIN}${JAAS} username="ann" password="\\u${SECRET}";`, 'malformed \\uXXXX'],
    [`${PLAIN}${JAAS} username="ann" password="${SECRET}" tokenauth=true;`, 'delegation tokens'],
    [`${PLAIN}config.providers=env\n${JAAS} password="$\{env:${SECRET}}";`, 'config providers'],
    [`${OAUTH}${JAAS} clientSecret="${SECRET}";`, 'needs a token endpoint'],
    [`${SSL}ssl.key.location=${SECRET}`, 'line 2: ssl.key.location: cannot read the file (ENOENT)'],
    [`${SSL}ssl.key.location=locked.key\nssl.key.password=${SECRET}`, 'cannot read the private key'],
    [`${SSL}ssl.key.location=ca.key\nssl.certificate.location=ann.pem`, 'no certificate matches'],
    [`${SSL}ssl.keystore.key=-----BEGIN PRIVATE KEY-----${SECRET}\n${SECRET}`, 'incomplete'],
    [`${SSL}ssl.keystore.key=${SECRET}`, 'expected PEM, JKS or PKCS12'],
    [`${SSL}ssl.ca.location=ca.key`, 'found no certificate']
  ] as const) {
    it(`rejects ${JSON.stringify(content.slice(-60))} without quoting it`, () => {
      expect(() => read(content))
        .to.throw(UsageError, problem)
        .that.satisfies(({ hint, message }: UsageError) => !`${message}${hint}`.includes(SECRET))
    })
  }
})
