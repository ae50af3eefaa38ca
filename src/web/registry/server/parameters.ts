// Reads path and query parameters as leniently as Confluent's server does.

import { registryError } from '../../../client/schema/registry-error.ts'
import type { VersionSelector } from '../../../client/schema/registry-types.ts'
import { integer, optional, parseQuery } from '../../http/server/fields.ts'
import { quote } from '../../../lib/schema/errors.ts'
import type { RouteRequest } from './route.ts'

export const INT32_MAX = 2 ** 31 - 1
/** Clients may qualify a subject with the default context, and a prefix also with the wildcard for all contexts. */
const DEFAULT_CONTEXT = /^:\.:/
const ANY_CONTEXT = /^:[.*]:/
const PAGE = { offset: optional(integer(), 0), limit: optional(integer(-INT32_MAX), 0) }

export function unqualified(subject: string): string {
  return subject.replace(DEFAULT_CONTEXT, '')
}

/** Returns an empty string if the path names no subject. */
export function subjectOf({ path }: RouteRequest): string {
  return unqualified(path.subject ?? '')
}

export function prefixOf({ query }: RouteRequest): { readonly subjectPrefix: string } {
  return { subjectPrefix: (query.get('subjectPrefix') ?? '').replace(ANY_CONTEXT, '') }
}

export function versionOf({ path: { version = '' } }: RouteRequest): VersionSelector {
  if (version === '-1' || version.toLowerCase() === 'latest') return 'latest'
  if (isInt32(version) && Number(version) > 0) return Number(version)
  throw registryError(42202, `invalid version ${quote(version)}`, `use a number from 1 to ${INT32_MAX}, or "latest"`)
}

export function idOf({ path: { id = '' } }: RouteRequest): number {
  if (isInt32(id)) return Number(id)
  throw registryError(40403, `schema ${quote(id)} not found`, `an id is a number from 0 to ${INT32_MAX}`)
}

/** Any value but `true` is false. Python clients send `True`. */
export function flagsOf<Name extends string>({ query }: RouteRequest, ...names: Name[]): Record<Name, boolean> {
  return Object.fromEntries(names.map((name) => [name, query.get(name)?.toLowerCase() === 'true'])) as Record<
    Name,
    boolean
  >
}

export function formatOf({ query }: RouteRequest): { readonly format: 'serialized' | 'resolved' | undefined } {
  const format = query.get('format')?.toLowerCase()
  if (format === 'ignore_extensions') throw registryError(400, `format=${format} is not supported`, 'omit the format')
  // Confluent's server also ignores the formats that it does not know.
  return { format: format === 'serialized' || format === 'resolved' ? format : undefined }
}

/** A limit below 1 means no limit. */
export function pageOf({ query }: RouteRequest): { readonly offset: number; readonly limit: number | undefined } {
  const { limit, offset } = parseQuery(query, PAGE)
  return { offset, limit: limit > 0 ? limit : undefined }
}

export function paged<T>(request: RouteRequest, items: readonly T[]): readonly T[] {
  const { limit = Infinity, offset } = pageOf(request)
  return items.slice(offset, offset + limit)
}

function isInt32(text: string): boolean {
  return /^\d+$/.test(text) && Number(text) <= INT32_MAX
}
