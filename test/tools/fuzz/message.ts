// A protocol-independent description of requests, so that one generator works for every protocol.

export interface FuzzField {
  readonly name: string
  readonly kind: 'integer' | 'float' | 'bool' | 'uuid' | 'string' | 'bytes' | 'struct'
  /** The width of an integer field. */
  readonly bits?: number
  readonly repeated?: boolean
  /**
   * The maximum number of items that the fuzzer puts in this list. Defaults to the protocol's limit on list elements
   * per request.
   */
  readonly itemsMax?: number
  /** True if the field may be null or absent. */
  readonly optional?: boolean
  /** The name of the field's oneof group. A valid message sets exactly one field of each group. */
  readonly oneof?: string | undefined
  /** The protobuf field number, or the tag of a tagged Kafka field. */
  readonly id?: number | undefined
  /** The members of a struct. */
  readonly fields?: readonly FuzzField[]
  /** Valid values for the field, starting with the most common value. Defaults to the values in vocabulary.ts. */
  readonly samples?: readonly Sample[] | undefined
  /** True if many messages share the field, as with a header. Shared fields are edited less often. */
  readonly isShared?: boolean
}

export type Sample = string | number | null

export interface FuzzMessage {
  /** The message name, such as `Produce`, `Data/Produce` or `PLAIN`. */
  readonly name: string
  /** The fields in each version, oldest first. */
  readonly versions: readonly (readonly FuzzField[])[]
}

/** A field value. Strings are stored as buffers, so that they can contain invalid UTF-8. */
export type Value = null | bigint | number | Buffer | Value[] | FuzzStruct | WrongLength
export interface FuzzStruct {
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

/** Returns every field at any depth, with its path, such as `topics.partitions.index`. */
export function fieldsByPath(fields: readonly FuzzField[], prefix = ''): (readonly [path: string, FuzzField])[] {
  return fields.flatMap((field) => [
    [prefix + field.name, field] as const,
    ...fieldsByPath(field.fields ?? [], `${prefix}${field.name}.`)
  ])
}

/**
 * True if the field holds an address or URL that a node may open. The fuzzer sets an address to that of its own
 * broker, and leaves a URL empty. It never edits the field, and never corrupts a message that contains the field.
 */
export function isAddress({ name }: FuzzField): boolean {
  return /(address(es)?|endpoint|urls?)$/i.test(name)
}

/** Returns a string field with the given valid values. */
export function text(name: string, ...samples: readonly Sample[]): FuzzField {
  return { name, kind: 'string', samples }
}

/** Returns the bytes of a string field, ignoring any declared length. */
export function bytesOf(value: Value | undefined): Buffer {
  if (value instanceof WrongLength) return bytesOf(value.value)
  return Buffer.isBuffer(value) ? value : Buffer.alloc(0)
}

export function join(...parts: readonly (string | Value | undefined)[]): Buffer {
  return Buffer.concat(parts.map((part) => (typeof part === 'string' ? Buffer.from(part) : bytesOf(part))))
}
