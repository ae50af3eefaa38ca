// Tests the loading of certificates from PEM files, and the node identity that they contain.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { expect } from 'chai'

import { secureNodes } from '../../../../../src/cli/secure/secure-files.ts'
import { Certificates, nodeOfCertificate, nodeUri } from '../../../../../src/lib/os/certificates.ts'
import { scratch } from '../../../../support/scratch.ts'

describe('certificates', () => {
  const newDir = scratch('certificates')

  it('identify one node of one cluster', () => {
    const of = (names: string) => nodeOfCertificate(names, 'c1')
    expect(of(`DNS:localhost, IP Address:127.0.0.1, URI:${nodeUri('c1', 'broker', 3)}`)).to.equal('broker-3')
    expect(of(`URI:${nodeUri('other', 'broker', 3)}`)).to.equal('')
    expect(of('DNS:localhost')).to.equal('')
    // Node.js quotes a name that contains a comma. The quoted name must not be mistaken for two names.
    expect(of(`DNS:"a, URI:${nodeUri('c1', 'broker', 3)}, b"`)).to.equal('')
  })

  it('fail to load with an error that names the invalid files', async () => {
    const dir = newDir()
    const node = (await secureNodes(dir, 'c1', [{ kind: 'broker', id: 1, hosts: ['localhost'] }], 1)).get('broker-1')!
    const cert = node['tls.cert.file']!
    const ca = node['tls.ca.file']!
    const missing = join(dir, 'missing.pem')
    const text = join(dir, 'text.pem')
    writeFileSync(text, 'no certificate')
    expect(new Certificates({ cert, key: cert, ca, crl: '' }).daysLeft).to.equal(0)
    for (const files of [
      { cert: missing, key: cert },
      { cert: text, key: cert },
      { cert, key: ca }
    ]) {
      expect(() => new Certificates({ ...files, ca, crl: '' }))
        .to.throw(/\.pem/)
        .with.property('name', 'INVALID_CONFIG')
    }
  })
})
