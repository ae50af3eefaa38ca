// An OAuth token endpoint on loopback.

import { once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'

import { bind } from '../../src/lib/os/sockets.ts'

export interface TokenEndpoint extends AsyncDisposable {
  readonly url: string
  /** The decoded Basic credentials and the body of each request. */
  readonly requests: readonly string[]
}

export async function tokenEndpoint(respond: () => readonly [status: number, body: string]): Promise<TokenEndpoint> {
  const requests: string[] = []
  const server = createServer((request, response) => {
    void text(request).then((form) => {
      requests.push(`${atob(request.headers.authorization?.replace('Basic ', '') ?? '')} ${form}`)
      const [status, body] = respond()
      return response.writeHead(status, { connection: 'close', location: '/elsewhere' }).end(body)
    })
  })
  return {
    url: `http://${await bind(server, '127.0.0.1:0')}/token`,
    requests,
    [Symbol.asyncDispose]: async () => {
      server.closeAllConnections()
      await once(server.close(), 'close')
    }
  }
}
