// Requests a page of the metadata history, and converts it to the SDK's types.

import { ErrorCode, weirError, WeirError } from '../../lib/base/error-code.ts'
import { HISTORY_PAGE_MAX } from '../../lib/base/history-kinds.ts'
import type { ListHistoryRequest, ListHistoryResponse } from '../../lib/rpc/messages.ts'
import type { HistoryEntry, HistoryPage, HistoryQuery } from './history-types.ts'

export async function listHistory(
  call: (request: ListHistoryRequest) => Promise<ListHistoryResponse>,
  { topic, partition, broker, types = [], sinceMs, untilMs, limit, before }: HistoryQuery
): Promise<HistoryPage> {
  if (limit !== undefined && !(limit >= 1 && limit <= HISTORY_PAGE_MAX)) {
    throw weirError(
      'INVALID_REQUEST',
      `listHistory: limit is ${limit}, but must be between 1 and ${HISTORY_PAGE_MAX}`,
      'to read more entries, pass the `next` of each page as `before`'
    )
  }
  const filters = definedFields({ topic, partition, broker, sinceMs, untilMs, limit, before })
  const { entries, next, completeSinceMs } = await call({ ...filters, types }).catch(rethrowForOlderRelease)
  return {
    entries: entries.map(
      ({ partitions, settings, losses, ...fields }) =>
        ({
          ...definedFields(fields),
          partitions: partitions.map(({ eligible, ...change }) => ({
            ...change,
            ...(eligible.length > 0 && { eligible })
          })),
          settings: settings.map(definedFields),
          ...(losses.length > 0 && { losses })
        }) as HistoryEntry
    ),
    ...definedFields({ next, completeSinceMs })
  }
}

function definedFields<T extends object>(fields: T): { [Key in keyof T]?: NonNullable<T[Key]> } {
  const defined = Object.entries(fields).filter(([, value]) => value !== undefined && value !== null)
  return Object.fromEntries(defined) as { [Key in keyof T]?: NonNullable<T[Key]> }
}

function rethrowForOlderRelease(error: unknown): never {
  if (!(error instanceof WeirError) || error.code !== ErrorCode.UNSUPPORTED_VERSION) throw error
  throw weirError(
    'UNSUPPORTED_VERSION',
    'the metadata history needs feature level 2, but the request reached a node of release 0.2',
    'upgrade every node, then run `weir cluster upgrade finalize`'
  )
}
