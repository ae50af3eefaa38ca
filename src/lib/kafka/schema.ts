// A schema language for Kafka messages. A schema lists the fields in wire order, with the versions in which each field
// is present. TypeScript types, codecs (message-codec.ts), documentation and fuzz tests are derived from it. Example:
//
//   { maxBytes: int32.from(3).or(2 ** 31 - 1), topics: list({ name: string, partitions: list(int32) }) }

import type { ResponsePart } from '../base/file-range.ts'

/** The runtime description of a field's type, used by the codec, the documentation generator and the fuzz tests. */
export type FieldType =
  | { readonly kind: 'int8' | 'int16' | 'uint16' | 'int32' | 'int64' | 'float64' | 'bool' | 'uuid' }
  | { readonly kind: 'string' | 'bytes' }
  | { readonly kind: 'list'; readonly of: FieldType }
  | { readonly kind: 'struct'; readonly shape: Shape }

/** The fields of a struct in wire order, named as in Kafka's message definitions. */
export type Shape = Readonly<Record<string, AnyField>>
export type AnyField = Field<unknown, unknown, 'needed' | 'optional'>

/** A decoded message. Fields that are absent in the decoded version have their default value. */
export type Received<S extends Shape> = { readonly [Name in keyof S]: S[Name]['received'] }

/** A message to be encoded. Fields that have a default may be omitted. */
export type Sent<S extends Shape> = {
  readonly [Name in keyof S as S[Name]['given'] extends 'optional' ? never : Name]: S[Name]['sent']
} & { readonly [Name in keyof S as S[Name]['given'] extends 'optional' ? Name : never]?: S[Name]['sent'] | undefined }

export const VERSION_MAX = 32_767
/** The all-zero UUID, which means "no topic id". */
export const NO_UUID = '0'.repeat(32)
const NO_BYTES = new Uint8Array(0)

interface FieldTraits {
  readonly type: FieldType
  readonly first: number
  readonly last: number
  /** The first version in which the field may be null. */
  readonly nullableFrom: number
  /** The tag of a tagged field, or -1 for a regular field. */
  readonly tag: number
  /** The default value, used for both decoding and encoding. */
  readonly defaultValue: unknown
}

/** An immutable field definition. Each method returns a modified copy. */
export class Field<In, Out = In, Given extends 'needed' | 'optional' = 'needed'> {
  /** `received`, `sent` and `given` exist only for type inference and have no runtime value. */
  declare readonly received: In
  declare readonly sent: Out
  declare readonly given: Given
  readonly traits: FieldTraits

  constructor(traits: FieldTraits) {
    this.traits = traits
  }

  /** Sets the first version that has the field. In earlier versions, the field decodes to its default value. */
  from(first: number): Field<In, Out, 'optional'> {
    return new Field({ ...this.traits, first })
  }

  /** Sets the last version that has the field. */
  to(last: number): Field<In, Out, 'optional'> {
    return new Field({ ...this.traits, last })
  }

  /** Sets the default value, which is otherwise zero or empty. */
  or(defaultValue: In): Field<In, Out, 'optional'> {
    return new Field({ ...this.traits, defaultValue })
  }

  /** Makes the field nullable starting with version `nullableFrom`, and makes null its default. */
  nullable(nullableFrom = 0): Field<In | null, Out | null, 'optional'> {
    return new Field({ ...this.traits, nullableFrom, defaultValue: null })
  }

  /**
   * Makes this a tagged field, which is encoded at the end of its struct and omitted if undefined. Tagged fields exist
   * only in flexible versions.
   */
  tagged(tag: number): Field<In | undefined, Out | undefined, 'optional'> {
    return new Field({ ...this.traits, tag, defaultValue: undefined })
  }
}

function field<In, Out = In>(type: FieldType, defaultValue: In): Field<In, Out> {
  return new Field({ type, first: 0, last: VERSION_MAX, nullableFrom: Infinity, tag: -1, defaultValue })
}

/** Tags from this number on are Weir's own. Other brokers skip such fields. */
export const WEIR_TAG = 10_000

export const int8 = field<number>({ kind: 'int8' }, 0)
export const int16 = field<number>({ kind: 'int16' }, 0)
export const uint16 = field<number>({ kind: 'uint16' }, 0)
export const int32 = field<number>({ kind: 'int32' }, 0)
/** Values outside ±(2^53−1) are clamped to that range when decoded. No real offset or timestamp is that large. */
export const int64 = field<number>({ kind: 'int64' }, 0)
export const float64 = field<number>({ kind: 'float64' }, 0)
export const bool = field<boolean>({ kind: 'bool' }, false)
/** A UUID, represented as 32 lower-case hex digits. */
export const uuid = field<string>({ kind: 'uuid' }, NO_UUID)
/** A UTF-8 string. Invalid byte sequences are decoded as question marks. */
export const string = field<string>({ kind: 'string' }, '')
/** A byte array. It is decoded as a view of the frame, and encoded from one or more buffers (see PartsWriter). */
export const bytes = field<Uint8Array, Uint8Array | readonly Uint8Array[]>({ kind: 'bytes' }, NO_BYTES)
/** Like `bytes`, but it may also be encoded from file ranges. */
export const fileBytes = field<Uint8Array, Uint8Array | readonly ResponsePart[]>({ kind: 'bytes' }, NO_BYTES)

export function struct<const S extends Shape>(shape: S): Field<Received<S>, Sent<S>> {
  return field<Received<S>, Sent<S>>({ kind: 'struct', shape }, undefined as unknown as Received<S>)
}

/** A list of structs, or of values of a simple type. */
export function list<const S extends Shape>(of: S): Field<readonly Received<S>[], readonly Sent<S>[]>
export function list<In, Out>(of: Field<In, Out>): Field<readonly In[], readonly Out[]>
export function list(of: Shape | Field<unknown>): Field<readonly unknown[]> {
  return field<readonly unknown[]>(
    { kind: 'list', of: of instanceof Field ? of.traits.type : { kind: 'struct', shape: of } },
    []
  )
}
