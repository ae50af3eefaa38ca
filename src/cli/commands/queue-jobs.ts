// `weir queue jobs`: lists the jobs of a queue, and shows, retries or cancels one of them.

import type { Command } from 'commander'

import { JOB_STATES, jobName, JOBS_PER_PAGE_MAX, parseJobName } from '../../lib/base/job-state.ts'
import { decodeJob } from '../../client/admin/job-decoding.ts'
import type { RecordDecoder } from '../../client/schema/decoder-types.ts'
import { foundParts } from '../../client/search/decoded-forms.ts'
import type { JobPage, JobPosition, JobState, QueueJob } from '../../client/types.ts'
import { option, type CommandLine, type CommandRun, type ExitCode } from '../command-run.ts'
import { jobDocument, jobListText, jobText, type ShownJob } from '../output/job-text.ts'
import { integer, oneOf, quoted, UsageError } from '../parse.ts'
import { DecodeReport } from '../schema/decode-report.ts'
import { addDecodeOptions, openDecoder, type DecodeOptions } from '../schema/registry-options.ts'
import { withError } from './group.ts'

const LIMIT = 20
const LIMIT_MAX = 10_000
const LISTED_JSON_BYTES = 1024

interface JobsOptions extends DecodeOptions {
  readonly state?: JobState
  readonly limit?: number
  readonly from?: JobPosition
  readonly show?: JobPosition
  readonly retry?: JobPosition
  readonly cancel?: JobPosition
  readonly yes?: boolean
}

interface Decoding {
  readonly decoder: RecordDecoder | undefined
  readonly report: DecodeReport
}

export function addJobs(queue: Command, cli: CommandLine): void {
  const command = queue
    .command('jobs')
    .argument('<queue>')
    .description('list the jobs of a queue, or show, retry or cancel one, named as TOPIC:PARTITION:OFFSET')
    .option(
      '--state <state>',
      `list only one state: ${JOB_STATES.join(', ')}`,
      option((text) => oneOf(JOB_STATES, text))
    )
    .option('--limit <count>', `maximum number of jobs per state (default: ${LIMIT})`, option(integer(1, LIMIT_MAX)))
    .option('--from <job>', 'start the list at this job', option(parseJob))
    .option('--show <job>', 'show a job with its headers, value and last error', option(parseJob))
    .option('--retry <job>', 'run a scheduled, retrying or dead job now', option(parseJob))
    .option('--cancel <job>', 'remove a job from the queue, and abort it if it is running', option(parseJob))
    .option('-y, --yes', 'skip the confirmation prompt')
    .option('--decode', 'show keys and values that have an Avro, Protobuf or JSON schema as JSON')
  addDecodeOptions(command).action(cli.action(runJobs))
}

function parseJob(text: string, previous?: JobPosition): JobPosition {
  if (previous !== undefined) throw new UsageError('expected only one job')
  const job = parseJobName(text)
  if (job === undefined) throw new UsageError(`invalid job ${quoted(text)}: expected TOPIC:PARTITION:OFFSET`)
  return job
}

async function runJobs(run: CommandRun, group: string, options: JobsOptions): Promise<ExitCode | void> {
  const { cancel, from, limit, retry, show, state, yes } = options
  if ([show, retry, cancel, state ?? limit ?? from].filter((one) => one !== undefined).length > 1)
    throw new UsageError('--show, --retry and --cancel cannot be combined with each other, --state, --limit or --from')
  const job = retry ?? cancel
  if (job !== undefined && options.decode === true)
    throw new UsageError('--decode cannot be used with --retry or --cancel')
  const decoding = { decoder: await openDecoder(run, options), report: new DecodeReport(run) }
  const { admin } = await run.connect()
  if (show !== undefined) {
    const shown = await withDecoded(await admin.describeJob(group, show), decoding, Infinity)
    await run.print({ group, ...jobDocument(shown) }, () => jobText(shown))
    return decoding.report.finish()
  }
  if (job === undefined) return list(run, group, options, decoding)
  const id = jobName(job)
  if (cancel && !(await run.confirm(`this permanently removes job ${id} from queue ${group}`, yes))) return
  const { previousState } = await (cancel ? admin.cancelJob(group, job) : admin.retryJob(group, job))
  await run.print(
    { group, id, ...job, previousState },
    () => `${cancel ? 'canceled' : 'retried'} job ${id}, which was ${previousState}\n`
  )
}

async function withDecoded(
  job: QueueJob,
  { decoder, report }: Decoding,
  maxBytes: number,
  describeJob?: () => Promise<QueueJob>
): Promise<ShownJob> {
  if (decoder === undefined || job.content === undefined) return job
  const decoded = await decodeJob(decoder, job.topic, job.content, describeJob)
  report.add(job, decoded)
  return { ...job, ...foundParts(decoded, maxBytes) }
}

async function list(run: CommandRun, group: string, options: JobsOptions, decoding: Decoding): Promise<ExitCode> {
  const { admin } = await run.connect()
  const jobs: ShownJob[] = []
  const next: Partial<Record<JobState, string>> = {}
  const unavailable = new Map<string, JobPage['unavailable'][number]>()
  for (const state of options.state === undefined ? JOB_STATES : [options.state]) {
    let { from, limit: left = LIMIT } = options
    do {
      const page = await admin.listJobs(group, { state, from, limit: Math.min(left, JOBS_PER_PAGE_MAX) })
      for (const job of page.jobs)
        jobs.push(await withDecoded(job, decoding, LISTED_JSON_BYTES, () => admin.describeJob(group, job)))
      for (const one of page.unavailable) unavailable.set(`${one.topic}:${one.partition}`, one)
      left -= page.jobs.length
      from = page.next
    } while (from !== undefined && left > 0)
    if (from !== undefined) next[state] = jobName(from)
  }
  const missing = [...unavailable.values()]
  const document = { group, jobs: jobs.map(jobDocument), next, unavailable: missing.map(withError) }
  if (missing.length === 0 || !run.json) await run.print(document, () => jobListText(jobs))
  for (const [state, from] of Object.entries(next))
    run.note(`for more ${state} jobs, use --state ${state} --from ${from}`)
  if (missing[0] === undefined) return decoding.report.finish()
  run.note(`the list omits the jobs of ${[...unavailable.keys()].join(', ')}`)
  return run.fail(missing[0].error, document)
}
