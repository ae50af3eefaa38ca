// Checks that the code confirms every number in the README, the guides and the references.

import { expect } from 'chai'

import { CLIENT_FACTS } from './client-facts.ts'
import { CLUSTER_FACTS } from './cluster-facts.ts'
import { EXEMPTIONS } from './exemptions.ts'
import { FEATURE_FACTS } from './feature-facts.ts'
import { LIMIT_FACTS } from './limit-facts.ts'
import { expectedOf, isStatedDefault, judge, type Expected, type Verdict } from './number-check.ts'
import { expectNone, INTERNALS, MANUAL } from './manual-statements.ts'

const ADVICE = 'correct the number, or name its source as test/system/docs/facts/README.md describes'
const UNUSED = 'no page states this any more, so update or delete its entry in test/system/docs/facts'
const exemptions = Object.values(EXEMPTIONS).flat()

describe('the numbers in the manual', () => {
  let expected: readonly Expected[]
  let verdicts: readonly (Verdict & { readonly page: string; readonly text: string })[]

  before(() => {
    expected = [LIMIT_FACTS, CLUSTER_FACTS, CLIENT_FACTS, FEATURE_FACTS].flatMap(expectedOf)
    verdicts = MANUAL.flatMap((statement) =>
      judge(statement.text, expected, exemptions).map((verdict) => ({ ...statement, ...verdict }))
    )
  })

  it('agree with the code', () => {
    expectNone(verdicts.filter(isUnconfirmed).map(report), ADVICE)
  })

  it('state the value of every source that is listed for them', () => {
    const stated = new Set(verdicts.flatMap(({ agreeing }) => agreeing))
    const unstated = expected.filter((one) => !stated.has(one))
    expectNone(
      unstated.map(({ name, subject, value }) => `${subject}: ${name} is ${value}`),
      UNUSED
    )
  })

  it('need every exemption', () => {
    expectNone(exemptions.filter((pattern) => !MANUAL.some(({ text }) => pattern.test(text))).map(String), UNUSED)
  })

  it('give the right default after the name of a setting in docs/internals', () => {
    const defaults = INTERNALS.flatMap((statement) =>
      judge(statement.text, [])
        .filter(({ quantity }) => isStatedDefault(statement.text, quantity))
        .map((verdict) => ({ ...statement, ...verdict }))
    )
    expectNone(defaults.filter(isUnconfirmed).map(report), 'correct the default')
  })
})

describe('the check of numbers', () => {
  const FACTS = { 'audit lines': [100, 10_000], subjects: 'features: subjectAcls' }
  const unconfirmed = (text: string) =>
    judge(text, expectedOf(FACTS))
      .filter(isUnconfirmed)
      .map(({ quantity }) => quantity.text)

  for (const [text, wrong] of [
    ['`retention.ms` (7 days) and `drain.timeout.ms` (5 s)', []],
    ['`retention.ms` (5 s) and `drain.timeout.ms` (one week)', ['5 s', 'one week']],
    ['`offsets.retention.minutes` is `7d`, and `max.message.bytes` is `2MiB`', ['2MiB']],
    ['`max.request.bytes` is 100 MiB', ['100 MiB']],
    ['`max.request.bytes` is at most 100 MiB', []],
    ['100 audit lines in 10 s', []],
    ['101 audit lines in 10 to 20 s', ['101', '20 s']],
    ['Audit lines wait for `drain.timeout.ms` (10 s)', ['10 s']],
    ['Subjects need level 3', []],
    ['Subjects need level 4, and 3 brokers', ['level 4', '3']],
    ['A new limit is 12,000 things, or 5% for an hour', ['12,000', '5%', 'an hour']],
    ['Use a duration such as 30s, or `--timeout 2m`', []]
  ] as const) {
    it(`${wrong.length === 0 ? 'accepts' : 'rejects'} "${text}"`, () => {
      expect(unconfirmed(text)).to.deep.equal(wrong)
    })
  }

  it('fails if a constant no longer exists', () => {
    expect(() => expectedOf({ any: 'access/audit: NO_SUCH_MAX' })).to.throw('0 files named access/audit')
  })
})

function isUnconfirmed({ checkedBy }: Verdict): boolean {
  return checkedBy === undefined
}

function report({
  candidates,
  page,
  quantity,
  text
}: Verdict & { readonly page: string; readonly text: string }): string {
  const known = candidates.map(({ name, value }) => `${name} is ${value}`).join(', ') || 'no source is known'
  return `${page}: ${quantity.text} in "${text.slice(Math.max(0, quantity.at - 70), quantity.at + 50)}": ${known}`
}
