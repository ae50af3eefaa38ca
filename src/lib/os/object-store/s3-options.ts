// The optional parts of S3 requests. A server that rejects one gets a form of the request that does without it.

import { createHash } from 'node:crypto'

import { RequestRejected } from './s3-errors.ts'

export interface HttpRequest {
  readonly body?: string | Uint8Array
  readonly headers: Record<string, string>
  readonly query: Record<string, unknown>
}

/** A rejection may have been a passing error, so the better forms get another attempt after this many calls. */
export const SKIPPED_CALLS_MAX = 32

/** The equivalent forms of one operation, best first. */
export class Fallbacks {
  #first = 0
  #skipsLeft = 0

  /** Starts with the form that has last succeeded, and tries the others if the server rejects it. */
  async send<T>(forms: readonly (() => Promise<T>)[]): Promise<T> {
    const first = this.#skipsLeft-- > 0 ? this.#first : 0
    let rejection: RequestRejected | undefined
    for (const index of new Set([first, ...forms.keys()])) {
      try {
        const result = await forms[index]!()
        if (index !== first) [this.#first, this.#skipsLeft] = [index, index === 0 ? 0 : SKIPPED_CALLS_MAX]
        return result
      } catch (error) {
        if (!(error instanceof RequestRejected)) throw error
        rejection = error
      }
    }
    throw rejection!
  }
}

/** Removes what the AWS SDK adds only for the statistics of AWS. */
export function removeTelemetry({ headers, query }: HttpRequest): void {
  delete headers['x-amz-user-agent']
  delete query['x-id']
}

/**
 * Protects the body with Content-MD5, which the most servers verify. The signature covers it, so the SDK's SHA-256 hash
 * and its newer checksum headers are not needed.
 */
export function useContentMd5({ body = '', headers }: HttpRequest): void {
  for (const name of Object.keys(headers))
    if (/^x-amz-(sdk-)?checksum/.test(name)) Reflect.deleteProperty(headers, name)
  headers['content-md5'] = createHash('md5').update(body).digest('base64')
  headers['x-amz-content-sha256'] = 'UNSIGNED-PAYLOAD'
}

/** Returns the arguments of `middlewareStack.add` that apply `edit` to a complete request, before it is signed. */
export function editing(edit: (request: HttpRequest) => void) {
  const middleware =
    <Call extends { readonly request: unknown }, Result>(next: (call: Call) => Result) =>
    (call: Call) => {
      edit(call.request as HttpRequest)
      return next(call)
    }
  return [middleware, { step: 'build', priority: 'low' }] as const
}
