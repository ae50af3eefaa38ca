// Applies `offset` and `limit` to a listing that is fetched page by page.

import type { SchemaListOptions } from './registry-types.ts'

/** Fetches no page beyond the end of the range. */
export async function* selectRange<Item>(
  pages: AsyncIterable<readonly Item[]>,
  { limit, offset }: SchemaListOptions
): AsyncGenerator<Item> {
  const start = offset ?? 0
  const end = start + (limit ?? Infinity)
  let seen = 0
  for await (const page of pages) {
    yield* page.slice(Math.max(start - seen, 0), end - seen)
    seen += page.length
    if (seen >= end) return
  }
}

/** Node.js 20 lacks `Array.fromAsync`. */
export async function collect<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const all: Item[] = []
  for await (const item of items) all.push(item)
  return all
}
