// A plain HTTP client for the schema registry, which sends paths and headers exactly as they are given.

import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { request as httpRequest, type IncomingMessage } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { text } from 'node:stream/consumers'

export interface RestOptions {
  readonly headers?: Readonly<Record<string, string>>
  /** The paths of PEM files. `cert` includes the key. */
  readonly ca?: string
  readonly cert?: string
}

export interface RestResponse {
  /** The `error_code`, or 200. */
  readonly code: number
  readonly text: string
  readonly headers: IncomingMessage['headers']
}

/** `line` is a method and a path. A body is sent as JSON unless it is a string or a buffer. */
export async function rest(
  url: string,
  line: string,
  body?: unknown,
  options: RestOptions = {}
): Promise<RestResponse> {
  const [method, path] = line.split(' ')
  const [ca, cert] = [options.ca, options.cert].map((file) => file && readFileSync(file))
  const headers = { 'content-type': 'application/vnd.schemaregistry.v1+json', ...options.headers }
  const request = (url.startsWith('https') ? httpsRequest : httpRequest)(url, {
    method,
    path,
    headers,
    ca,
    cert,
    key: cert
  })
  request.end(typeof body === 'string' || Buffer.isBuffer(body) ? body : JSON.stringify(body))
  const [response] = (await once(request, 'response')) as [IncomingMessage]
  const received = await text(response)
  const code = response.statusCode === 200 ? 200 : (JSON.parse(received) as { error_code: number }).error_code
  if (!String(code).startsWith(String(response.statusCode)))
    throw new Error(`status ${response.statusCode}: ${received}`)
  return { code, text: received, headers: response.headers }
}

export function basic(user: string, password: string): { readonly authorization: string } {
  return { authorization: `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}` }
}
