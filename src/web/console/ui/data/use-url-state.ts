// Keeps the state of a view, such as filters and the selected row, in the query string.

import { useLocation } from 'preact-iso/router'

import { withQuery, type Query } from '../paths.ts'

export type UrlState = Readonly<Record<string, string | undefined>>

/**
 * Returns the query parameters and a function that changes some of them. A parameter that is set to undefined or ''
 * is removed. A change replaces the current history entry, unless `push` is set.
 */
export function useUrlState(): readonly [UrlState, (change: Query, options?: { readonly push?: boolean }) => void] {
  const { query, route } = useLocation()
  return [
    query,
    (change, { push = false } = {}) => {
      const current = Object.fromEntries(new URLSearchParams(location.search))
      route(withQuery(location.pathname, { ...current, ...change }), !push)
    }
  ]
}
