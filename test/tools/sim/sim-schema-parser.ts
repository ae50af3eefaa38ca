// The schema parser of a simulated broker. The formats are imported statically, because `import()` takes real time.

import { avroFormat } from '../../../src/lib/schema/avro/avro-format.ts'
import type { SchemaFormat } from '../../../src/lib/schema/format.ts'
import { jsonFormat } from '../../../src/lib/schema/json/json-format.ts'
import { InProcessParser } from '../../support/in-process-parser.ts'
import type { SchemaParser } from '../../../src/lib/schema/parser/port.ts'
import { protobufFormat } from '../../../src/lib/schema/protobuf/protobuf-format.ts'
import type { SchemaType } from '../../../src/lib/schema/types.ts'
import type { Timers } from '../../../src/lib/ports.ts'

const FORMATS: Record<SchemaType, SchemaFormat> = { AVRO: avroFormat, JSON: jsonFormat, PROTOBUF: protobufFormat }
/** Other requests and faults can occur while a schema is being parsed, as with a real process. */
const PARSE_MS = 5

export function simSchemaParser(timers: Timers): SchemaParser {
  return new InProcessParser(
    (type) =>
      new Promise((resolve) => {
        timers.after(PARSE_MS, () => resolve(FORMATS[type]))
      })
  )
}
