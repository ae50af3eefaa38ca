// A proxy on loopback that forwards reads to a registry, unless the test rejects or delays them.

import http from 'node:http'
import https from 'node:https'

import { bind } from '../../../../src/lib/os/sockets.ts'

/** Returns the status to respond with, or undefined to forward the request. */
type Intercept = (request: http.IncomingMessage) => number | undefined | Promise<undefined>

export async function startProxy(
  upstream: string,
  intercept: Intercept,
  tls?: https.ServerOptions
): Promise<{ readonly url: string; close(): void }> {
  const server = tls ? https.createServer(tls) : http.createServer()
  const respond = async (request: http.IncomingMessage, response: http.ServerResponse) => {
    const status = await intercept(request)
    const reply = status === undefined ? await fetch(upstream + request.url!) : new Response('', { status })
    response.writeHead(reply.status).end(await reply.text())
  }
  server.on('request', (request: http.IncomingMessage, response: http.ServerResponse) => {
    respond(request, response).catch(() => response.destroy())
  })
  return {
    url: `${tls ? 'https' : 'http'}://${await bind(server, '127.0.0.1:0')}`,
    close: () => server.close().closeAllConnections()
  }
}
