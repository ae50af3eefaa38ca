// Requests an OAuth 2.0 access token with the client credentials grant (RFC 6749, section 4.4).

import { isError } from '../base/realms.ts'
import { fetchIfResolvable } from './host-lookup.ts'

const TIMEOUT_MS = 10_000
const BYTES_MAX = 256 * 1024

export interface TokenRequest {
  readonly url: string
  readonly clientId: string
  readonly clientSecret: string
  readonly scope: string
}

export interface AccessToken {
  readonly token: string
  /** 0 if the provider does not state it. */
  readonly lifetimeMs: number
}

/** Does not follow redirects. Its errors never quote the response, which may contain a secret. */
export async function requestToken({ url, clientId, clientSecret, scope }: TokenRequest): Promise<AccessToken> {
  const { status, body } = await fetchIfResolvable(url, {
    method: 'POST',
    signal: AbortSignal.timeout(TIMEOUT_MS),
    redirect: 'manual',
    headers: {
      accept: 'application/json',
      authorization: `Basic ${Buffer.from(`${clientId}:${clientSecret}`).toString('base64')}`
    },
    body: new URLSearchParams({ grant_type: 'client_credentials', ...(scope !== '' && { scope }) })
  }).catch((error: unknown) => {
    const { cause, name } = error as Error
    throw new Error(`the request failed (${(cause as NodeJS.ErrnoException | undefined)?.code ?? name})`)
  })
  if (status !== 200 || body === null) {
    await body?.cancel()
    throw new Error(`HTTP status ${status}`)
  }
  const chunks: Uint8Array[] = []
  let bytes = 0
  for await (const chunk of body as AsyncIterable<Uint8Array>) {
    bytes += chunk.length
    if (bytes > BYTES_MAX) throw new Error(`the response is larger than ${BYTES_MAX} bytes`)
    chunks.push(chunk)
  }
  const { access_token: token, expires_in: seconds } = parseFields(Buffer.concat(chunks).toString())
  if (typeof token !== 'string' || token === '') throw new Error('the response contains no access_token')
  return { token, lifetimeMs: 1_000 * (Number(seconds) || 0) }
}

function parseFields(json: string): Readonly<Record<string, unknown>> {
  try {
    return { ...(JSON.parse(json) as object) }
  } catch (error) {
    if (!isError(error, SyntaxError)) throw error
    return {}
  }
}
