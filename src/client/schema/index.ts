// The entry point `weir/schemas`. It is separate from the SDK's, so that other programs never load or bundle a parser.

import '../../lib/os/bundle-require.ts'

export { Decimal, Timestamp, type SchemaValue } from '../../lib/schema/value.ts'
export type * from './decoder-types.ts'
export { createDeserializer } from './deserializer.ts'
export { externalRegistry } from './external-registry.ts'
export { createDecoder, type DecoderOptions } from './record-decoder.ts'
export { SchemaRegistryError } from './registry-error.ts'
export type * from './registry-types.ts'
export type * from './serializer-types.ts'
export { createSerializer } from './serializer.ts'
