// Tests the alert rules with promtool, and checks that every alert has a test, a next step and a page in the manual.

import { expect } from 'chai'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { parse, stringify } from 'yaml'

import { anchors } from '../docs/markdown.ts'
import { read } from '../docs/pages.ts'
import { repoPath } from '../../support/paths.ts'
import { scratch } from '../../support/scratch.ts'
import { ALERT_TESTS_FILE, alertGroups, alertRules } from './monitoring-files.ts'
import { requirePrograms, run } from './programs.ts'

interface RuleTest {
  readonly name: string
  readonly input_series: readonly { readonly series: string }[]
  readonly promql_expr_test: readonly { readonly expr: string; readonly exp_samples: readonly { labels: string }[] }[]
}

/** Keeps every scalar as text, because `0x40` is a series of zeros, not a hexadecimal number. */
const AS_TEXT = { schema: 'failsafe' }

function readRuleTests(): { readonly tests: readonly RuleTest[] } {
  return parse(readFileSync(ALERT_TESTS_FILE, 'utf8'), AS_TEXT) as { tests: RuleTest[] }
}

describe('the alert rules', () => {
  const newDirectory = scratch('alerts')

  it('each have a next step and a link to a section of the manual', () => {
    for (const { alert, annotations, labels } of alertRules()) {
      expect(labels.severity, alert).to.be.oneOf(['warning', 'critical'])
      expect(annotations, alert).to.have.all.keys('summary', 'description', 'next_step', 'runbook')
      const [page, anchor] = annotations.runbook.split('#')
      expect([...anchors(read(page!))], alert).to.include(anchor)
    }
  })

  it('each have a test with a cluster for which they fire, and one for which they do not', () => {
    const { tests } = readRuleTests()
    expect(tests.map(({ name }) => name)).to.deep.equal(alertRules().map(({ alert }) => alert))
    for (const { name, input_series: input, promql_expr_test: checks } of tests) {
      const { expr, exp_samples: firing } = checks[0]!
      expect(expr).to.include(`ALERTS{alertname="${name}", alertstate="firing"}`)
      // Without any metrics, there is no job to name.
      const job = name === 'WeirMetricsAbsent' ? undefined : 'bad'
      expect([...new Set(firing.map(({ labels }) => jobOf(labels)))], name).to.deep.equal([job])
      expect(input.map(({ series }) => jobOf(series)).filter((one) => one !== 'bad').length, name).to.be.above(0)
    }
  })

  // promtool evaluates every loaded rule in every test, so one run with all groups takes several times as long.
  for (const group of alertGroups()) {
    it(`of ${group.name} pass their tests`, async function () {
      requirePrograms(this, 'promtool')
      const file = readRuleTests()
      const tests = file.tests.filter(({ name }) => group.rules.some(({ alert }) => alert === name))
      const dir = newDirectory()
      writeFileSync(join(dir, 'alerts.yaml'), stringify({ groups: [group] }))
      writeFileSync(join(dir, 'alerts.test.yaml'), stringify({ ...file, tests }, AS_TEXT))
      await run('promtool', ['test', 'rules', join(dir, 'alerts.test.yaml')])
    })
  }

  it('load with the example configuration', async function () {
    requirePrograms(this, 'promtool')
    const checked = await run('promtool', ['check', 'config', repoPath('deploy/prometheus/prometheus.yaml')])
    expect(checked).to.include(`${alertRules().length} rules found`)
  })
})

function jobOf(series: string): string | undefined {
  return /job="([^"]+)"/.exec(series)?.[1]
}
