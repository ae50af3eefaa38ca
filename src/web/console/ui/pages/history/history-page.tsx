// The page with the cluster's metadata history.

import { Page } from '../../components/page.tsx'
import { HistoryView } from './history-view.tsx'

export function HistoryPage() {
  return (
    <Page title="History" description="What changed in the cluster, when, why, and who asked for it.">
      <HistoryView />
    </Page>
  )
}
