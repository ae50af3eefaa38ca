// Tables: a plain one for rows that are already loaded, and one for a list that the server sorts and pages.

import { Fragment, type ComponentChildren } from 'preact'

import type { ListPage, ListState } from '../data/use-list.ts'
import { formatNumber } from '../format.ts'
import { Button } from './button.tsx'
import { SearchBox } from './form.tsx'
import { Icon } from './icon.tsx'
import { Empty, Loaded } from './states.tsx'

export interface Column<Row> {
  readonly header: string
  readonly cell: (row: Row) => ComponentChildren
  /** The server's sort key. Without it, the column is not sortable. */
  readonly sort?: string
  /** Aligns the column to the right, and sorts it in descending order first. */
  readonly numeric?: boolean
  /** Gives the column, usually one of names, the space that the others do not need. */
  readonly wide?: boolean
  /** Hides the column on narrow screens. */
  readonly secondary?: boolean
  /** Marks a column of buttons. It is as narrow as possible, and only screen readers announce its header. */
  readonly actions?: boolean
}

export interface TableProps<Row> {
  /** The accessible name, as a plural noun: "Topics". */
  readonly label: string
  readonly columns: readonly Column<Row>[]
  readonly rowKey: (row: Row) => string | number
  /** Returns content to show below a row across all columns, or undefined. */
  readonly detail?: ((row: Row) => ComponentChildren) | undefined
  /** Shown instead of a table without rows. */
  readonly empty?: ComponentChildren
}

interface Sorting {
  readonly sort?: string
  readonly onSort?: (sort: string) => void
}

function classOf<Row>(column: Column<Row>): string | undefined {
  return (['numeric', 'wide', 'secondary', 'actions'] as const).filter((name) => column[name]).join(' ') || undefined
}

function Header<Row>({ column, sort, onSort }: Sorting & { readonly column: Column<Row> }) {
  const { header, sort: key } = column
  if (key === undefined || onSort === undefined) {
    return (
      <th scope="col" class={classOf(column)}>
        {column.actions ? <span class="visually-hidden">{header}</span> : header}
      </th>
    )
  }
  const order = sort === key ? 'ascending' : sort === `-${key}` ? 'descending' : undefined
  const isNextDescending = order === undefined ? column.numeric : order === 'ascending'
  return (
    <th scope="col" class={classOf(column)} aria-sort={order}>
      <button type="button" onClick={() => onSort(isNextDescending ? `-${key}` : key)}>
        {header}
        {order && <Icon name={order === 'ascending' ? 'up' : 'down'} />}
      </button>
    </th>
  )
}

export function Table<Row>(props: TableProps<Row> & Sorting & { readonly rows: readonly Row[] }) {
  const { label, columns, rows, rowKey, detail } = props
  if (rows.length === 0) return <>{props.empty ?? <Empty title={`No ${label.toLowerCase()}`} />}</>
  return (
    <div class="table-scroll" role="group" aria-label={label} tabIndex={0}>
      <table class="table" aria-label={label}>
        <thead>
          <tr>
            {columns.map((column) => (
              <Header key={column.header} {...props} column={column} />
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => {
            const content = detail?.(row)
            return (
              <Fragment key={rowKey(row)}>
                <tr>
                  {columns.map((column) => (
                    <td key={column.header} class={classOf(column)}>
                      {column.cell(row)}
                    </td>
                  ))}
                </tr>
                {content && (
                  <tr class="detail">
                    <td colSpan={columns.length}>{content}</td>
                  </tr>
                )}
              </Fragment>
            )
          })}
        </tbody>
      </table>
    </div>
  )
}

/** Shows the position in a list, with buttons for the adjacent pages. It is hidden if the list fits on one page. */
export function Pager({ list, label }: { readonly list: ListState<ListPage<unknown>>; readonly label: string }) {
  const { offset, limit, setOffset } = list
  const total = list.data?.total ?? 0
  if (total <= limit) return null
  const end = Math.min(offset + limit, total)
  return (
    <nav class="pager" aria-label={`Pages of ${label.toLowerCase()}`}>
      <span aria-live="polite">
        {formatNumber(offset + 1)}–{formatNumber(end)} of {list.data?.hasMore && 'more than '}
        {formatNumber(total)}
      </span>
      <Button
        small
        icon="left"
        label="Previous page"
        disabled={offset === 0}
        onClick={() => setOffset(offset - limit)}
      />
      <Button small icon="right" label="Next page" disabled={end === total} onClick={() => setOffset(end)} />
    </nav>
  )
}

export interface ListTableProps<Row> extends TableProps<Row> {
  readonly list: ListState<ListPage<Row>>
  /** The placeholder of the search box. Without it, there is no search box. */
  readonly search?: string
  /** Further controls, shown next to the search box. */
  readonly toolbar?: ComponentChildren
}

/** A table for the result of `useList`, with search, sorting, paging and all states. Put it in a `flush` card. */
export function ListTable<Row>(props: ListTableProps<Row>) {
  const { list, label, search, toolbar } = props
  const noMatch = (
    <Empty icon="search" title="No matches" action={<Button onClick={() => list.setQ('')}>Clear the filter</Button>}>
      Nothing matches “{list.q}”.
    </Empty>
  )
  return (
    <>
      {(search !== undefined || toolbar !== undefined) && (
        <div class="toolbar">
          {search !== undefined && <SearchBox label={search} value={list.q} onChange={list.setQ} />}
          {toolbar}
        </div>
      )}
      <div aria-busy={list.loading}>
        <Loaded query={list}>
          {({ items }) => (
            <Table
              {...props}
              rows={items}
              sort={list.sort}
              onSort={list.setSort}
              empty={list.q === '' ? props.empty : noMatch}
            />
          )}
        </Loaded>
      </div>
      <Pager list={list} label={label} />
    </>
  )
}
