// Runs `weir drill publish` on a machine that has nginx but no usable HAProxy. `make drill-smoke` runs it with both.

import { expect } from 'chai'
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { isHaproxyInstalled } from '../../../src/cli/drill-proxy/haproxy.ts'
import type { PublishDrillReport } from '../../../src/drill/publish/publish-report.ts'
import { builtPath } from '../../support/paths.ts'
import { pathOf, requirePrograms } from '../deploy/programs.ts'

const FIELDS_OF_0_5 =
  `drill trials seed kills acked ackedLost duplicated unexpected reordered wrongPosition wrongPartition
  missedByGroup missedWithoutGroup repeatedWithoutGroup calls retriedCalls incompleteCalls reopenedStreams
  redeliveredToGroup unavailableMs catchUpMs verdict reason`.split(/\s+/)

describe('weir drill publish without HAProxy', () => {
  const path = process.env['PATH']
  let bin: string
  beforeEach(() => {
    bin = mkdtempSync(join(tmpdir(), 'weir-publish-drill-'))
  })
  afterEach(() => {
    process.env['PATH'] = path
    rmSync(bin, { recursive: true })
  })

  it('uses only nginx, and says so in a report that has the fields of release 0.5', function () {
    requirePrograms(this, 'nginx', 'bash')
    for (const program of ['nginx', 'bash']) symlinkSync(pathOf(program)!, join(bin, program))
    const options = ['--trials', '1', '--seed', '2', '--rate', '200', '--format', 'json']
    const { status, stderr, stdout } = spawnSync(
      process.execPath,
      [builtPath('src/cli/main.ts'), 'drill', 'publish', ...options],
      { env: { ...process.env, PATH: bin }, encoding: 'utf8', timeout: 280_000 }
    )
    expect(status, stderr).to.equal(0)
    const report = JSON.parse(stdout) as PublishDrillReport
    expect(report).to.include.keys(FIELDS_OF_0_5)
    expect(report).to.deep.include({ kills: 3, plannedRestarts: 3, staleAfterHandover: 0, proxies: ['nginx'] })
    expect(report.notCovered.join()).to.include('HAProxy')
  })

  it('ignores an HAProxy that is too old or does not start', () => {
    process.env['PATH'] = bin
    const accepts = (script: string) => {
      writeFileSync(join(bin, 'haproxy'), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
      return isHaproxyInstalled()
    }
    const versions = ['1.8.27', '2.4.22', '2.6.12', '2.8.5', '3.0.1']
    expect(versions.filter((one) => accepts(`echo HAProxy version ${one}`))).to.deep.equal(versions.slice(2))
    expect(accepts('exit 127')).to.equal(false)
  })
})
