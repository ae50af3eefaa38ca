// Lists the console's pages and the entries of its main navigation.

import type { ComponentChildren } from 'preact'

import type { IconName } from '../components/icon.tsx'
import { paths } from '../paths.ts'
import { AccessPage } from './access/access-page.tsx'
import { BackupPage } from './backup/backup-page.tsx'
import { BrokerPage } from './broker/broker-page.tsx'
import { GroupsPage } from './groups/group-list.tsx'
import { GroupPage } from './groups/group-page.tsx'
import { HistoryPage } from './history/history-page.tsx'
import { MirrorsPage } from './mirrors/mirror-list.tsx'
import { MirrorPage } from './mirrors/mirror-page.tsx'
import { MovesPage } from './moves/moves-page.tsx'
import { OverviewPage } from './overview/overview-page.tsx'
import { QueuesPage } from './queues/queue-list.tsx'
import { QueuePage } from './queues/queue-page.tsx'
import { SchemaIdPage, SchemasPage } from './schemas/subject-list.tsx'
import { SubjectPage } from './schemas/subject-page.tsx'
import { TopicPage } from './topic/topic-page.tsx'
import { TopicsPage } from './topics/topics-page.tsx'
import { TransactionsPage } from './transactions/transaction-list.tsx'
import { TransactionPage } from './transactions/transaction-page.tsx'

export interface PageRoute {
  /** A pattern such as `/groups/:id/:tab?`, under `BASE`. The component gets each decoded parameter as a string prop. */
  readonly path: string
  readonly component: (props: never) => ComponentChildren
}

export const PAGES: readonly PageRoute[] = [
  // The cluster and its topics.
  { path: '/', component: OverviewPage },
  { path: '/brokers/:id/:tab?', component: BrokerPage },
  { path: '/history', component: HistoryPage },
  { path: '/topics', component: TopicsPage },
  { path: '/topics/:name/:tab?', component: TopicPage },
  { path: '/schemas', component: SchemasPage },
  { path: '/schemas/ids/:id', component: SchemaIdPage },
  { path: '/schemas/:name', component: SubjectPage },
  // Clients and administration.
  { path: '/groups', component: GroupsPage },
  { path: '/groups/:id/:tab?', component: GroupPage },
  { path: '/queues', component: QueuesPage },
  { path: '/queues/:id/:tab?', component: QueuePage },
  { path: '/transactions', component: TransactionsPage },
  { path: '/transactions/:id', component: TransactionPage },
  { path: '/moves/:tab?', component: MovesPage },
  { path: '/mirrors', component: MirrorsPage },
  { path: '/mirrors/:name/:tab?', component: MirrorPage },
  { path: '/backup/:tab?', component: BackupPage },
  { path: '/access/:tab?', component: AccessPage }
]

export const NAVIGATION: readonly { readonly label: string; readonly href: string; readonly icon: IconName }[] = [
  { label: 'Overview', href: paths.overview, icon: 'overview' },
  { label: 'Topics', href: paths.topics, icon: 'topic' },
  { label: 'Schemas', href: paths.schemas, icon: 'schema' },
  { label: 'Groups', href: paths.groups, icon: 'group' },
  { label: 'Queues', href: paths.queues, icon: 'queue' },
  { label: 'Transactions', href: paths.transactions, icon: 'transaction' },
  { label: 'Moves', href: paths.moves, icon: 'move' },
  { label: 'Mirrors', href: paths.mirrors, icon: 'copy' },
  { label: 'Backup', href: paths.backup, icon: 'bucket' },
  { label: 'Access', href: paths.access, icon: 'lock' },
  { label: 'History', href: paths.history, icon: 'history' }
]
