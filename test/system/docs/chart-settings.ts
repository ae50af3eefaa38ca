// Generates the list of settings against which the Helm chart checks its values.

import { stringify } from 'yaml'

import { BROKER_KEYS, CONTROLLER_KEYS, TOPIC_KEYS } from '../../../src/lib/config/keys.ts'
import { defaultsOf } from '../../../src/lib/config/topic-default-keys.ts'

export const CHART_SETTINGS_FILE = 'deploy/helm/weir/files/settings.yaml'

export function chartSettings(): string {
  return `# Generated from src/lib/config by \`make docs\`. Do not edit.\n${stringify({
    controller: Object.keys(CONTROLLER_KEYS).sort(),
    broker: Object.keys(BROKER_KEYS).sort(),
    topicDefaults: Object.fromEntries(Object.keys(TOPIC_KEYS).map((name) => [name, defaultsOf(name)[0]?.name]))
  })}`
}
