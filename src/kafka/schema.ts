// Describes Kafka's messages: their fields in wire order, each with the versions that have it. The TypeScript types,
// readers and writers (message-codec.ts), documentation and fuzz tests of a message all come from its description.
//
//   { maxBytes: int32.from(3).or(2 ** 31 - 1), topics: list({ name: string, partitions: list(int32) }) }

/** The type of a field, as data: codec, documentation and fuzz tests switch over `kind`. */
export type Type =
  | { readonly kind: 'int8' | 'int16' | 'uint16' | 'int32' | 'int64' | 'float64' | 'bool' | 'uuid' }
  | { readonly kind: 'string' | 'bytes' }
  | { readonly kind: 'list'; readonly of: Type }
  | { readonly kind: 'struct'; readonly shape: Shape }

/** The fields of a struct in wire order, named as in Kafka's own descriptions. */
export type Shape = Readonly<Record<string, AnyField>>
export type AnyField = Field<unknown, unknown, 'needed' | 'optional'>

/** A message as read: it has every field, absent ones with their default. */
export type Received<S extends Shape> = { readonly [Name in keyof S]: S[Name]['received'] }

/** A message to write: fields with a default may be left out. */
export type Sent<S extends Shape> = {
  readonly [Name in keyof S as S[Name]['given'] extends 'optional' ? never : Name]: S[Name]['sent']
} & { readonly [Name in keyof S as S[Name]['given'] extends 'optional' ? Name : never]?: S[Name]['sent'] | undefined }

export const VERSION_MAX = 32_767
/** In place of a topic id: none. */
export const NO_UUID = '0'.repeat(32)
const NO_BYTES = new Uint8Array(0)

interface Traits {
  readonly type: Type
  readonly first: number
  readonly last: number
  /** First version in which the field may be null. */
  readonly nullableFrom: number
  /** Tag of a tagged field, -1 for any other. */
  readonly tag: number
  /** The default, for readers and writers. */
  readonly absent: unknown
}

/** Immutable: each method returns a new field. */
export class Field<In, Out = In, Given extends 'needed' | 'optional' = 'needed'> {
  /** These three exist only as types. */
  declare readonly received: In
  declare readonly sent: Out
  declare readonly given: Given
  readonly traits: Traits

  constructor(traits: Traits) {
    this.traits = traits
  }

  /** First version that has the field. In earlier ones it reads as zero, as empty, or as the default given by `or`. */
  from(first: number): Field<In, Out, 'optional'> {
    return new Field({ ...this.traits, first })
  }

  /** Last version that has the field. */
  to(last: number): Field<In, Out, 'optional'> {
    return new Field({ ...this.traits, last })
  }

  /** Sets the default. */
  or(absent: In): Field<In, Out, 'optional'> {
    return new Field({ ...this.traits, absent })
  }

  /** The field may be null from version `nullableFrom` on, and null is its default. */
  nullable(nullableFrom = 0): Field<In | null, Out | null, 'optional'> {
    return new Field({ ...this.traits, nullableFrom, absent: null })
  }

  /** A tagged field, at the end of its struct. It is left out when undefined. Only flexible versions have them. */
  tagged(tag: number): Field<In | undefined, Out | undefined, 'optional'> {
    return new Field({ ...this.traits, tag, absent: undefined })
  }
}

function field<In, Out = In>(type: Type, absent: In): Field<In, Out> {
  return new Field({ type, first: 0, last: VERSION_MAX, nullableFrom: Infinity, tag: -1, absent })
}

export const int8 = field<number>({ kind: 'int8' }, 0)
export const int16 = field<number>({ kind: 'int16' }, 0)
export const uint16 = field<number>({ kind: 'uint16' }, 0)
export const int32 = field<number>({ kind: 'int32' }, 0)
/** A value beyond ±(2^53−1) reads as the nearer of these limits: no log has such offsets or timestamps. */
export const int64 = field<number>({ kind: 'int64' }, 0)
export const float64 = field<number>({ kind: 'float64' }, 0)
export const bool = field<boolean>({ kind: 'bool' }, false)
/** 32 lower-case hex digits. */
export const uuid = field<string>({ kind: 'uuid' }, NO_UUID)
/** Invalid UTF-8 reads as question marks. */
export const string = field<string>({ kind: 'string' }, '')
/** Reads as a view of the frame. Writes one buffer or several, without a copy (see PartsWriter). */
export const bytes = field<Uint8Array, Uint8Array | readonly Uint8Array[]>({ kind: 'bytes' }, NO_BYTES)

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
