// Tells whether the brokers can use the bucket, and whether the backup is current and intact. It performs no I/O.

import { backupState } from '../../lib/base/backup-text.ts'
import { timeText } from '../../lib/base/time-text.ts'
import { classify } from '../findings/catalog.ts'
import type { BackupStatus, Finding, HealthReport, PassedCheck } from '../types.ts'
import type { BucketObservation } from './bucket-observer.ts'
import { groupBy, type Assessment } from './findings.ts'
import { healthFindings } from './health-findings.ts'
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
      ...classify('bucket-unusable'),
      message: sentence(`${brokers} failed the test of the bucket: ${error}`),
      nextStep: "Check remote.storage.url, remote.storage.endpoint, and the brokers' credentials and permissions."
    })
  }
  for (const url of new Set(responses.filter(({ versioned }) => versioned).map((probe) => probe.url))) {
    // The brokers may not read the lifecycle rules, so a warning could never be cleared.
    findings.push({
      ...classify('bucket-versioned'),
      message: `The bucket of ${url} is versioned, so the objects that Weir deletes remain stored and readable.`,
      nextStep: 'Check that a lifecycle rule expires noncurrent versions and delete markers, but no current version.'
    })
  }
  if (backup?.current)
    passed.push({
      check: 'health',
      message: `The backup is ${durationText(backup.ageMs)} old. ${verifiedText(backup)}`
    })
  return { findings, passed }
}

function verifiedText({ contentVerifiedMs, existenceVerifiedMs }: BackupStatus): string {
  if (contentVerifiedMs !== undefined) return `Its content was verified at ${timeText(contentVerifiedMs)}.`
  return `${existenceVerifiedMs === undefined ? 'It' : 'Its content'} has not been verified yet.`
}

export function assessTopicBackup(
  topic: string,
  bucket: BucketObservation | undefined,
  health: HealthReport | undefined
): Finding[] {
  const findings = healthFindings(health).filter(({ code }) => code === 'bucket-failing' || code === 'restore-running')
  const leftOut = bucket?.backup?.leftOut.find((one) => one.topic === topic && one.code !== 'mirrored')
  if (leftOut === undefined) return [...findings, ...backupFindings(bucket?.backup, topic)]
  const message = sentence(`The backup lacks the records of ${topic}: ${leftOut.message}`)
  return [...findings, { ...classify('not-backed-up'), topic, message, nextStep: SEE_STATUS }]
}

function backupFindings(backup: BackupStatus | undefined, topic?: string): Finding[] {
  return backup === undefined ? [] : [...damageFindings(backup, topic), ...ageFindings(backup)]
}

/** Damage is an error only for the cluster, because `explain` reports as errors what stops a topic's clients. */
function damageFindings({ damage, problems }: BackupStatus, topic: string | undefined): Finding[] {
  const isRelevant = (one: { readonly topic: string }) => topic === undefined || one.topic === '' || one.topic === topic
  const problem = problems.find((one) => one.code === 'damaged' && isRelevant(one))
  const first = damage.find(isRelevant)
  const message = problem?.message ?? (first && `a restore point needs an object that is ${first.code}`)
  if (message === undefined) return []
  const severity = problem !== undefined && topic === undefined ? 'error' : 'warning'
  return [{ ...classify('backup-damaged', severity), message: sentence(message), nextStep: SEE_STATUS }]
}

function ageFindings(backup: BackupStatus): Finding[] {
  const { ageMs, current, problems } = backup
  const problem = problems.find(({ code }) => code !== 'damaged')
  if (current || (problem === undefined && problems.length > 0)) return []
  const isStarting = ['starting', 'unverified'].includes(backupState(backup))
  const state = ageMs < 0 ? 'There is no restore point yet' : `A restore would lose the last ${durationText(ageMs)}`
  return [
    {
      ...classify('backup-behind', isStarting ? 'info' : 'warning'),
      message: sentence(problem === undefined ? state : `${state}: ${problem.message}`),
      nextStep: SEE_STATUS
    }
  ]
}
