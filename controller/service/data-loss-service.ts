// The Admin RPCs that list and acknowledge losses of committed records and of jobs.

import type { Access } from '../../src/lib/access/authorizer.ts'
import { throwIf, weirError } from '../../src/lib/base/error-code.ts'
import type { Principal } from '../../src/lib/base/principal.ts'
import { dataLosses, isSelected, type LossFilter } from '../../src/lib/metadata/data-loss.ts'
import { isJobLossSelected, jobLosses, type JobLoss } from '../../src/lib/metadata/job-loss.ts'
import type { Handler } from '../../src/lib/ports.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import type { ActiveController } from '../active-controller.ts'
import { withAudit } from './admin-audit.ts'
import type { Forwarder } from './forwarder.ts'

const LISTED_MAX = 10_000

export interface DataLossServiceDependencies {
  readonly access: Access
  readonly controller: ActiveController
  readonly forwarder: Forwarder
}

const ACKNOWLEDGE_DATA_LOSSES = withAudit(
  methods.admin.acknowledgeDataLosses,
  ({ topic, partition, leaderEpoch }, response) =>
    response?.acknowledged === 0
      ? []
      : [
          {
            resource: topic === undefined ? 'CLUSTER' : `TOPIC:${topic}`,
            request: { partition, leaderEpoch, losses: response?.acknowledged }
          }
        ]
)

const ACKNOWLEDGE_JOB_LOSSES = withAudit(
  methods.admin.acknowledgeJobLosses,
  ({ topic, partition, group }, response) => {
    const request = { partition, group, losses: response?.acknowledged }
    return request.losses === 0 ? [] : [{ resource: topic === undefined ? 'CLUSTER' : `TOPIC:${topic}`, request }]
  }
)

export function dataLossService({ access, controller, forwarder }: DataLossServiceDependencies): readonly Handler[] {
  return [
    forwarder.active(methods.admin.listDataLosses, async (request, { principal }) => {
      const { topic, includeAcknowledged } = request
      if (topic !== undefined) throwIf(access.authorize(principal, 'describeTopic', topic))
      checkFilter(request)
      const losses = dataLosses(await controller.read()).filter(
        (loss) =>
          (includeAcknowledged || !loss.acknowledged) &&
          isSelected(loss, request) &&
          access.isAuthorized(principal, 'describeTopic', loss.topic)
      )
      return { losses: losses.slice(0, LISTED_MAX), total: losses.length }
    }),
    forwarder.idempotent(ACKNOWLEDGE_DATA_LOSSES, async (request, _caller, origin) => {
      const { all, topic, partition, leaderEpoch, requestId } = request
      if (all === (topic !== undefined))
        throw weirError('INVALID_REQUEST', 'select either all losses or those of one topic')
      checkFilter(request)
      return controller.submit({ kind: 'acknowledgeDataLosses', topic, partition, leaderEpoch }, requestId, origin)
    }),
    forwarder.active(methods.admin.listJobLosses, async (request, { principal }) => {
      const { topic, group, includeAcknowledged } = request
      if (topic !== undefined) throwIf(access.authorize(principal, 'describeTopic', topic))
      if (group !== undefined && group !== '') throwIf(access.authorize(principal, 'describeJobs', group))
      checkFilter(request)
      const losses = jobLosses(await controller.read()).filter(
        (loss) =>
          (includeAcknowledged || !loss.acknowledged) &&
          isJobLossSelected(loss, request) &&
          canDescribeJobLoss(access, principal, loss)
      )
      return { losses, total: losses.length }
    }),
    forwarder.idempotent(ACKNOWLEDGE_JOB_LOSSES, async (request, _caller, origin) => {
      const { all, topic, partition, group, requestId } = request
      if (all === (topic !== undefined || group !== undefined))
        throw weirError('INVALID_REQUEST', 'select either all losses or those of a topic or a group')
      checkFilter(request)
      return controller.submit({ kind: 'acknowledgeJobLosses', topic, partition, group }, requestId, origin)
    })
  ]
}

export function canDescribeJobLoss(access: Access, principal: Principal, { topic, group }: JobLoss): boolean {
  return (
    access.isAuthorized(principal, 'describeTopic', topic) &&
    (group === '' || access.isAuthorized(principal, 'describeJobs', group))
  )
}

function checkFilter({ topic, partition, leaderEpoch }: LossFilter): void {
  if (partition !== undefined && topic === undefined)
    throw weirError('INVALID_REQUEST', 'a partition filter needs a topic')
  if (leaderEpoch !== undefined && partition === undefined)
    throw weirError('INVALID_REQUEST', 'a leader epoch filter needs a partition')
}
