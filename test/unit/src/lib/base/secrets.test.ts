// Tests what the redaction of secrets removes and keeps, and that the logger, errors and the history apply it.

import { expect } from 'chai'
import * as fc from 'fast-check'

import { eventOf } from '../../../../../controller/history/metadata-history.ts'
import { fault, WeirError } from '../../../../../src/lib/base/error-code.ts'
import { isSecretName, quoteValue, redactText, redactValue } from '../../../../../src/lib/base/secrets.ts'
import { isNear, nearest } from '../../../../../src/lib/base/spelling.ts'
import { ADMIN_KEYS } from '../../../../../src/lib/config/admin-keys.ts'
import { CONTROLLER_KEYS } from '../../../../../src/lib/config/keys.ts'
import { createLogger } from '../../../../../src/lib/observe/logger.ts'
import { expectNoSecret, plantedSecrets } from '../../../../support/planted-secrets.ts'

const planted = plantedSecrets('example.test:9000')

describe('the removal of secrets', () => {
  it('hides a password after a colon that was typed for an equals sign', () => {
    expect(redactValue('password:made-up')).to.equal('password:[hidden]')
  })

  it('keeps the rest of the text', () => {
    const cases = [
      ['cannot reach https://id:pw@host:1/a, retrying', 'cannot reach https://[hidden]@host:1/a, retrying'],
      ['url=https://host/keys?sig=abc failed', 'url=https://host/keys?[hidden] failed'],
      ['invalid "https://id:passwo…": too long', 'invalid "https://[hidden]": too long'],
      ['a=1 ssl.key.password="x y" b=2', 'a=1 ssl.key.password="[hidden]" b=2'],
      [String.raw`{"a":"token=\"x y\"","b":"c@d"}`, String.raw`{"a":"token=\"[hidden]\"","b":"c@d"}`]
    ]
    expect(cases.map(([text]) => redactText(text!))).to.deep.equal(cases.map(([, shown]) => shown))
  })

  it('changes no name, address, path or hint', () => {
    for (const text of [
      'User:alice@EXAMPLE.COM',
      '1@a.example:9093,2@[::1]:9093, 3@c:9093',
      'INTERNAL://0.0.0.0:9092,EXTERNAL://[::]:9093',
      'http://[::1]:8081/subjects',
      'https://host:port',
      'file:///var/a@b/c',
      'auth.token:3',
      'auth.token:3:1234567',
      'max.message.bytes=1000',
      'invalid token: it has expired',
      'expected USER:PASSWORD or "Bearer TOKEN"',
      'Basic authentication requires TLS',
      'use Basic authentication, or Bearer authentication.',
      'set username="…" password="…"'
    ])
      expect([redactText(text), redactValue(text)]).to.deep.equal([text, text])
    const names = [...Object.values(ADMIN_KEYS), CONTROLLER_KEYS].flatMap((table) => Object.keys(table))
    expect(names.filter(isSecretName)).to.deep.equal([])
  })

  it('recognizes the same misspellings as a hint', () => {
    const edit = fc.tuple(fc.nat(8), fc.nat(2), fc.constantFrom('', 'x', 's', 'sa', 'ro', 'dr'))
    const property = fc.property(fc.array(edit, { maxLength: 3 }), (edits) => {
      const word = edits.reduce((text, [at, cut, put]) => text.slice(0, at) + put + text.slice(at + cut), 'password')
      expect(isNear('password', word, 2), word).to.equal(nearest(['password'], word, 2) !== undefined)
    })
    fc.assert(property, { numRuns: 1_000 })
  })

  it('quotes no part of a secret that ends far beyond the shown text', () => {
    const long = 'x'.repeat(3_000)
    expect(
      [`https://${long}@host`, `id:${long}@host`, `a=1 token=${long} b=2`].map((value) => quoteValue(value, 30))
    ).to.deep.equal(['"https://[hidden]@host"', '"[hidden]@host"', '"a=1 token=[hidden]…"'])
  })

  it('finishes for megabytes of text that almost matches @slow', () => {
    for (const unit of [
      'a',
      'a.',
      'a=',
      '://',
      'a:@',
      'eyJ',
      'token=\\"',
      '-----BEGIN PRIVATE KEY-----',
      'Basic ',
      ':1,'
    ])
      expect(redactValue(`${unit.repeat(2e6 / unit.length)}@=`)).to.be.a('string')
  })

  it('applies to every log line and error', () => {
    const property = fc.property(planted, ({ secret, values }) => {
      let log = ''
      const logger = createLogger({ level: 'debug', destination: { write: (line) => void (log += line) } })
      for (const value of values) {
        const text = `cannot use ${value} or ${JSON.stringify(value)}`
        logger.with({ url: value }).warn(text, { reason: text, password: secret })
        const error = new WeirError({ code: 42, message: text, hint: text })
        expectNoSecret('an error', JSON.stringify([fault('INVALID_CONFIG', text, text), error.stack, error.hint]))
      }
      expectNoSecret('the log', log)
    })
    fc.assert(property, { numRuns: 30 })
  })

  it('applies to the history that an earlier release stored', () => {
    const property = fc.property(planted, ({ secret, values }) => {
      for (const value of values) {
        const settings = [
          { key: 'remote.storage.url', before: value, after: value },
          { key: 'ssl.key.password', after: secret }
        ]
        const json = JSON.stringify({ address: value, outcome: `set to follow the schema registry ${value}`, settings })
        const event = eventOf({ kind: 'history', id: 1, ordinal: 0, timeMs: 0, type: 'config-changed', json })
        expectNoSecret('the history', JSON.stringify(event))
      }
    })
    fc.assert(property, { numRuns: 30 })
  })
})
