// The JSON types of the routes for mirrors.

import type { MirrorListing, MirrorStatus } from '../../../client/types.ts'
import type { Page } from './responses.ts'

export type { MirrorGroupStatus, MirrorTopicStatus } from '../../../client/types.ts'

/** An item of `GET /mirrors`. */
export interface MirrorRow extends Omit<MirrorListing, 'source'> {
  /** The addresses of the source. */
  readonly source: readonly string[]
}

/** `problems` and `warnings` have only the first few entries. */
export interface MirrorOverview extends MirrorRow, Omit<MirrorStatus, 'source' | 'topics' | 'groups'> {
  readonly topicCount: number
  readonly groupCount: number
  readonly omittedNotices: number
}

/** `GET /mirror/topics?name=` and `GET /mirror/groups?name=`. Both include the overview, as each reads the source. */
export interface MirrorView<Item> extends Page<Item> {
  readonly mirror: MirrorOverview
}
