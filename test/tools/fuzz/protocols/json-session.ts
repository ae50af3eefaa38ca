// Sends requests to an HTTP API with JSON bodies. Each request uses its own connection, because a streamed response may
// never end.

import type { Socket } from 'node:net'

import { corrupt, framed } from '../corruption.ts'
import { bytesOf, join, WrongLength, type FuzzField, type FuzzStruct, type Value } from '../message.ts'
import type { FuzzEndpoint, FuzzReply, Session } from '../protocol.ts'
import type { FuzzStep } from '../step.ts'
import { deliver, dial, outgoing } from './connection.ts'
import { authorization } from './credentials.ts'

export interface JsonRoute {
  readonly method: string
  /** May contain parameters, such as `:id`. */
  readonly path: string
  readonly query: readonly FuzzField[]
  /** Undefined if the route reads no body. */
  readonly body: readonly FuzzField[] | undefined
}

/**
 * The name of the only field of a struct that stands for a dictionary. Its items have a `key` and a `value`, for which
 * the name selects the vocabulary of settings.
 */
export const ENTRIES = '*configs'
export const PATH_PARAMETER = /:(\w+)(?:\{[^}]*\})?/g
/** Far above any limit on headers. Encoding megabytes would take the fuzzer many seconds. */
const URL_PART_BYTES_MAX = 256 * 1024

export class JsonSession implements Session {
  readonly #endpoint: FuzzEndpoint
  readonly #routes: ReadonlyMap<string, JsonRoute>
  readonly #login: Buffer | undefined
  readonly #sockets: Socket[] = []
  #cookie: string | undefined

  /** `login` is the request with which a user gets a session cookie. */
  constructor(endpoint: FuzzEndpoint, routes: ReadonlyMap<string, JsonRoute>, login?: Buffer) {
    this.#endpoint = endpoint
    this.#routes = routes
    this.#login = endpoint.identity === 'user' ? login : undefined
  }

  async send(step: FuzzStep, request: FuzzStruct): Promise<FuzzReply> {
    if (this.#login !== undefined && this.#cookie === undefined) await this.#exchange(this.#login, 'whole')
    const route = this.#routes.get(step.message)!
    if (route.body === undefined || step.isFrameCorrupted) {
      return this.#exchange(
        framed(step, this.#encode(route, request, []), (message) => message),
        step.delivery,
        step.corruptions.length === 0
      )
    }
    return this.#exchange(this.#encode(route, request, step.corruptions), step.delivery)
  }

  async #exchange(bytes: Buffer, delivery: FuzzStep['delivery'], isComplete = true): Promise<FuzzReply> {
    const socket = dial(this.#endpoint).resume()
    this.#sockets.push(socket)
    // The fuzzer does not see the CPU time of a host process, so it would otherwise give up on the response.
    const pending = Number(isComplete)
    outgoing.pending += pending
    const reply = new Promise<FuzzReply>((resolve) => {
      socket.on('data', (received: Buffer) => {
        const head = received.toString('latin1')
        const status = /HTTP\/1\.1 ([2-5]\d\d)/.exec(head)?.[1]
        this.#cookie = /\r\nset-cookie: ([^;]+=\w+);/i.exec(head)?.[1] ?? this.#cookie
        if (status !== undefined) resolve({ outcome: status.startsWith('2') ? 'accepted' : 'rejected' })
      })
      socket.on('close', () => resolve({ outcome: 'closed' }))
    }).finally(() => (outgoing.pending -= pending))
    await deliver(socket, bytes, delivery)
    if (delivery === 'last') socket.end()
    return reply
  }

  #encode(route: JsonRoute, request: FuzzStruct, corruptions: FuzzStep['corruptions']): Buffer {
    const path = route.path.replaceAll(PATH_PARAMETER, (_match, name: string) => percentEncoded(request[name]))
    const query = Object.entries((request.query ?? {}) as FuzzStruct)
      .filter(([, value]) => value !== null)
      .map(([name, value]) => {
        const items = [toJson(value, route.query.find((field) => field.name === name)!)].flat()
        return `${name}=${items.map((item) => percentEncoded(Buffer.from(String(item)))).join(',')}`
      })
    const json =
      route.body && JSON.stringify(toJson(request.body ?? null, { name: '', kind: 'struct', fields: route.body }))
    const body = corrupt(Buffer.from(json ?? ''), corruptions)
    const given = (request.headers ?? {}) as FuzzStruct
    const headers = {
      ...given,
      authorization: authorization(request.authorization ?? null, this.#endpoint) ?? null,
      cookie: given.cookie ?? (this.#cookie === undefined ? null : Buffer.from(this.#cookie))
    }
    const lines = [
      join(`${route.method} ${path}?${query.join('&')} HTTP/1.1`),
      ...Object.entries(headers).flatMap(([name, value]) => (value === null ? [] : [join(`${name}: `, value)])),
      join(`content-length: ${body.length}`)
    ]
    return Buffer.concat([...lines.map((line) => join(line, '\r\n')), join('\r\n', body)])
  }

  disconnect(): void {
    for (const socket of this.#sockets.splice(0)) socket.destroy()
  }
}

function percentEncoded(value: Value | undefined): string {
  return bytesOf(value)
    .toString('latin1', 0, URL_PART_BYTES_MAX)
    .replaceAll(/[^\w.-]/g, (char) => `%${char.charCodeAt(0).toString(16).padStart(2, '0')}`)
}

/** JSON has no length prefixes, so a wrong length becomes a value of the wrong type. Null fields are omitted. */
function toJson(value: Value, field: FuzzField): unknown {
  if (value === null) return null
  if (value instanceof WrongLength) return value.declared
  if (Array.isArray(value)) return value.map((item) => toJson(item, field))
  if (Buffer.isBuffer(value)) return value.toString()
  if (typeof value !== 'object') return field.kind === 'bool' && value >= 0 && value <= 1 ? value > 0 : Number(value)
  const members = (field.fields ?? []).flatMap((member) =>
    (value[member.name] ?? null) === null ? [] : [[member.name, toJson(value[member.name]!, member)] as const]
  )
  const entries = field.fields?.[0]?.name === ENTRIES ? members[0]?.[1] : undefined
  return Object.fromEntries(
    Array.isArray(entries)
      ? entries.map((entry: { key?: string; value?: unknown }) => [entry.key, entry.value])
      : members
  )
}
