// Generates random request sequences (conversations) with fast-check. Each step is stored as a valid request plus a few
// edits. This keeps steps readable and easy to shrink, even when they expand into very large requests.

import * as fc from 'fast-check'

import { fieldsByPath, isAddress, type FuzzField, type FuzzMessage } from './message.ts'
import type { ClientIdentity, Protocol } from './protocol.ts'
import { ODD_WORDS, TEXT_UNITS } from './vocabulary.ts'
import type { FieldChange, FieldEdit, ByteCorruption, FuzzStep } from './step.ts'

export interface FuzzConversation {
  readonly identity: ClientIdentity
  /** The names of the valid setup requests that are sent before the fuzzed steps. */
  readonly opening: readonly string[]
  readonly steps: readonly FuzzStep[]
}

/**
 * The request sizes to generate. `small` excludes large requests, which can take a sizable fraction of a second to
 * process.
 */
export type Sizes = 'small' | 'all'

const MIB = 1024 * 1024
const STEPS_MAX = 10
const around = (...limits: readonly number[]) => limits.flatMap((limit) => [limit, limit + 1])

const SHORT_LENGTHS = [0, 1, ...around(64, 127, 249, 255, 1024, 4096, 16_383)]
/**
 * Lengths around the size limit of stored strings. 10,922 invalid UTF-8 bytes grow to 32,766 bytes when each is
 * replaced by U+FFFD.
 */
const INT16_LENGTHS = [...around(10_922, 32_767, 65_535), 32_700, 33_000]
const LARGE_LENGTHS = [500_000, ...around(512 * 1024, MIB), 4 * MIB, 15 * MIB, 16 * MIB + 1]
const COUNTS = [0, 2, 3, ...around(32, 127)]
const LARGE_COUNTS = [...around(1_000, 10_000), 50_000]
const DECLARED_LENGTHS = [-2, -1, 0, 1, 127, 128, 32_767, 65_535, 2 ** 24, 2 ** 31 - 1, 2 ** 31, 2 ** 32 - 1]
const PATCHES = [
  '00',
  '01',
  '7f',
  '80',
  'ff',
  'ffff',
  '7fff',
  '8000',
  '7fffffff',
  'ffffffff',
  '80000000',
  'ffffffff0f',
  'ffffffffffffffffff01',
  '8080808080808080808080'
]

/**
 * Picks one of `values` uniformly, without fast-check's bias toward the first and last. Still shrinks toward the first.
 */
function oneOf<T>(values: readonly T[]): fc.Arbitrary<T> {
  return fc.noBias(fc.constantFrom(...values))
}

function weighted<T>(...choices: readonly (readonly [weight: number, fc.Arbitrary<T>])[]): fc.Arbitrary<T> {
  return fc.oneof({ withCrossShrink: true }, ...choices.map(([weight, arbitrary]) => ({ weight, arbitrary })))
}

const CORRUPTIONS: fc.Arbitrary<ByteCorruption[]> = fc.array(
  fc.record({
    how: oneOf(['overwrite', 'overwrite', 'overwrite', 'insert', 'remove', 'truncate'] as const),
    at: fc.oneof(fc.nat(8), fc.nat(100_000)),
    hex: fc.oneof(
      oneOf(PATCHES),
      fc.uint8Array({ minLength: 1, maxLength: 4 }).map((bytes) => Buffer.from(bytes).toString('hex'))
    )
  }),
  { minLength: 1, maxLength: 3 }
)

function integers(bits: number): fc.Arbitrary<string> {
  const max = 2n ** BigInt(bits - 1) - 1n
  const edges = [0n, 1n, 2n, 127n, 1_000n, 10_000n, 32_767n, 65_535n, 2n ** 31n - 1n, 2n ** 32n, 2n ** 53n - 1n, max]
    .flatMap((edge) => [edge, edge - 1n, edge + 1n, -edge, -edge - 1n])
    .filter((one) => -max - 1n <= one && one <= max)
  return weighted(
    [3, oneOf([...new Set(edges)])],
    [2, oneOf([max, -max - 1n, max - 1n])],
    [2, fc.bigInt(-8n, 16n)],
    [1, fc.bigInt(-max - 1n, max)]
  ).map(String)
}

/** Generates the fuzzing mutations for each kind of field. */
class FieldChanges {
  readonly #lengths: fc.Arbitrary<number>
  readonly #counts: fc.Arbitrary<number>

