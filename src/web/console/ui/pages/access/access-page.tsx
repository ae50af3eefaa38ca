// The page for access control, with its tabs for users, ACLs, access checks and quotas.

import { Page, Tabs } from '../../components/page.tsx'
import { paths } from '../../paths.ts'
import { AclsTab } from './acls-tab.tsx'
import { ExplainTab } from './explain-tab.tsx'
import { QuotasTab } from './quotas-tab.tsx'
import { UsersTab } from './users-tab.tsx'

const TABS = [
  { id: '', label: 'Users', href: paths.access, component: UsersTab },
  { id: 'acls', label: 'ACLs', href: `${paths.access}/acls`, component: AclsTab },
  { id: 'explain', label: 'Explain access', href: `${paths.access}/explain`, component: ExplainTab },
  { id: 'quotas', label: 'Quotas', href: `${paths.access}/quotas`, component: QuotasTab }
] as const

export function AccessPage({ tab = '' }: { readonly tab?: string }) {
  const current = TABS.find(({ id }) => id === tab) ?? TABS[0]
  return (
    <Page title="Access" description="Who can log in, what they may do, and how much of the cluster they may use.">
      <Tabs label="Access" tabs={TABS} current={current.id} />
      <current.component />
    </Page>
  )
}
