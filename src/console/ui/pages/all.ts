// Lists the console's pages and the entries of its main navigation.

import type { ComponentChildren } from 'preact'

import type { IconName } from '../components/icon.tsx'
import { paths } from '../paths.ts'
import { BrokerPage } from './broker/broker-page.tsx'
import { HistoryPage } from './history/history-page.tsx'
import { OverviewPage } from './overview/overview-page.tsx'
import { TopicPage } from './topic/topic-page.tsx'
import { TopicsPage } from './topics/topics-page.tsx'

export interface PageRoute {
  /** A pattern such as `/console/groups/:id/:tab?`. The component gets each decoded parameter as a string prop. */
  readonly path: string
  readonly component: (props: never) => ComponentChildren
}

export const PAGES: readonly PageRoute[] = [
  // The cluster and its topics.
  { path: '/console', component: OverviewPage },
  { path: '/console/brokers/:id/:tab?', component: BrokerPage },
  { path: '/console/history', component: HistoryPage },
  { path: '/console/topics', component: TopicsPage },
  { path: '/console/topics/:name/:tab?', component: TopicPage }
  // Clients and administration.
]

export const NAVIGATION: readonly { readonly label: string; readonly href: string; readonly icon: IconName }[] = [
  { label: 'Overview', href: paths.overview, icon: 'overview' },
  { label: 'Topics', href: paths.topics, icon: 'topic' },
  { label: 'Groups', href: paths.groups, icon: 'group' },
  { label: 'Transactions', href: paths.transactions, icon: 'transaction' },
  { label: 'Moves', href: paths.moves, icon: 'move' },
  { label: 'Access', href: paths.access, icon: 'lock' },
  { label: 'History', href: paths.history, icon: 'history' }
]
