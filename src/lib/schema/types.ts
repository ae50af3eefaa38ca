// The terms of the schema registry that brokers, clients and the command line share.

export const SCHEMA_TYPES = ['AVRO', 'JSON', 'PROTOBUF'] as const
export type SchemaType = (typeof SCHEMA_TYPES)[number]

export const COMPATIBILITY_LEVELS = [
  'NONE',
  'BACKWARD',
  'BACKWARD_TRANSITIVE',
  'FORWARD',
  'FORWARD_TRANSITIVE',
  'FULL',
  'FULL_TRANSITIVE'
] as const
export type CompatibilityLevel = (typeof COMPATIBILITY_LEVELS)[number]

export const REGISTRY_MODES = ['READWRITE', 'READONLY', 'IMPORT'] as const
export type RegistryMode = (typeof REGISTRY_MODES)[number]

/** A registered schema that another schema uses. */
export interface SchemaReference {
  /** The Avro type name, the Protobuf import path or the JSON Schema `$ref`. */
  readonly name: string
  readonly subject: string
  readonly version: number
}

/** The name and the text of a referenced schema. */
export interface ResolvedReference {
  readonly name: string
  readonly schema: string
}

/** Everything that is needed to parse a schema. */
export interface SchemaSource {
  readonly schemaType: SchemaType
  readonly schema: string
  /** All direct and indirect references. Each name appears once, after the references that it depends on. */
  readonly references: readonly ResolvedReference[]
}

/** One reason why a reader's schema cannot read data that was written with a writer's schema. */
export interface Incompatibility {
  /** The field or type, such as `Order.customer.email`. */
  readonly path: string
  /** A clause without a final period. */
  readonly problem: string
  /** An imperative clause without a final period. */
  readonly remedy: string
}
