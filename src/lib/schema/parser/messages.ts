// The messages between a broker and its parser process, which handles one request at a time.

import type { SchemaSource } from '../types.ts'
import type { SchemaCheck } from './port.ts'

export type ParserRequest =
  { readonly kind: 'parse' | 'serialize'; readonly schema: SchemaSource } | ({ readonly kind: 'check' } & SchemaCheck)

export type ParentMessage =
  { readonly kind: 'warm' } | { readonly kind: 'run'; readonly request: ParserRequest; readonly timeoutMs: number }

export type ChildMessage =
  /** The format has been loaded, so a failure from now on is caused by the request. */
  | { readonly kind: 'started' }
  | { readonly kind: 'done'; readonly result: unknown }
  | { readonly kind: 'timeout' }
  | { readonly kind: 'invalid' | 'internal-error'; readonly message: string }
