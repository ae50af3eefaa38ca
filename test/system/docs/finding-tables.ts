// Generates the manual's tables of findings from their catalog.

import { FINDINGS } from '../../../src/client/findings/catalog.ts'
import {
  BROKER_FINDINGS,
  BUCKET_FINDINGS,
  CONNECTION_FINDINGS,
  GROUP_FINDINGS,
  MIRROR_FINDINGS,
  PARTITION_FINDINGS,
  QUEUE_FINDINGS,
  SETTING_FINDINGS,
  STORAGE_FINDINGS
} from '../../../src/client/findings/diagnosis-catalog.ts'
import type { Entry, HealthCategory } from '../../../src/client/findings/entry.ts'
import { code, table } from './markdown.ts'

export const FINDING_SECTIONS = {
  'health-problems': () => healthTable('problem'),
  'health-warnings': () => healthTable('warning'),
  'health-notices': () => healthTable('notice'),
  'partition-findings': () => findingTable(Object.entries(PARTITION_FINDINGS)),
  'storage-findings': () => findingTable(Object.entries(STORAGE_FINDINGS)),
  'group-findings': () => findingTable(Object.entries(GROUP_FINDINGS)),
  'queue-findings': () => findingTable(Object.entries(QUEUE_FINDINGS)),
  'bucket-findings': () => findingTable(Object.entries(BUCKET_FINDINGS)),
  'mirror-findings': () => findingTable(Object.entries(MIRROR_FINDINGS)),
  'broker-findings': () => findingTable(Object.entries(BROKER_FINDINGS)),
  'connection-findings': () => findingTable(Object.entries(CONNECTION_FINDINGS)),
  'setting-findings': () => findingTable(Object.entries(SETTING_FINDINGS))
}

export function codesOfAlert(alert: string): string[] {
  return Object.entries<Entry>(FINDINGS)
    .filter(([, { alerts = [] }]) => alerts.includes(alert))
    .map(([name]) => name)
}

function healthTable(wanted: HealthCategory): string {
  return findingTable(Object.entries<Entry>(FINDINGS).filter(([, { category }]) => category === wanted))
}

function findingTable(entries: readonly (readonly [string, Entry])[]): string {
  return table(
    ['Code', 'Severity', 'Meaning', 'Alerts'],
    entries.map(([name, { alerts = [], meaning, otherSeverities = [], severity }]) => [
      code(name),
      [severity, ...otherSeverities].join(', '),
      meaning,
      alerts.join(', ')
    ])
  )
}
