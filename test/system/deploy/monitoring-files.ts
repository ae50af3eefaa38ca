// Reads the alert rules and the dashboard in deploy/.

import { readFileSync } from 'node:fs'

import { parse } from 'yaml'

import { repoPath } from '../../support/paths.ts'

export const ALERTS_FILE = repoPath('deploy/prometheus/alerts.yaml')
export const ALERT_TESTS_FILE = repoPath('deploy/prometheus/alerts.test.yaml')

export interface AlertRule {
  readonly alert: string
  readonly expr: string
  readonly for?: string
  readonly labels: { readonly severity: string }
  readonly annotations: Readonly<Record<'summary' | 'description' | 'next_step' | 'runbook', string>>
}

interface AlertGroup {
  readonly name: string
  readonly rules: readonly AlertRule[]
}

export function alertGroups(): readonly AlertGroup[] {
  return (parse(readFileSync(ALERTS_FILE, 'utf8')) as { groups: AlertGroup[] }).groups
}

export function alertRules(): readonly AlertRule[] {
  return alertGroups().flatMap(({ rules }) => rules)
}

/** Returns the PromQL expressions of all panels, which still contain Grafana's variables. */
export function dashboardQueries(): readonly { readonly panel: string; readonly expr: string }[] {
  const { panels } = JSON.parse(readFileSync(repoPath('deploy/grafana/weir.json'), 'utf8')) as {
    panels: { title: string; targets?: { expr: string }[] }[]
  }
  return panels.flatMap(({ title, targets = [] }) => targets.map(({ expr }) => ({ panel: title, expr })))
}
