// Adapts the types that proto-loader generates for received messages, so that they also describe sent messages.
//
// - All fields are present after decoding and required for sending. `bytes` is Uint8Array and int64 is a safe integer.
// - An absent message field is null. Members of a oneof and `optional` fields may be missing.
// - Received `bytes` fields are views of the receive buffer. Copy them before retaining them, or the whole buffer stays
// in memory.

type Leaf = string | number | boolean | null | undefined

export type Message<Generated> = Generated extends Leaf
  ? Generated
  : Generated extends Uint8Array
    ? Uint8Array
    : Generated extends readonly (infer Item)[]
      ? readonly Message<Item>[]
      : MessageShape<Generated>

type MessageShape<Generated> = keyof Generated extends never
  ? EmptyMessage
  : {
      readonly [Key in keyof Generated as true extends IsOneofName<Generated[Key]>
        ? never
        : Key]: undefined extends Generated[Key] ? Message<Generated[Key]> | undefined : Message<Generated[Key]>
    }

/** A message without fields. The type `{}` cannot be used, because it accepts anything. */
export interface EmptyMessage {
  readonly [field: string]: never
}

/**
 * Detects the discriminator field of a oneof. The generated types declare such fields, but Weir's codec never sets
 * them.
 */
type IsOneofName<Value> = Value extends string ? (string extends Value ? false : true) : false
