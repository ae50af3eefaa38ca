// Lists the tabs of the topic page.

import type { ComponentChildren } from 'preact'

import { RecordsTab } from './records/records-tab.tsx'

export interface TopicTab {
  /** The last segment of the tab's URL. It is empty for the first tab. */
  readonly id: string
  readonly label: string
  readonly component: (props: { readonly topic: string }) => ComponentChildren
}

export const TOPIC_TABS: readonly TopicTab[] = [
  // The partitions.
  // The records.
  { id: 'records', label: 'Records', component: RecordsTab }
  // The groups.
  // The settings and the history.
]
