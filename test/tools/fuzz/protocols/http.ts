// Fuzzes the HTTP endpoint for metrics and health checks.

import type { Socket } from 'node:net'

import { noop } from '../../../../src/lib/base/async.ts'
import type { FuzzStep } from '../step.ts'
import { framed } from '../corruption.ts'
import { bytesOf, join, text, WrongLength, type FuzzField, type FuzzStruct } from '../message.ts'
import type { FuzzEndpoint, Protocol, FuzzReply, Session } from '../protocol.ts'
import { deliver, dial } from './connection.ts'
import { authorization, AUTHORIZATION } from './credentials.ts'

const PATHS = ['/metrics', '/health', '/live', '/status']
const HEADERS = [
  'accept: */*',
  'connection: close',
  'expect: 100-continue',
  'transfer-encoding: chunked',
  'connection: upgrade\r\nupgrade: h2c',
  'accept-encoding: gzip',
  'authorization: Basic'
]

function fieldsOf(path: string): FuzzField[] {
  return [
    text('method', 'GET', 'GET', 'HEAD', 'POST', 'OPTIONS', 'CONNECT'),
    text('path', path),
    text('query', '', '?a=b'),
    text('version', 'HTTP/1.1', 'HTTP/1.0'),
    text('host', '127.0.0.1'),
    { ...text('headers', ...HEADERS), repeated: true },
    text('body', null, null, '0\r\n\r\n'),
    { ...AUTHORIZATION, fields: AUTHORIZATION.fields!.map((field) => ({ ...field, isShared: false })) }
  ]
}

export const HTTP: Protocol = {
  messages: PATHS.map((name) => ({ name, versions: [fieldsOf(name)] })),
  openings: [],
  elementsMax: 2_000,
  connect: (endpoint) => new HttpSession(endpoint)
}

class HttpSession implements Session {
  readonly #endpoint: FuzzEndpoint
  #socket: Socket | undefined
  #onReply: (reply: FuzzReply) => void = noop

  constructor(endpoint: FuzzEndpoint) {
    this.#endpoint = endpoint
  }

  async send(step: FuzzStep, request: FuzzStruct): Promise<FuzzReply> {
    const socket = this.#socket?.writable === true ? this.#socket : this.#connect()
    const reply = new Promise<FuzzReply>((resolve) => {
      this.#onReply = resolve
    })
    await deliver(
      socket,
      framed(step, this.#encode(request), (message) => message),
      step.delivery
    )
    if (step.delivery === 'last') socket.end()
    return reply
  }

  #connect(): Socket {
    const socket = dial(this.#endpoint)
    const settle = (outcome: FuzzReply['outcome']) => {
      if (socket === this.#socket) this.#onReply({ outcome })
    }
    this.#socket = socket
    return socket
      .on('data', (bytes: Buffer) => {
        const status = /HTTP\/1\.1 (\d+)/.exec(bytes.toString('latin1'))?.[1]
        if (status !== undefined) settle(status === '200' ? 'accepted' : 'rejected')
      })
      .on('close', () => settle('closed'))
  }

  #encode({ body, headers, ...request }: FuzzStruct): Buffer {
    const credentials = authorization(request.authorization, this.#endpoint)
    const length = body instanceof WrongLength ? body.declared : bytesOf(body).length
    const lines = [
      join(request.method, ' ', request.path, request.query, ' ', request.version),
      join('host: ', request.host),
      ...(credentials === undefined ? [] : [join('authorization: ', credentials)]),
      ...(body === null ? [] : [join(`content-length: ${length}`)]),
      ...(Array.isArray(headers) ? headers : [])
    ]
    return Buffer.concat([...lines.map((line) => join(line, '\r\n')), join('\r\n', body)])
  }

  disconnect(): void {
    this.#socket?.destroy()
  }
}
