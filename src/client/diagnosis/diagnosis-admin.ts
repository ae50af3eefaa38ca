// Implements `admin.explain` and `admin.doctor`. Each pairs an observer, which performs the I/O, with an assessment.

import { weirError, WeirError } from '../../lib/base/error-code.ts'
import { integerOption } from '../arguments/numeric-options.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import type { Admin, Diagnosis, DoctorReport, ExplainOptions } from '../types.ts'
import { assessBroker } from './broker-assessment.ts'
import { observeBroker } from './broker-observer.ts'
import { assessSetup } from './doctor-assessment.ts'
import { SetupObserver, type ClientSetup } from './doctor-observer.ts'
import { assessGroup } from './group-assessment.ts'
import { observeGroup } from './group-observer.ts'
import { assessMirror } from './mirror-assessment.ts'
import { assessQueue } from './queue-assessment.ts'
import { observeQueue } from './queue-observer.ts'
import { assessTopic } from './topic-assessment.ts'
import { observeTopic } from './topic-observer.ts'

const WATCH_MS = { name: 'watchMs', min: 1, max: 300_000, defaultValue: 12_000 }

export async function explain(
  client: ClusterClient,
  admin: Admin,
  subject: Parameters<Admin['explain']>[0],
  options: ExplainOptions = {}
): Promise<Diagnosis> {
  const watchMs = integerOption(options.watchMs, WATCH_MS)
  const { broker, group, mirror, partition, queue, topic } = subject as {
    topic?: string
    partition?: number
    group?: string
    queue?: string
    mirror?: string
    broker?: number
  }
  const isSingle = [topic, group, queue, broker].filter((value) => value !== undefined).length === 1
  if (isSingle && topic !== undefined) return assessTopic(await observeTopic(client, admin, topic, partition))
  if (isSingle && partition === undefined) {
    if (group !== undefined) return assessGroup(await observeGroup(client, admin, group, watchMs))
    if (queue !== undefined) return assessQueue(await observeQueue(client, admin, queue))
    if (broker !== undefined) return assessBroker(await observeBroker(client, admin, broker))
  }
  if (mirror !== undefined && (topic ?? partition ?? group ?? queue ?? broker) === undefined) {
    const status = await admin.describeMirror(mirror).catch((error: unknown) => {
      if (error instanceof WeirError) return error
      throw error
    })
    return assessMirror(mirror, status)
  }
  throw weirError(
    'INVALID_REQUEST',
    'explain: subject: expected exactly one of { topic, partition? }, { group }, { queue }, { mirror } and { broker }'
  )
}

export async function doctor(client: ClusterClient, admin: Admin, setup: ClientSetup): Promise<DoctorReport> {
  return assessSetup(await new SetupObserver(client, admin, setup).observe())
}
