// Tells whether the brokers can use the bucket, and whether the backup is current. This module performs no I/O.

import type { BackupStatus, Finding, HealthReport, PassedCheck } from '../types.ts'
import type { BucketObservation } from './bucket-observer.ts'
import { groupBy, type Assessment } from './findings.ts'
import { warningFinding } from './health-findings.ts'
import { durationText, named, sentence } from './wording.ts'

const SEE_STATUS = 'Run `weir cluster backup status`.'

export function assessBucket({ bucket }: { readonly bucket?: BucketObservation | undefined }): Assessment {
  const { backup, probes = [] } = bucket ?? {}
  const findings = backupFindings(backup)
  const passed: PassedCheck[] = []
  // The checks of the addresses report a broker that did not respond.
  const responses = probes.filter(({ url }) => url !== '')
  for (const same of groupBy(responses, ({ error, url }) => `${url} ${error === undefined}`)) {
    const { error, url } = same[0]!
    const brokers = named(
      'Broker',
      same.map(({ broker }) => broker)
    )
    if (error === undefined) {
      passed.push({ check: 'health', message: `${brokers} can put, read, list and delete objects in ${url}.` })
      continue
    }
    findings.push({
      code: 'bucket-unusable',
      severity: 'error',
      message: sentence(`${brokers} failed the test of the bucket: ${error}`),
      nextStep: "Check remote.storage.url, remote.storage.endpoint, and the brokers' credentials and permissions."
    })
  }
  if (backup?.current) passed.push({ check: 'health', message: `The backup is ${durationText(backup.ageMs)} old.` })
  return { findings, passed }
}

export function assessTopicBackup(
  topic: string,
  bucket: BucketObservation | undefined,
  health: HealthReport | undefined
): Finding[] {
  const notices = (health?.notices ?? []).filter(({ code }) => code === 'bucket-failing' || code === 'restore-running')
  const findings = notices.map(warningFinding)
  const leftOut = bucket?.backup?.leftOut.find((one) => one.topic === topic && one.code !== 'mirrored')
  if (leftOut === undefined) return [...findings, ...backupFindings(bucket?.backup)]
  const message = sentence(`The backup lacks the records of ${topic}: ${leftOut.message}`)
  return [...findings, { code: 'not-backed-up', severity: 'info', topic, message, nextStep: SEE_STATUS }]
}

function backupFindings(backup: BackupStatus | undefined): Finding[] {
  if (backup === undefined || backup.current) return []
  const {
    ageMs,
    problems: [problem]
  } = backup
  const state = ageMs < 0 ? 'There is no restore point yet' : `A restore would lose the last ${durationText(ageMs)}`
  return [
    {
      code: 'backup-behind',
      severity: ageMs < 0 && problem === undefined ? 'info' : 'warning',
      message: sentence(problem === undefined ? state : `${state}: ${problem.message}`),
      nextStep: SEE_STATUS
    }
  ]
}