  constructor(sizes: Sizes, elementsMax: number) {
    const large = sizes === 'all' ? 1 : 0
    this.#lengths = weighted([3, oneOf(SHORT_LENGTHS)], [3, oneOf(INT16_LENGTHS)], [large, oneOf(LARGE_LENGTHS)])
    this.#counts = weighted(
      [4, oneOf(COUNTS)],
      [large, oneOf(LARGE_COUNTS)],
      [large, oneOf([elementsMax, elementsMax, elementsMax, elementsMax + 1])]
    )
  }

  of(field: FuzzField): fc.Arbitrary<FieldChange> {
    const absent = fc.constant<FieldChange>({ to: 'null' })
    const wrongLength = oneOf(DECLARED_LENGTHS).map((declared): FieldChange => ({ to: 'wrong length', declared }))
    const list = fc.record({
      to: fc.constant('list'),
      count: this.#counts,
      vary: oneOf([-1, 0, 0, 1, 2])
    })
    const hasLength = field.repeated === true || field.kind === 'string' || field.kind === 'bytes'
    return weighted<FieldChange>(
      [1, absent],
      [hasLength ? 1 : 0, wrongLength],
      [field.repeated === true ? 12 : 0, list],
      [field.kind === 'struct' ? 0 : 12, this.#ofValue(field)]
    )
  }

  #ofValue({ bits = 32, kind }: FuzzField): fc.Arbitrary<FieldChange> {
    const number = (values: fc.Arbitrary<string>) => values.map((value): FieldChange => ({ to: 'number', value }))
    if (kind === 'integer') return number(integers(bits))
    if (kind === 'bool') return number(oneOf(['0', '1', '2', '-1']))
    if (kind === 'float') return number(fc.oneof(oneOf([0, -1, NaN, Infinity, 5e-324, 1e308]), fc.double()).map(String))
    const text = fc.record({ to: fc.constant('text'), unit: oneOf(TEXT_UNITS), bytes: this.#lengths })
    const word = fc.record({ to: fc.constant('word'), word: fc.oneof(oneOf(ODD_WORDS), fc.string({ unit: 'binary' })) })
    const corrupted = fc.record({ to: fc.constant('corrupted'), corruptions: CORRUPTIONS })
    const content = fc.record({ to: fc.constant('content'), count: this.#counts, bytes: this.#lengths })
    return kind === 'bytes'
      ? weighted<FieldChange>([1, text], [3, corrupted], [2, content])
      : weighted<FieldChange>([4, text], [2, word], [1, corrupted])
  }
}

export function validStep(message: string): FuzzStep {
  return { message, age: 0, variant: 0, edits: [], corruptions: [], isFrameCorrupted: false, delivery: 'whole' }
}

/**
 * Returns one conversation for each string field of each message, in which that field has the largest length that can
 * be stored, and then one byte more. Random conversations take too long to reach every field.
 */
export function longStringConversations({ messages }: Protocol): FuzzConversation[] {
  return messages.flatMap(({ name, versions }) =>
    fieldsByPath(versions.at(-1)!)
      .filter(([, field]) => field.kind === 'string' && field.isShared !== true && !isAddress(field))
      .map(
        ([path]): FuzzConversation => ({
          identity: 'open',
          opening: [],
          steps: around(32_767).map((bytes) => ({
            ...validStep(name),
            edits: [{ path, change: { to: 'text', unit: 'a', bytes } }]
          }))
        })
      )
  )
}

/**
 * Returns one conversation for each string field in a list. It fills the list with distinct strings that V8 hashes by
 * length only, which takes quadratic time in a plain Map or Set.
 */
export function longKeyConversations({ messages }: Protocol, identity: ClientIdentity): FuzzConversation[] {
  return messages.flatMap(({ name, versions }) => {
    const all = fieldsByPath(versions.at(-1)!)
    return all.flatMap(([path, field]): FuzzConversation[] => {
      const list = all.findLast(([outer, { repeated }]) => repeated === true && `${path}.`.startsWith(`${outer}.`))
      if (list === undefined || field.kind !== 'string' || field.isShared === true || isAddress(field)) return []
      const [listPath, { fields = [] }] = list
      const edits: FieldEdit[] = [
        { path, change: { to: 'text', unit: 'a', bytes: 16_500 } },
        { path: listPath, change: { to: 'list', count: 900, vary: Math.max(fields.indexOf(field), 0) } }
      ]
      return [{ identity, opening: [], steps: [{ ...validStep(name), edits }] }]
    })
  })
}

/** Returns one conversation for each list, with as many distinct items as a request may have. */
export function longListConversations({ elementsMax, messages }: Protocol): FuzzConversation[] {
  const change = { to: 'list', count: elementsMax, vary: 0 } as const
  return messages.flatMap(({ name, versions }) =>
    fieldsByPath(versions.at(-1)!)
      .filter(([, field]) => field.repeated === true && field.isShared !== true && !isAddress(field))
      .map(
        ([path]): FuzzConversation => ({
          identity: 'open',
          opening: [],
          steps: [{ ...validStep(name), edits: [{ path, change }] }]
        })
      )
  )
}

function steps({ name, versions }: FuzzMessage, changes: FieldChanges): fc.Arbitrary<FuzzStep> {
  return fc.oneof(
    ...versions.toReversed().map((fields, age) => {
      const all = fieldsByPath(fields)
      const edits = all
        .filter(([, field]) => !isAddress(field))
        .map(
          ([path, field]) =>
            [
              field.isShared === true ? 1 : field.repeated === true ? 16 : 8,
              fc.record({ path: fc.constant(path), change: changes.of(field) })
            ] as const
        )
      const mayCorrupt = !all.some(([, field]) => isAddress(field))
      const isSafe = ({ change }: FieldEdit) => mayCorrupt || change.to !== 'wrong length'
      const edit = edits.length === 0 ? undefined : weighted<FieldEdit>(...edits).filter(isSafe)
      return fc.record({
        message: fc.constant(name),
        age: fc.constant(age),
        variant: fc.nat(9_999),
        edits:
          edit === undefined
            ? fc.constant([])
            : weighted<FieldEdit[]>([1, fc.constant([])], [2, fc.tuple(edit)], [1, fc.array(edit, { maxLength: 4 })]),
        corruptions: weighted<ByteCorruption[]>([6, fc.constant([])], [mayCorrupt ? 1 : 0, CORRUPTIONS]),
        isFrameCorrupted: oneOf([false, false, false, true]),
        delivery: weighted<FuzzStep['delivery']>([6, fc.constant('whole')], [1, oneOf(['split', 'pipelined', 'last'])])
      })
    })
  )
}

/**
 * Each pattern selects a set of related messages by their field names. A conversation often uses only one set, so that
 * its requests act on the same state.
 */
const SUBJECTS = [
  /^(producerToken|tokenIssuedMs)$/,
  /group/i,
  /transactional|producerId/i,
  /partition/i,
  /topic|config/i,
  /broker|replica/i,
  /^subject$/
]

export function conversations(
  protocol: Protocol,
  identities: readonly ClientIdentity[],
  sizes: Sizes
): fc.Arbitrary<FuzzConversation> {
  const changes = new FieldChanges(sizes, protocol.elementsMax)
  const all = protocol.messages.map((message) => {
    const paths = fieldsByPath(message.versions.at(-1)!)
      .filter(([, field]) => field.isShared !== true)
      .map(([path]) => path)
    // Give more weight to messages with more fields, and to messages that create state for later requests.
    const weight = (3 + paths.length) * (protocol.openings.flat().includes(message.name) ? 3 : 1)
    return { name: message.name, paths, choice: [weight, steps(message, changes)] as const }
  })
  const about = (subject: RegExp) => all.filter(({ paths }) => paths.some((path) => subject.test(path)))
  const among = (messages: typeof all, opening: readonly string[]) =>
    fc.record({
      identity: oneOf(identities),
      opening: weighted([1, fc.constant<readonly string[]>([])], [5, fc.constant(opening)]),
      steps: fc.array(fc.noBias(weighted(...messages.map(({ choice }) => choice))), {
        minLength: 1,
        maxLength: STEPS_MAX,
        size: 'max'
      })
    })
  const afterOpening = protocol.openings.map((opening) => {
    const isLast = ({ name }: { readonly name: string }) => name === opening.at(-1)
    return among(SUBJECTS.map(about).find((messages) => messages.some(isLast)) ?? all.filter(isLast), opening)
  })
  return fc.noBias(afterOpening.length === 0 ? among(all, []) : fc.oneof(among(all, []), fc.oneof(...afterOpening)))
}

/** Formats a conversation as a header line and one line per request. */
export function describeConversation({ identity, opening, steps: all }: FuzzConversation): string[] {
  return [
    `as ${identity}${opening.length === 0 ? '' : `, after ${opening.join(', ')}`}:`,
    ...all.map((step) =>
      [
        `  ${step.message}${step.age === 0 ? '' : ` (latest version - ${step.age})`}, variant ${step.variant}`,
        ...step.edits.map(({ path, change }) => `${path} ${JSON.stringify(change)}`),
        ...(step.corruptions.length === 0
          ? []
          : [`${step.isFrameCorrupted ? 'frame' : 'bytes'} ${JSON.stringify(step.corruptions)}`]),
        ...(step.delivery === 'whole' ? [] : [step.delivery])
      ].join(', ')
    )
  ]
}
