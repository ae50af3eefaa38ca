// Loads one page of a list that the server filters, sorts and pages. The position is kept in the URL.

import { useEffect } from 'preact/hooks'

import type { Page as ResponsePage } from '../../api/responses.ts'
import type { Query } from '../paths.ts'
import { useQuery, type QueryOptions, type QueryState } from './use-query.ts'
import { useUrlState } from './use-url-state.ts'

export type ListPage<Item> = ResponsePage<Item>

export interface ListOptions extends QueryOptions {
  /** The default order: a key, with the prefix "-" for descending order. */
  readonly sort?: string
  /** The page size. Default: 50. */
  readonly limit?: number
  /** A prefix for the URL parameters `q`, `sort` and `page`, for a page that shows several lists. */
  readonly prefix?: string
}

export interface ListState<Page> extends QueryState<Page> {
  readonly q: string
  readonly sort: string
  readonly offset: number
  readonly limit: number
  readonly setQ: (q: string) => void
  readonly setSort: (sort: string) => void
  readonly setOffset: (offset: number) => void
  /** Changes other URL parameters, and returns to the first page. */
  readonly setFilter: (change: Query) => void
}

/** Polls `GET /console/api{path}?q=&sort=&offset=&limit=`, with the additional parameters in `query`. */
export function useList<Page extends ListPage<unknown>>(
  path: string | undefined,
  query: Query = {},
  options: ListOptions = {}
): ListState<Page> {
  const { limit = 50, prefix = '' } = options
  const [url, setUrl] = useUrlState()
  const q = url[`${prefix}q`] ?? ''
  const sort = url[`${prefix}sort`] ?? options.sort ?? ''
  const page = Number(url[`${prefix}page`])
  const offset = Number.isSafeInteger(page) && page > 1 ? (page - 1) * limit : 0
  const state = useQuery<Page>(path, { ...query, q, sort, offset, limit }, options)
  const setFilter = (change: Query) => setUrl({ ...change, [`${prefix}page`]: undefined })
  const setOffset = (to: number) => setUrl({ [`${prefix}page`]: to < limit ? undefined : Math.floor(to / limit) + 1 })

  // The list may have shrunk since the URL was created.
  const total = state.loading ? undefined : state.data?.total
  useEffect(() => {
    if (total !== undefined && offset > 0 && offset >= total) setOffset(total - 1)
  }, [total, offset])

  return {
    ...state,
    q,
    sort,
    offset,
    limit,
    setOffset,
    setFilter,
    setQ: (to) => setFilter({ [`${prefix}q`]: to }),
    setSort: (to) => setFilter({ [`${prefix}sort`]: to === options.sort ? undefined : to })
  }
}
