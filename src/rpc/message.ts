// Turns the types that proto-loader generates for received messages into types that fit both directions.
//
// - All fields are present on decode, and required on send; `bytes` are Uint8Array, int64 is a safe integer.
// - A field that is a message is null when absent; members of a oneof and `optional` fields may be missing.
// - Received bytes are views of the receive buffer. Copy small ones that are kept, or they keep the whole buffer alive.

type Leaf = string | number | boolean | null | undefined

export type Message<Generated> = Generated extends Leaf
  ? Generated
  : Generated extends Uint8Array
    ? Uint8Array
    : Generated extends readonly (infer Item)[]
      ? readonly Message<Item>[]
      : Fields<Generated>

type Fields<Generated> = keyof Generated extends never
  ? Empty
  : {
      readonly [Key in keyof Generated as true extends IsOneofName<Generated[Key]>
        ? never
        : Key]: undefined extends Generated[Key] ? Message<Generated[Key]> | undefined : Message<Generated[Key]>
    }

/** The type `{}` would accept anything. */
interface Empty {
  readonly [field: string]: never
}

/**
 * The generated types have a field for the name of each oneof, a union of field names. Our codec does not produce it.
 */
type IsOneofName<Value> = Value extends string ? (string extends Value ? false : true) : false
