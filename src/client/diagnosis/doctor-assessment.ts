// Derives the report of `admin.doctor` from what `doctor-observer.ts` collects. This module performs no I/O.

import { WeirError } from '../../lib/base/error-code.ts'
import { RELEASE_VERSION, versionText } from '../../lib/base/release.ts'
import { nodeVersions } from '../admin/upgrade-status.ts'
import { classify } from '../findings/catalog.ts'
import type { DoctorReport } from '../types.ts'
import { assessAddOns } from './add-on-assessment.ts'
import { assessBucket } from './bucket-assessment.ts'
import type { SetupObservation } from './doctor-observer.ts'
import { assessEndpoints, replyOf } from './endpoint-assessment.ts'
import { conclude, groupBy, noProblemText, type Assessment } from './findings.ts'
import { healthFindings } from './health-findings.ts'
import { mirrorFindings } from './mirror-assessment.ts'
import { assessSettings } from './settings-assessment.ts'
import { count, durationText, list, named } from './wording.ts'

/** A difference between two clocks is reported if it certainly exceeds this. */
const SKEW_MS = 2_000
/** The health problems for which the checks of the addresses give a more exact cause. */
const REPLACED: ReadonlySet<string> = new Set(['broker-inactive', 'broker-unreachable'])

const NOTHING: Assessment = { findings: [], passed: [] }

export function assessSetup(observation: SetupObservation): DoctorReport {
  const parts = [
    assessEndpoints,
    assessClusterIds,
    assessClocks,
    assessVersions,
    assessHealthReport,
    assessBucket,
    assessMirrors,
    assessSettings,
    assessAddOns
  ].map((assess): Assessment => assess(observation))
  const findings = parts.flatMap((part) => part.findings)
  const having = (severity: string) => findings.filter((finding) => finding.severity === severity).length
  const isConnected = observation.endpoints.some(({ reply }) => reply !== undefined && !(reply instanceof WeirError))
  const summary = !isConnected
    ? 'This client cannot connect to the cluster.'
    : having('error') + having('warning') === 0
      ? noProblemText(observation.skipped)
      : `Found ${count(having('error'), 'error')} and ${count(having('warning'), 'warning')}.`
  return {
    ...conclude('cluster', summary, findings, observation.skipped),
    passed: parts.flatMap((part) => part.passed)
  }
}

function assessClusterIds({ endpoints }: SetupObservation): Assessment {
  const known = endpoints.flatMap((endpoint) => {
    const clusterId = replyOf(endpoint)?.clusterId
    return clusterId === undefined ? [] : [{ address: endpoint.address, clusterId }]
  })
  const clusters = groupBy(known, ({ clusterId }) => clusterId)
  if (clusters.length < 2) return NOTHING
  const members = clusters.map((same) => `${list(same.map(({ address }) => address))} to ${same[0]!.clusterId}`)
  const message = `The addresses belong to different clusters: ${members.join('; ')}.`
  const nextStep =
    "Remove the other cluster's addresses from `bootstrap`, or correct the `advertised` setting that names one."
  return { findings: [{ ...classify('different-clusters'), message, nextStep }], passed: [] }
}

function assessClocks({ endpoints }: SetupObservation): Assessment {
  const clocks = new Map(
    endpoints.flatMap((endpoint) => {
      const { id, skew } = replyOf(endpoint) ?? {}
      return id === undefined || skew === undefined ? [] : [[id, skew] as const]
    })
  )
  if (clocks.size === 0) return NOTHING
  const skewed = [...clocks].filter(([, { aheadMs, roundTripMs }]) => Math.abs(aheadMs) - roundTripMs / 2 > SKEW_MS)
  if (skewed.length === 0) {
    const mostMs = Math.max(
      ...Array.from(clocks.values(), ({ aheadMs, roundTripMs }) => Math.abs(aheadMs) + roundTripMs / 2)
    )
    const message = `The clock of this client is within ${durationText(Math.ceil(mostMs))} of ${named(
      'broker',
      [...clocks.keys()].sort((a, b) => a - b)
    )}.`
    return { findings: [], passed: [{ check: 'clock', message }] }
  }
  const offset = (aheadMs: number) => `${durationText(Math.abs(aheadMs))} ${aheadMs > 0 ? 'ahead of' : 'behind'}`
  const effect =
    'Record timestamps, retention, consumer lag and the validity of certificates and tokens depend on the clock.'
  const base = classify('clock-skew')
  const aheads = skewed.map(([, { aheadMs }]) => aheadMs)
  // If several brokers agree with each other, it is the client's clock that is wrong.
  if (clocks.size > 1 && skewed.length === clocks.size && Math.max(...aheads) - Math.min(...aheads) <= SKEW_MS) {
    const message = `The clock of this client is ${offset(-aheads[0]!)} the clocks of all brokers. ${effect}`
    return { findings: [{ ...base, message, nextStep: 'Synchronize the clock of this machine with NTP.' }], passed: [] }
  }
  const findings = skewed.map(([broker, { aheadMs }]) => ({
    ...base,
    broker,
    message: `The clock of broker ${broker} is ${offset(aheadMs)} the clock of this client. ${effect}`,
    nextStep: `Synchronize the clocks of broker ${broker} and of this machine with NTP.`
  }))
  return { findings, passed: [] }
}

function assessVersions({ health }: SetupObservation): Assessment {
  const cluster = health?.observation.metadata?.cluster
  if (cluster === undefined) return NOTHING
  // An active controller of release 0.2 reports no versions, so those of the other nodes are unknown.
  const releases = groupBy(
    nodeVersions(cluster).filter(({ version }) => version !== undefined),
    ({ version }) => version!
  )
  const client = `This client is version ${RELEASE_VERSION}.`
  if (releases.length < 2) {
    const version = releases[0]?.[0]?.version
    const nodes =
      version === undefined
        ? 'The cluster has a node of release 0.2'
        : `All running nodes are version ${versionText(version)}`
    return { findings: [], passed: [{ check: 'versions', message: `${nodes}. ${client}` }] }
  }
  const parts = releases.map(
    (same) => `${versionText(same[0]!.version!)} on ${list(same.map(({ id, kind }) => `${kind} ${id}`))}`
  )
  const message = `The nodes run different versions: ${parts.join('; ')}. ${client}`
  const nextStep = 'Complete the rolling upgrade. `weir cluster upgrade status` shows its progress.'
  return { findings: [{ ...classify('mixed-versions'), message, nextStep }], passed: [] }
}

function assessMirrors({ mirrors = [] }: SetupObservation): Assessment {
  // The health report already includes the stopped topics.
  return { findings: mirrors.flatMap(mirrorFindings).filter(({ code }) => code !== 'mirror-stopped'), passed: [] }
}

function assessHealthReport({ health }: SetupObservation): Assessment {
  if (health === undefined) return NOTHING
  const partitions = count(health.observation.metadata?.cluster.health.partitions ?? 0, 'partition')
  const message = `The quorum, the brokers and ${partitions} are healthy.`
  return {
    findings: healthFindings(health).filter(({ code }) => !REPLACED.has(code)),
    passed: health.healthy ? [{ check: 'health', message }] : []
  }
}
