// The JSON types of `GET /history?topic=&broker=&types=&withinMs=&before=&limit=`. They are those of the SDK.

export type { HistoryEntry, HistoryPage, HistoryType } from '../../../client/types.ts'
