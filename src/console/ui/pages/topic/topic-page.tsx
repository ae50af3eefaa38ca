// The page of one topic: its header and tabs.

import { Page, Tabs } from '../../components/page.tsx'
import { paths } from '../../paths.ts'
import { TOPIC_TABS } from './tabs.ts'

export function TopicPage({ name, tab = '' }: { readonly name: string; readonly tab?: string }) {
  const current = TOPIC_TABS.find(({ id }) => id === tab)
  const tabs = TOPIC_TABS.map(({ id, label }) => ({ id, label, href: paths.topic(name, id) }))
  return (
    <Page title={name} parent={{ label: 'Topics', href: paths.topics }}>
      <Tabs label="Topic" tabs={tabs} current={tab} />
      {current && <current.component topic={name} />}
    </Page>
  )
}
