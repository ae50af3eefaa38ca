// Tests that the catalog of findings agrees with its views, and that nothing keeps a second copy of it.

import { expect } from 'chai'

import { conditionFinding } from '../../../../src/client/diagnosis/health-findings.ts'
import { FINDINGS } from '../../../../src/client/findings/catalog.ts'
import type { Entry } from '../../../../src/client/findings/entry.ts'
import { condition } from '../../../../src/client/findings/health-condition.ts'
import { assessHealth } from '../../../../src/client/index.ts'
import { encodeMismatch } from '../../../../src/lib/base/mismatch-message.ts'
import { sourceFiles } from '../../../support/paths.ts'
import { alertRules } from '../../../system/deploy/monitoring-files.ts'
import { FINDING_SECTIONS } from '../../../system/docs/finding-tables.ts'
import { read } from '../../../system/docs/pages.ts'
import { observation } from './observations.ts'

/** The alerts about scrapes, rates, resources and past events, for which no finding exists. */
const METRICS_ONLY = [
  'WeirClusterDown',
  'WeirMetricsAbsent',
  'WeirNodeOverloaded',
  'WeirFileDescriptorsLow',
  'WeirMemoryBudgetExhausted',
  'WeirInternalErrors',
  'WeirFrequentElections',
  'WeirBrokersFlapping',
  'WeirRequestErrors',
  'WeirProduceLatencyHigh',
  'WeirDeadJobsExpired',
  'WeirQueueJobsDeleted',
  'WeirUnverifiedTruncation',
  'WeirQuarantineDiscarded',
  'WeirDiskErrors',
  'WeirTierUploadLagging'
]

const CODES = Object.keys(FINDINGS)

function filesOutsideCatalog(): string[] {
  return sourceFiles().filter((file) => /^(src|broker|controller)\/(?!client\/findings\/)/.test(file))
}

describe('the catalog of findings', () => {
  it('names only alerts that exist, and accounts for every alert', () => {
    const named = new Set(Object.values<Entry>(FINDINGS).flatMap(({ alerts = [] }) => alerts))
    expect([...named, ...METRICS_ONLY]).to.have.members(alertRules().map(({ alert }) => alert))
  })

  it('has exactly one row in the manual for each code', () => {
    const rows = Object.values(FINDING_SECTIONS).flatMap((generate) => generate().match(/(?<=^\| `)[\w-]+/gm) ?? [])
    expect(rows).to.have.members(CODES)
  })

  it('has no code that nothing reports', () => {
    const source = filesOutsideCatalog()
      .filter((file) => /client\/(diagnosis\/|admin\/health-)|commands\/doctor/.test(file))
      .map(read)
      .join('')
    expect(CODES.filter((code) => !source.includes(`'${code}'`))).to.deep.equal([])
  })

  it('is the only source of severities', () => {
    const copies = filesOutsideCatalog().filter((file) => /\bseverity: .*'(error|warning|info)'/.test(read(file)))
    expect(copies, 'use classify').to.deep.equal([])
  })

  it('shares one plural formatter with all other messages', () => {
    const copies = filesOutsideCatalog().filter((file) => /=== 1 \? '(\w*)' : '\1e?s'/.test(read(file)))
    expect(copies, 'use plural or countText').to.deep.equal([])
  })

  it('keeps the category apart from the severity, and the remedy out of the public fields', () => {
    const report = assessHealth(observation({ broker: { displacedReplicas: 1 }, health: { underReplicated: 2 } }))
    expect(report.problems).to.deep.equal([{ code: 'under-replicated', message: '2 partitions are under-replicated' }])
    expect(report.notices?.[0]).to.have.all.keys('code', 'message').and.include({ code: 'volume-missing' })
    expect(conditionFinding(condition('under-replicated', 2)).severity).to.equal('warning')
    expect(conditionFinding(condition('volume-missing', 2, 1)).severity).to.equal('error')
  })

  it('finds the next step regardless of the colons in a message', () => {
    expect(conditionFinding({ code: 'open-access', text: 'a: b', remedy: 'c: d' })).to.include({
      message: 'A: b.',
      nextStep: 'C: d.'
    })
    expect(conditionFinding(condition('moves-stalled', 1, 'a: b'))).to.not.have.property('nextStep')
    expect(condition('retention-mismatch', encodeMismatch('a: b', 'c'))).to.include({ text: 'a: b', remedy: 'c' })
  })
})
