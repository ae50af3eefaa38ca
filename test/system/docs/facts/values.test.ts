// Checks the values in the manual that are not quantities: those of settings, named defaults and error codes.

import { expect } from 'chai'

import { formatValue, parseValue } from '../../../../src/lib/config/keys.ts'
import { expectOnly, MANUAL } from './manual-statements.ts'
import { WORDS } from './quantities.ts'
import { constant, FILES, SETTINGS, sourceOf, wordAfter } from './source-values.ts'

const defaultOf = (name: string) => formatValue(SETTINGS.get(name)!.default)

/** The first group of each pattern is a default. */
const DEFAULTS: readonly (readonly [RegExp, () => string])[] = [
  [/assigns partitions \(`(\w+)` by default/g, () => wordAfter('assignor-registry', 'DEFAULT_ASSIGNOR = ')],
  [/^`(\w+)` \(default\) \| Only warns/g, () => defaultOf('balance.mode')],
  [/^`([A-Z_]+)` \(default\)/g, () => wordAfter('schema/settings', 'return { compatibility: ')],
  [/`'(\w+)'` \(the default\)/g, () => wordAfter('consumer-settings', 'from: options.from ?? ')],
  [/`from` defaults to `'(\w+)'`/g, () => wordAfter('consumer-settings', ', from = ')]
]

const inWords = (file: string, name: string) => () => WORDS[constant(file, name) - 1]!

/** The first group of each pattern is a limit in words, which numbers.test.ts does not see. */
const SPELLED_LIMITS: typeof DEFAULTS = [
  [/last (\w+) batches of (?:an|every) idempotent/g, inWords('tracked-producer', 'PRODUCER_WINDOW')],
  [/Beyond (\w+) per partition, or/g, inWords('data-loss-commands', 'PARTITION_LOSSES_MAX')],
  [/(\w+) measured round trips/g, inWords('broker-sessions', 'RECONNECT_ROUND_TRIPS')],
  [/at least (\w+) heartbeats/g, inWords('broker-readiness', 'SILENT_HEARTBEATS_MAX')]
]

const ASSIGNMENTS = MANUAL.flatMap(({ page, text }) =>
  [...text.matchAll(/(default )?`([a-z.]+)=([^`\s]+)`/g)]
    .filter(([, , name]) => SETTINGS.has(name!))
    .map(([match, isDefault, name, value]) => ({ where: `${page}: ${match}`, isDefault, name: name!, value: value! }))
)

describe('the values in the manual', () => {
  it('are valid for their settings', () => {
    const invalid = ASSIGNMENTS.filter(
      ({ name, value }) => !/^[A-Z:]+$/.test(value) && !parseValue(name, SETTINGS.get(name)!, value).ok
    )
    expect(invalid.map(({ where }) => where)).to.deep.equal([])
  })

  it('are the default of their setting, if they are called so', () => {
    const wrong = ASSIGNMENTS.filter(({ isDefault, name, value }) => isDefault && value !== defaultOf(name))
    expect(wrong.map(({ name, where }) => `${where}, but the default is ${defaultOf(name)}`)).to.deep.equal([])
  })

  for (const [pattern, actual] of [...DEFAULTS, ...SPELLED_LIMITS]) {
    it(`agree with the code in ${pattern}`, () => {
      expectOnly(pattern, [actual()])
    })
  }

  it('include only error codes that the schema registry returns', () => {
    const code = /\b((?:40|42|50)\d{3})\b/g
    const sources = FILES.filter((file) =>
      /^(broker\/features\/schema|src\/web\/registry|src\/client\/schema)\//.test(file)
    ).map(sourceOf)
    expectOnly(code, [...new Set(sources.join().match(code))])
  })
})
