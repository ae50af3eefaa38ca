// Finds the fields in which two normalized outcomes differ.

import { identityOf, ORDERED } from './fields.ts'
import { isStruct, toJson, type Exchange, type StepOutcome, type RequestStep, type Struct } from './script.ts'

export interface Mismatch {
  /** The field path, such as `topics.partitions.errorCode`. Empty if the outcomes differ as a whole. */
  readonly path: string
  /**
   * The value in Kafka's response. For a list element that only one broker returned, the other broker's value is
   * undefined.
   */
  readonly kafka: unknown
  readonly weir: unknown
  /** The structs that enclose the field, innermost first. */
  readonly kafkaParents: readonly Struct[]
  readonly weirParents: readonly Struct[]
}

export interface Difference extends Mismatch {
  readonly api: string
  readonly version: number
  readonly user: string
  readonly request: Struct
  /** The earlier steps of the test case, with Kafka's responses. */
  readonly history: readonly Exchange[]
}

export interface Divergence {
  /** The test steps and Kafka's responses to them. The last step is the one where Weir's response differs. */
  readonly exchanges: readonly Exchange[]
  readonly weir: StepOutcome
  /** The differences in the last step. Never empty. */
  readonly differences: readonly Difference[]
}

export function differencesOf(
  step: RequestStep,
  kafka: StepOutcome,
  weir: StepOutcome,
  history: readonly Exchange[]
): Difference[] {
  const { api, version, request, connection } = step
  return [...mismatches({ path: '', kafka, weir, kafkaParents: [], weirParents: [] })].map((mismatch) => ({
    ...mismatch,
    api,
    version,
    request,
    history,
    user: connection.split('#')[0]!
  }))
}

function* mismatches(mismatch: Mismatch): Generator<Mismatch> {
  const { path, kafka, weir } = mismatch
  if (kafka === weir) return
  if (isStruct(kafka) && isStruct(weir)) {
    const kafkaParents = [kafka, ...mismatch.kafkaParents]
    const weirParents = [weir, ...mismatch.weirParents]
    for (const field of new Set([...Object.keys(kafka), ...Object.keys(weir)])) {
      const inner = path === '' ? field : `${path}.${field}`
      yield* mismatches({ path: inner, kafka: kafka[field], weir: weir[field], kafkaParents, weirParents })
    }
  } else if (
    Array.isArray(kafka) &&
    Array.isArray(weir) &&
    [...(kafka as unknown[]), ...(weir as unknown[])].every(isStruct)
  ) {
    const isOrdered = ORDERED.has(path.split('.').at(-1)!)
    for (const pair of paired(kafka as Struct[], weir as Struct[], isOrdered))
      yield* mismatches({ ...mismatch, ...pair })
  } else if (toJson(kafka) !== toJson(weir)) yield mismatch
}

/**
 * Pairs the elements of Kafka's list with those of Weir's. Equal elements are paired first, then elements with the same
 * identifying fields, and then elements with the same name.
 */
function paired(kafka: readonly Struct[], weir: readonly Struct[], isOrdered: boolean) {
  const keys: readonly ((element: Struct) => unknown)[] =
    isOrdered || identityOf(kafka[0] ?? {}).length === 0
      ? [() => 0]
      : [(element) => element, identityOf, (element) => identityOf(element).slice(0, 1)]
  const left = new Set(kafka)
  const right = new Set(weir)
  const pairs: { kafka: Struct | undefined; weir: Struct | undefined }[] = []
  for (const key of keys) {
    const candidates = [...right].map((element) => ({ element, text: toJson(key(element)) }))
    for (const one of left) {
      const expected = toJson(key(one))
      const other = candidates.find(({ element, text }) => text === expected && right.has(element))?.element
      if (other === undefined) continue
      pairs.push({ kafka: one, weir: other })
      left.delete(one)
      right.delete(other)
    }
  }
  return [
    ...pairs,
    ...[...left].map((one) => ({ kafka: one, weir: undefined })),
    ...[...right].map((one) => ({ kafka: undefined, weir: one }))
  ]
}
