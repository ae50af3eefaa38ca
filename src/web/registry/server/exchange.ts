// Reads the body of one request and writes its response, within a memory budget that all requests share.

import { once } from 'node:events'
import type { IncomingMessage, ServerResponse } from 'node:http'

import { isError } from '../../../lib/base/realms.ts'
import { registryError } from '../../../client/schema/registry-error.ts'
import { parseJson } from '../../http/server/fields.ts'
import { quote } from '../../../lib/schema/errors.ts'

/** Enough for the largest schema after escaping, with its references. */
export const BODY_BYTES_MAX = 4 * 1024 * 1024
export const BUFFERED_BYTES_MAX = 16 * BODY_BYTES_MAX
/** Each request may buffer this much outside the budget, so that large transfers cannot block ordinary ones. */
const FREE_BYTES = 16 * 1024
const CHUNK_CHARS = 64 * 1024
/** In order of preference. */
const JSON_TYPES = ['application/vnd.schemaregistry.v1+json', 'application/vnd.schemaregistry+json', 'application/json']
const REQUEST_TYPES = new Set([...JSON_TYPES, 'application/octet-stream', ''])
const UTF8 = new TextDecoder('utf-8', { fatal: true })

export class Exchange {
  readonly #request: IncomingMessage
  readonly #response: ServerResponse
  readonly #finished: AbortSignal
  readonly #budget: { bytes: number }
  #reservedBytes = 0

  /** `finished` is aborted when the response is complete or the connection is lost. */
  constructor(request: IncomingMessage, response: ServerResponse, finished: AbortSignal, budget: { bytes: number }) {
    this.#request = request
    this.#response = response
    this.#finished = finished
    this.#budget = budget
    const accepted = JSON_TYPES.find((type) => request.headers.accept?.includes(type))
    response.setHeader('content-type', accepted ?? JSON_TYPES[0]!)
    response.setHeader('cache-control', 'no-store')
    response.setHeader('x-content-type-options', 'nosniff')
    response.setHeader('cross-origin-resource-policy', 'same-origin')
  }

  /** Resolves with a function that parses the body. Parsed JSON can be many times larger, so it must not be kept. */
  async readBody(): Promise<() => unknown> {
    const { 'content-type': header = '', 'content-length': length = '0' } = this.#request.headers
    const type = header.split(';', 1)[0]!.trim().toLowerCase()
    if (!REQUEST_TYPES.has(type))
      throw registryError(415, `unsupported content type ${quote(type)}`, `use ${JSON_TYPES[0]}`)
    checkBodySize(Number(length))
    // A list of chunks would cost far more than its bytes if a client sent one byte at a time.
    let buffer = Buffer.alloc(0)
    let bytes = 0
    for await (const chunk of this.#request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
      checkBodySize(bytes + chunk.length)
      if (bytes + chunk.length > buffer.length) {
        const capacity = Math.max(bytes + chunk.length, Math.min(2 * bytes, BODY_BYTES_MAX))
        this.#reserve(capacity)
        buffer = Buffer.concat([buffer], capacity)
      }
      bytes += chunk.copy(buffer, bytes)
    }
    return () => (bytes === 0 ? {} : parseJson(decode(buffer.subarray(0, bytes))))
  }

  /** Sends a string as it is, an async iterable as a streamed JSON array, and any other value as JSON. */
  async send(result: unknown): Promise<void> {
    if (Symbol.asyncIterator in Object(result)) return await this.#stream(result as AsyncIterable<unknown>)
    const text = typeof result === 'string' ? result : JSON.stringify(result)
    this.#reserve(Buffer.byteLength(text))
    this.#response.end(text)
  }

  /** If the response has begun, closes the connection, so that a partial listing cannot pass for a complete one. */
  sendError(status: number, errorCode: number, message: string): void {
    const response = this.#response
    if (response.headersSent) {
      this.#request.socket.destroy()
      return
    }
    // Discard the rest of the body. Closing the connection instead would keep many clients from reading the error.
    this.#request.resume()
    response.statusCode = status
    if (status === 401) response.setHeader('www-authenticate', 'Basic realm="weir", charset="UTF-8"')
    response.end(JSON.stringify({ error_code: errorCode, message }))
  }

  /** Resolves when the response has left this process, and returns its memory to the budget. */
  async release(): Promise<void> {
    if (!this.#finished.aborted) await once(this.#finished, 'abort')
    this.#reserve(0)
  }

  async #stream(items: AsyncIterable<unknown>): Promise<void> {
    let text = '['
    let separator = ''
    for await (const item of items) {
      text += separator + JSON.stringify(item)
      separator = ','
      if (text.length < CHUNK_CHARS) continue
      if (!this.#response.write(text)) await once(this.#response, 'drain', { signal: this.#finished })
      text = ''
    }
    this.#response.end(`${text}]`)
  }

  /** Replaces this request's reservation. */
  #reserve(bytes: number): void {
    const added = Math.max(bytes - FREE_BYTES, 0) - this.#reservedBytes
    if (this.#budget.bytes + added > BUFFERED_BYTES_MAX) {
      throw registryError(503, `concurrent requests exceed the memory limit of ${BUFFERED_BYTES_MAX} bytes`, 'retry')
    }
    this.#budget.bytes += added
    this.#reservedBytes += added
  }
}

function checkBodySize(bytes: number): void {
  if (bytes <= BODY_BYTES_MAX) return
  throw registryError(413, `the request body has at least ${bytes} bytes, but the limit is ${BODY_BYTES_MAX}`)
}

function decode(bytes: Uint8Array): string {
  try {
    return UTF8.decode(bytes)
  } catch (error) {
    if (!isError(error, TypeError)) throw error
    throw registryError(400, 'the request body is not valid UTF-8')
  }
}
