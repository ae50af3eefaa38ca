// Builds the URLs of the console's pages.

/** The console's path without a trailing slash: /console, unless a proxy changes it. The bundle is in BASE/assets. */
export const BASE = new URL('..', import.meta.url).pathname.slice(0, -1)

/** Query parameters. Those that are undefined or empty are omitted. */
export type Query = Readonly<Record<string, string | number | boolean | undefined>>

/** Appends `query` to `path`. */
export function withQuery(path: string, query: Query = {}): string {
  const entries = Object.entries(query).filter(([, value]) => value !== undefined && value !== '')
  const search = new URLSearchParams(entries.map(([key, value]) => [key, String(value)])).toString()
  return search === '' ? path : `${path}?${search}`
}

/**
 * Encodes a name as a path segment. Browsers remove the segments "." and "..", even if they are percent-encoded, so
 * these names and the empty name get the prefix "~". So does a name that already starts with "~".
 */
function toSegment(name: string): string {
  return (/^(\.{0,2}$|~)/.test(name) ? '~' : '') + encodeURIComponent(name)
}

/** Returns the name in a path segment that the router has already percent-decoded. */
export function fromSegment(segment: string): string {
  return segment.startsWith('~') ? segment.slice(1) : segment
}

const tabPath = (path: string, tab = '') => (tab === '' ? path : `${path}/${tab}`)

export const paths = {
  overview: `${BASE}/`,
  broker: (id: number, tab?: string) => tabPath(`${BASE}/brokers/${id}`, tab),
  topics: `${BASE}/topics`,
  topic: (name: string, tab?: string, query?: Query) =>
    withQuery(tabPath(`${BASE}/topics/${toSegment(name)}`, tab), query),
  schemas: `${BASE}/schemas`,
  schemaId: (id: number) => `${BASE}/schemas/ids/${id}`,
  subject: (name: string, query?: Query) => withQuery(`${BASE}/schemas/${toSegment(name)}`, query),
  groups: `${BASE}/groups`,
  group: (id: string, tab?: string, query?: Query) => withQuery(tabPath(`${BASE}/groups/${toSegment(id)}`, tab), query),
  queues: `${BASE}/queues`,
  queue: (id: string, tab?: string) => tabPath(`${BASE}/queues/${toSegment(id)}`, tab),
  transactions: `${BASE}/transactions`,
  transaction: (id: string) => `${BASE}/transactions/${toSegment(id)}`,
  moves: `${BASE}/moves`,
  mirrors: `${BASE}/mirrors`,
  mirror: (name: string, tab?: string) => tabPath(`${BASE}/mirrors/${toSegment(name)}`, tab),
  backup: `${BASE}/backup`,
  deletedTopics: `${BASE}/backup/deleted`,
  access: `${BASE}/access`,
  history: `${BASE}/history`
}
