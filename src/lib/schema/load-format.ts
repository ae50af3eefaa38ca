// Loads each schema format and its libraries on first use.

import type { SchemaFormat } from './format.ts'
import type { SchemaType } from './types.ts'

export async function loadFormat(type: SchemaType): Promise<SchemaFormat> {
  switch (type) {
    case 'AVRO':
      return (await import('./avro/avro-format.ts')).avroFormat
    case 'JSON':
      return (await import('./json/json-format.ts')).jsonFormat
    case 'PROTOBUF':
      return (await import('./protobuf/protobuf-format.ts')).protobufFormat
  }
}
