// A schema parser that runs on the caller's event loop, without a timeout or a heap limit. It is deterministic, and is
// meant for the simulator and unit tests.

import type { SchemaFormat } from '../../src/lib/schema/format.ts'
import type { Incompatibility, SchemaSource, SchemaType } from '../../src/lib/schema/types.ts'
import type { ParserRequest } from '../../src/lib/schema/parser/messages.ts'
import {
  ParserUnavailableError,
  type SchemaCheck,
  type SchemaParser,
  type SchemaSummary
} from '../../src/lib/schema/parser/port.ts'
import { RequestRunner } from '../../src/lib/schema/parser/request-runner.ts'

type FormatLoader = (type: SchemaType) => SchemaFormat | Promise<SchemaFormat>

export class InProcessParser implements SchemaParser {
  readonly #loadFormat: FormatLoader
  readonly #runner = new RequestRunner()
  #isClosed = false

  constructor(loadFormat: FormatLoader) {
    this.#loadFormat = loadFormat
  }

  parse(schema: SchemaSource): Promise<SchemaSummary> {
    return this.#request({ kind: 'parse', schema }) as Promise<SchemaSummary>
  }

  check(check: SchemaCheck): Promise<readonly Incompatibility[]> {
    return this.#request({ kind: 'check', ...check }) as Promise<readonly Incompatibility[]>
  }

  serialize(schema: SchemaSource): Promise<string> {
    return this.#request({ kind: 'serialize', schema }) as Promise<string>
  }

  warm(): void {
    // There is no process to start.
  }

  close(): void {
    this.#isClosed = true
  }

  async #request(request: ParserRequest): Promise<unknown> {
    const format = await this.#loadFormat(request.schema.schemaType)
    if (this.#isClosed) throw new ParserUnavailableError('the schema parser is closed')
    return this.#runner.run(format, request)
  }
}
