// Generates random values for any version of any Kafka message schema.

import type { SeededRandom } from '../../../../../src/lib/base/seeded-random.ts'
import { WEIR_TAG, type Shape, type FieldType } from '../../../../../src/lib/kafka/schema.ts'

const INTEGERS: Readonly<Record<string, number>> = { int8: 8, int16: 16, uint16: 16, int32: 32 }

interface SampleSizes {
  readonly texts: readonly string[]
  readonly bytes: readonly number[]
  readonly elements: number
}
/** The default sizes. They include both short and long byte arrays, because the writer copies only the short ones. */
const ALL: SampleSizes = { texts: ['', 'a', 'flights', 'Ünïcode ✈', 'x'.repeat(200)], bytes: [0, 3, 5000], elements: 3 }
export const SHORT: SampleSizes = { texts: ['', 'a', '✈'], bytes: [0, 3], elements: 2 }

/** Returns a struct with a random value for every field that exists in `version`. */
export function sampleStruct(
  shape: Shape,
  version: number,
  random: SeededRandom,
  sizes = ALL
): Record<string, unknown> {
  const value: Record<string, unknown> = {}
  for (const [name, { traits }] of Object.entries(shape)) {
    if (version < traits.first || version > traits.last || traits.tag >= WEIR_TAG) continue
    if (traits.tag >= 0 && random.below(2) === 0) continue
    const sample =
      version >= traits.nullableFrom && random.below(4) === 0 ? null : sampleOf(traits.type, version, random, sizes)
    // Kafka omits a tagged field that is null or an empty list.
    if (traits.tag < 0 || (sample !== null && !(Array.isArray(sample) && sample.length === 0))) value[name] = sample
  }
  return value
}

function sampleOf(type: FieldType, version: number, random: SeededRandom, sizes: SampleSizes): unknown {
  switch (type.kind) {
    case 'int8':
    case 'int16':
    case 'uint16':
    case 'int32':
      return sampleInteger(type.kind, random)
    case 'int64':
      return [0, -1, Number.MAX_SAFE_INTEGER, -Number.MAX_SAFE_INTEGER, random.uint32()][random.below(5)]
    case 'float64':
      return [0, -1.5, 2 ** 60, 0.1][random.below(4)]
    case 'bool':
      return random.below(2) === 1
    case 'uuid':
      return random.id()
    case 'string':
      return oneOf(sizes.texts, random)
    case 'bytes':
      return Uint8Array.from({ length: oneOf(sizes.bytes, random) }, () => random.below(256))
    case 'list':
      return Array.from({ length: random.below(sizes.elements + 1) }, () => sampleOf(type.of, version, random, sizes))
    case 'struct':
      return sampleStruct(type.shape, version, random, sizes)
  }
}

function oneOf<T>(values: readonly T[], random: SeededRandom): T {
  return values[random.below(values.length)]!
}

function sampleInteger(kind: string, random: SeededRandom): number {
  const bits = INTEGERS[kind]!
  const raw = random.below(2 ** bits)
  return kind === 'uint16' || raw < 2 ** (bits - 1) ? raw : raw - 2 ** bits
}

/** Returns the value that `sent` should decode to, with absent fields set to their defaults. */
export function withDefaults(shape: Shape, version: number, sent: Readonly<Record<string, unknown>>): unknown {
  return Object.fromEntries(
    Object.entries(shape).map(([name, { traits }]) => {
      const value = sent[name]
      return [name, value === undefined ? traits.defaultValue : valueWithDefaults(traits.type, version, value)]
    })
  )
}

function valueWithDefaults(type: FieldType, version: number, value: unknown): unknown {
  if (type.kind === 'list' && Array.isArray(value)) return value.map((one) => valueWithDefaults(type.of, version, one))
  if (type.kind === 'struct' && value !== null) {
    return withDefaults(type.shape, version, value as Record<string, unknown>)
  }
  return value
}
