// Tests how a user name is derived from a certificate: by common name, distinguished name, or Kafka's mapping rules.

import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'

import { expect } from 'chai'

import { readSubject } from '../../../../../src/lib/base/distinguished-name.ts'
import { parsePrincipalMapping } from '../../../../../src/lib/base/principal-mapping.ts'
import { secureNodes } from '../../../../../src/cli/secure/secure-files.ts'
import { certificateUser, explainMissingUser } from '../../../../../src/lib/os/certificate-identity.ts'
import { customCertificate } from '../../../../support/custom-certificate.ts'
import { scratch } from '../../../../support/scratch.ts'

describe('the user name of a certificate', () => {
  const newDir = scratch('certificate-identity')
  let dir: string
  before(async () => {
    dir = newDir()
    await secureNodes(dir, 'c1', [], 1)
  })

  const issue = async (subject: string) => new X509Certificate(readFileSync(await customCertificate(dir, subject)))
  const userOf = async (subject: string, rules?: string) =>
    certificateUser(
      (await issue(subject)).toLegacyObject(),
      rules === undefined ? undefined : parsePrincipalMapping(rules)
    )

  it('is its common name or directory account, regardless of the order in which the subject is encoded', async () => {
    for (const subject of [
      'CN=alice',
      'O=Example,CN=alice',
      'CN=alice,O=Example',
      'DC=com,CN=Users,CN=alice',
      'DC=test,DC=corp,CN=Users,CN=alice',
      'CN=alice,CN=Users,DC=com',
      'CN=alice,CN=alice',
      'DC=com,CN=Users,CN=alice,E=a@example.com'
    ]) {
      expect(await userOf(subject), subject).to.equal('alice')
    }
  })

  it('does not depend on the position of an email address, a user id or a serial number', async () => {
    for (const subject of [
      'E=a@example.com,CN=alice,CN=Users,DC=com',
      '0.9.2342.19200300.100.1.1=a,CN=alice,CN=Users,DC=com',
      '2.5.4.5=7,CN=alice,CN=Users,O=Example'
    ]) {
      expect(await userOf(subject), subject).to.equal('alice')
    }
  })

  it('is not guessed from an ambiguous subject, and each suggested rule yields its user', async () => {
    for (const subject of [
      'CN=alice,CN=Users',
      'CN=Users,CN=alice',
      'O=Acme,CN=alice,CN=admin',
      'CN=admin,CN=alice,O=A/B (x)',
      'DC=com,CN=alice,CN=admin',
      'DC=com,CN=alice,CN=Users',
      'DC=com,CN=alice,CN=Users,CN=admin',
      'DC=com,CN=Users+CN=admin',
      'CN=Root,OU=Staff,CN=Doe\\,Jo'
    ]) {
      const certificate = (await issue(subject)).toLegacyObject()
      expect(certificateUser(certificate, undefined), subject).to.equal(undefined)
      const rules = [...explainMissingUser(certificate, undefined).matchAll(/(RULE:.*?) for the user (.*?), /g)]
      expect(rules, subject).to.have.length(subject.split('CN=').length - 1)
      for (const [, rule, user] of rules)
        expect(certificateUser(certificate, parsePrincipalMapping(rule!))).to.equal(user)
    }
  })

  it('is undefined without a common name, without a matching rule, and for an empty result', async () => {
    expect([
      await userOf('O=Example'),
      await userOf(''),
      await userOf('', 'DEFAULT'),
      await userOf('CN=a', 'RULE:^OU=(.*)$/$1/'),
      await userOf('CN=a', 'RULE:^CN=a$//,DEFAULT')
    ]).to.deep.equal(Array.from({ length: 5 }))
  })

  it('is its distinguished name as Java prints it, with the rule DEFAULT', async () => {
    for (const [subject, expected] of [
      ['C=DE,ST=Berlin,L=Berlin,O=Example,OU=Ops,CN=Zoë 李', 'CN=Zoë 李,OU=Ops,O=Example,L=Berlin,ST=Berlin,C=DE'],
      ['DC=com,CN=a\\,OU\\=Admins', 'CN=a\\,OU\\=Admins,DC=com'],
      ['O=x,CN=a+OU=b', 'CN=a+OU=b,O=x'],
      ['CN=a,E=a@b.c', '1.2.840.113549.1.9.1=#16056140622e63,CN=a']
    ] as const) {
      expect(await userOf(subject, 'DEFAULT')).to.equal(expected)
    }
  })

  it('is not read from a truncated certificate', async () => {
    const { raw } = await issue('CN=a')
    for (let length = 0; length < raw.length; length++) expect(readSubject(raw.subarray(0, length))).to.equal(undefined)
  })

  it('is the result of the first rule that matches the whole distinguished name', () => {
    for (const [rules, expected] of [
      ['RULE:^CN=(.*?),OU=(.*?),.*$/$1@$2/', 'Ann@Ops'],
      ['RULE:^CN=(.*?),.*$/$1/L', 'ann'],
      ['RULE:^CN=(.*?),.*$/$1/U', 'ANN'],
      ['RULE:CN=Ann/x/ , DEFAULT,RULE:.+/y/', 'CN=Ann,OU=Ops,O=A/B'],
      ['RULE:(?i)^cn\\=([^\\,]+).*O=A\\/B$/$1\\/\\$1/', 'Ann/$1'],
      ['RULE:^CN=(\\w+).*$/$12-$4/', 'Ann2-$4'],
      ['RULE:^CN=(?<name>\\w+).*$/${name}/', 'Ann'],
      ['RULE:^OU=.*$/x/', undefined]
    ] as const) {
      expect(parsePrincipalMapping(rules)('CN=Ann,OU=Ops,O=A/B'), rules).to.equal(expected)
    }
  })

  it('cannot be mapped by malformed rules or Java-only syntax', () => {
    for (const rules of [
      'default',
      'DEFAULT/L',
      'RULE:a/b',
      'RULE:a/b/X',
      'RULE:(/b/',
      'RULE:\\Qa\\E/b/',
      'RULE:a*+/b/'
    ]) {
      expect(() => parsePrincipalMapping(rules), rules).to.throw('ssl.principal.mapping.rules')
    }
  })
})
