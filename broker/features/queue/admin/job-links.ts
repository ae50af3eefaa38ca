// The inter-broker calls with which a share group's coordinator finds and changes jobs on partition leaders.

import { throwIf, valueOf } from '../../../../src/lib/base/error-code.ts'
import { unary, type Handler } from '../../../../src/lib/ports.ts'
import type {
  JobIdQuery,
  JobIdResult,
  ListShareJobsRequest,
  SearchShareJobsRequest,
  SearchShareJobsResponse
} from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { okStatus, statusOf } from '../../../../src/lib/rpc/status-codec.ts'
import type { ShareGroupSettings } from '../../../group/share/share-settings.ts'
import type { DecodeDependencies } from '../decoded-batch.ts'
import { catalogOf, catalogOfLog, type JobCatalog } from '../jobs/job-catalog.ts'
import { cancelMatches } from '../jobs/job-changes.ts'
import { checkJobFilter, filterMatcher, idMatcher } from '../jobs/job-filter.ts'
import { describeShareJob, listShareJobs } from '../jobs/job-list.ts'
import { searchJobs } from '../jobs/job-search.ts'
import { checkJobIdsEnabled, jobNotFound } from './job-lookup.ts'
import { checkJobQuery, checkJobsEnabled } from './queue-jobs.ts'
import { checkCount, findLeader, statusFrom, type ShareLinkDependencies } from './share-links.ts'

export interface JobLinkDependencies extends ShareLinkDependencies, Pick<DecodeDependencies, 'recompress'> {
  settingsOf(groupId: string, isWorkerQueue?: boolean): ShareGroupSettings
}

export function jobLinks(deps: JobLinkDependencies): readonly Handler[] {
  return [
    unary(methods.replica.listShareJobs, async (request) => {
      const { group, limit, offset, state } = request
      throwIf(checkJobsEnabled(deps.image()))
      if (state !== '') {
        const view = await deps.shares.openView(group, request)
        return listShareJobs(view, checkJobQuery(state, limit), Math.max(offset, 0), limit)
      }
      const job = await describeShareJob(await openCatalog(deps, request), offset, request)
      return { jobs: job === undefined ? [] : [job], nextOffset: -1 }
    }),
    unary(methods.replica.alterShareJob, async (request) => {
      const { cancel, group, offset } = request
      throwIf(checkJobsEnabled(deps.image()))
      const changed = await deps.shares.changeJob(group, request, offset, cancel ? 'cancel' : 'retry', request)
      if (changed === undefined) throw jobNotFound(request)
      return changed
    }),
    unary(methods.replica.findJobIds, ({ partitions }) => {
      checkCount('partitions', partitions)
      return Promise.resolve({ partitions: partitions.map((query) => findId(deps, query)) })
    }),
    unary(methods.replica.searchShareJobs, async (request) => {
      throwIf(checkJobIdsEnabled(deps.image()))
      return search(deps, request)
    })
  ]
}

async function openCatalog(
  deps: JobLinkDependencies,
  request: Pick<ListShareJobsRequest, 'group' | 'topic' | 'topicId' | 'partition' | 'isUnopened' | 'isForWorkers'>
): Promise<JobCatalog> {
  const { group, isForWorkers, isUnopened } = request
  if (isUnopened === true) return catalogOfLog(deps, findLeader(deps, request), deps.settingsOf(group, true))
  const view = await deps.shares.openView(group, request)
  return catalogOf(view, isForWorkers === true ? deps.settingsOf(group, true).isDelayEnabled : undefined)
}

function findId(deps: JobLinkDependencies, query: JobIdQuery): JobIdResult {
  try {
    return { status: okStatus, offset: valueOf(findLeader(deps, query).log.ids.find(Buffer.from(query.id))) ?? -1 }
  } catch (error) {
    return { status: statusFrom(error), offset: -1 }
  }
}

async function search(deps: JobLinkDependencies, request: SearchShareJobsRequest): Promise<SearchShareJobsResponse> {
  const { cancel, filter, group, id, isForWorkers } = request
  const matcher = id === undefined ? filterMatcher(checkJobFilter(filter)) : idMatcher(id)
  const view = cancel ? await deps.shares.openView(group, request, isForWorkers) : undefined
  const catalog = view === undefined ? await openCatalog(deps, request) : catalogOf(view)
  const endOffset = request.endOffset < 0 ? catalog.readableEnd() : request.endOffset
  const { matches, nextOffset, sample } = await searchJobs(catalog, matcher, Math.max(request.offset, 0), endOffset)
  if (view === undefined) return { count: matches.length, sample, nextOffset, endOffset, status: okStatus }
  const scannedEnd = view.states.endOffset
  const { offsets, stop } = await cancelMatches(view, matches, filter?.states ?? [])
  // Canceled jobs make room for the scan, so a later step may get further.
  const hasProgress = offsets.length > 0 || view.states.endOffset > scannedEnd
  return {
    count: offsets.length,
    sample: sample.filter(({ offset }) => offsets.includes(offset)),
    nextOffset: stop?.offset ?? nextOffset,
    endOffset,
    status: statusOf(hasProgress ? undefined : stop?.fault)
  }
}
