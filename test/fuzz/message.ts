// Describes the requests of every protocol in one form, so that one generator serves them all.

export interface Field {
  readonly name: string
  readonly kind: 'integer' | 'float' | 'bool' | 'uuid' | 'string' | 'bytes' | 'struct'
  /** Width of an integer. */
  readonly bits?: number
  readonly repeated?: boolean
  /** Most items that the fuzzer puts into this list. Default: as many as a request may have. */
  readonly itemsMax?: number
  /** The field may be null or absent. */
  readonly optional?: boolean
  /** Of all fields with the same `oneof`, a valid message has one. */
  readonly oneof?: string | undefined
  /** The protobuf field number, or the tag of a tagged Kafka field. */
  readonly id?: number | undefined
  /** The members of a struct. */
  readonly fields?: readonly Field[]
  /** Valid values, the most usual first. Default: those in vocabulary.ts. */
  readonly samples?: readonly Sample[] | undefined
  /** The field is the same in many messages, such as a header, so it is edited less often in each. */
  readonly isShared?: boolean
}

export type Sample = string | number | null

export interface Message {
  /** `Produce`, `Data/Produce`, `PLAIN`. */
  readonly name: string
  /** The fields in each version, oldest first. */
  readonly versions: readonly (readonly Field[])[]
}

/** Strings are buffers, so that they need not be valid UTF-8. */
export type Value = null | bigint | number | Buffer | Value[] | Struct | WrongLength
export interface Struct {
  [name: string]: Value
}

/** A value whose length prefix is `declared` instead of its real length. */
export class WrongLength {
  readonly declared: number
  readonly value: Value

  constructor(declared: number, value: Value) {
    this.declared = declared
    this.value = value
  }
}

/** Every field at any depth, by its path such as `topics.partitions.index`. */
export function fieldsByPath(fields: readonly Field[], prefix = ''): (readonly [path: string, Field])[] {
  return fields.flatMap((field) => [
    [prefix + field.name, field] as const,
    ...fieldsByPath(field.fields ?? [], `${prefix}${field.name}.`)
  ])
}

/**
 * Whether a node may connect to what the field says. Such a field always has the address of the cluster's own broker:
 * it is never edited, and the bytes of its message are never damaged.
 */
export function isAddress({ name }: Field): boolean {
  return /address$/i.test(name)
}

/** A string field with its valid values. */
export function text(name: string, ...samples: readonly Sample[]): Field {
  return { name, kind: 'string', samples }
}

/** The bytes of a string field, for protocols without length prefixes. */
export function bytesOf(value: Value | undefined): Buffer {
  if (value instanceof WrongLength) return bytesOf(value.value)
  return Buffer.isBuffer(value) ? value : Buffer.alloc(0)
}

export function join(...parts: readonly (string | Value | undefined)[]): Buffer {
  return Buffer.concat(parts.map((part) => (typeof part === 'string' ? Buffer.from(part) : bytesOf(part))))
}
