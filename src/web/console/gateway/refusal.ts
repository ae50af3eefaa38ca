// Responds to a console request that the broker does not pass on to the console process.

import type { ServerResponse } from 'node:http'

import type { ErrorBody } from '../api/responses.ts'

/** Also closes the connection, because the request's body may not have been read. */
export function refuse(response: ServerResponse, status: number, code: string, message: string): void {
  if (response.headersSent) {
    response.destroy()
    return
  }
  const body = JSON.stringify({ error: { code, message } } satisfies ErrorBody)
  response.writeHead(status, {
    'content-type': 'application/json',
    'content-length': Buffer.byteLength(body),
    'cache-control': 'no-store',
    'x-content-type-options': 'nosniff',
    connection: 'close'
  })
  response.end(body)
}
