// The URL of a bucket: `s3://bucket/prefix` or `file:///directory`. It is published, so it cannot contain credentials.
// On Windows, a directory is `file:///C:/directory` or `file:////server/share/directory`.

import { fault, type Fault } from './error-code.ts'
import { quoteValue } from './secrets.ts'

export const BUCKET_URL =
  /^(?=.{1,500}$)(?!.*\/\.\.?(\/|$))(s3:\/\/[\w.-]+(\/[\w.=+-]+)*|file:\/\/\/?(\/[^/?#\p{Cc}]+)+)\/?$/u
export const BUCKET_URL_FORMS =
  's3://bucket/prefix or file:///directory, of at most 500 characters and without credentials'

export function bucketUrlFault(url: string): Fault | undefined {
  if (BUCKET_URL.test(url)) return undefined
  return fault('INVALID_REQUEST', `invalid bucket URL ${quoteValue(url, 100)}: expected ${BUCKET_URL_FORMS}`)
}
