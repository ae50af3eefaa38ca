// The tabs of a topic that show a shared view: its settings and its history.

import { Settings } from '../../components/settings.tsx'
import { HistoryView } from '../history/history-view.tsx'

export function SettingsTab({ topic }: { readonly topic: string }) {
  return <Settings scope="topic" name={topic} />
}

export function HistoryTab({ topic }: { readonly topic: string }) {
  return <HistoryView topic={topic} />
}
