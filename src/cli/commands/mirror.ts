// `weir mirror`: copies topics and groups from another cluster at the same offsets, and promotes the copies.

import type { Command } from 'commander'

import { WeirError } from '../../lib/base/error-code.ts'
import { count, named } from '../../client/diagnosis/wording.ts'
import type { Admin, MirrorListing, MirrorProblem, MirrorStatus } from '../../client/types.ts'
import { unknownMirror } from '../../lib/metadata/mirror.ts'
import { EXIT, option, type CommandLine, type CommandRun, type ExitCode } from '../command-run.ts'
import { addMirrorOptions, collectTopics, settingsOf, sourceOf, type MirrorOptions } from '../mirror/mirror-options.ts'
import { supportedSource } from '../mirror/supported-source.ts'
import * as text from '../output/mirror-text.ts'
import { startProgress, type ProgressOptions } from '../output/progress-bar.ts'
import { collectText, parseDuration, UsageError } from '../parse.ts'

interface Options {
  readonly topic?: readonly string[]
  readonly dryRun?: boolean
  readonly yes?: boolean
}

interface PromoteOptions extends Options {
  readonly accept?: readonly string[]
  readonly force?: boolean
  readonly wait?: number
}

const YES = ['-y, --yes', 'skip the confirmation prompt'] as const
/** The source may be far away, and a Kafka quota can withhold records for 11 s. */
const SOURCE_TIMEOUT_MS = 30_000
/** Allows a second attempt after one that has observed the source for 5 s. */
const PROMOTION_WAIT_MS = 10_000

const connectForSource = (run: CommandRun) => run.connect({ timeoutMs: run.timeoutOr(SOURCE_TIMEOUT_MS) })

export function addMirror(program: Command, cli: CommandLine): void {
  const mirror = program
    .command('mirror')
    .description('copy topics and groups from another cluster at the same offsets')
  addMirrorOptions(mirror.command('create <name>'))
    .description('start copying from a Kafka-compatible cluster, which is only read')
    .option('--no-schema-registry', 'do not follow the schema registry of a Weir source')
    .option('--dry-run', 'only report sizes, missing permissions, unsupported settings and name clashes')
    .action(cli.action(create))
  addMirrorOptions(mirror.command('update <name>'))
    .description('change the address, credentials or settings of a mirror, or add patterns to its filters')
    .option('--no-acls', 'stop copying ACLs')
    .option('--no-schema-registry', "stop following the schema registry, and make this cluster's writable")
    .option('--reset-filters', 'remove all earlier topic and group patterns')
    .action(cli.action(update))
  mirror.command('list').description('list the mirrors').action(cli.action(list))
  mirror
    .command('status <name>')
    .description('show the progress, lag and problems of a mirror')
    .option('--topic <name>', 'also show the partitions of this topic (repeatable)', option(collectTopics))
    .option('--wait [duration]', 'wait until it has caught up; exit with code 4 if it does not', option(parseDuration))
    .action(cli.action(status))
  mirror
    .command('verify <name>')
    .description('compare records, groups, queues, access and schemas with the source; exit with code 4 if they differ')
    .option('--topic <name>', 'compare only this topic (repeatable)', option(collectTopics))
    .action(cli.action(verify))
  mirror.command('pause <name>').description('suspend copying; the topics remain read-only').action(cli.action(pause))
  mirror
    .command('resume <name>')
    .description('resume a paused mirror, and retry its stopped topics')
    .option('--topic <name>', 'retry only this topic (repeatable)', option(collectTopics))
    .option('--accept-gap', 'with --topic, skip what the source has deleted, and delete the older copied records too')
    .option(...YES)
    .action(cli.action(resume))
  mirror
    .command('promote <name>')
    .description('wait until the source is quiet, compare both clusters, and make the topics writable')
    .option('--topic <name>', 'promote only this topic (repeatable)', option(collectTopics))
    .option('--accept <name>', 'promote despite this difference between the clusters (repeatable)', option(collectText))
    .option('--force', 'for a lost source: promote what has been copied, and abort open transactions')
    .option(
      '--wait <duration>',
      'how long to wait for the source to be quiet (default: 10s, or --timeout if set)',
      option(parseDuration)
    )
    .option('--dry-run', 'only report what prevents the promotion')
    .option(...YES)
    .action(cli.action(promote))
  mirror
    .command('delete <name>')
    .description('delete a mirror and its credentials; promoted topics are kept')
    .option('--delete-topics', 'also delete the copies that have not been promoted')
    .option(...YES)
    .action(cli.action(remove))
}

async function create(run: CommandRun, name: string, options: MirrorOptions & Options): Promise<ExitCode> {
  const { dryRun = false } = options
  const source = sourceOf(run, options)
  const { admin } = await connectForSource(run)
  const plan = await admin.createMirror({
    name,
    source: await supportedSource(run, admin, source),
    ...settingsOf(options),
    validateOnly: dryRun
  })
  await run.print({ name, ...plan, dryRun }, () => text.planText(name, plan, dryRun))
  return dryRun && plan.problems.length > 0 ? EXIT.checkFailed : EXIT.success
}

async function update(run: CommandRun, name: string, options: MirrorOptions): Promise<void> {
  if (Object.keys(options).length === 0) throw new UsageError('nothing to change', 'see `weir mirror update --help`')
  const { admin } = await connectForSource(run)
  const current = await findMirror(admin, name)
  const source =
    (options.from ?? options.sourceConfig) === undefined
      ? undefined
      : await supportedSource(run, admin, sourceOf(run, options, current.source))
  await admin.updateMirror(name, { source, ...settingsOf(options, current.settings) })
  const updated = await findMirror(admin, name)
  await run.print(updated, () => text.definitionText(updated))
  if (updated.copyingTopics > 0 && (options.excludeTopic ?? options.resetFilters) !== undefined) {
    run.note('existing copies continue even if they are no longer selected; drop one with `weir topic delete`')
  }
}

async function findMirror(admin: Admin, name: string): Promise<MirrorListing> {
  const found = (await admin.listMirrors()).find((mirror) => mirror.name === name)
  if (found === undefined) throw new WeirError(unknownMirror(name))
  return found
}

async function list(run: CommandRun): Promise<void> {
  const { admin } = await run.connect()
  const mirrors = await admin.listMirrors()
  await run.print({ mirrors }, () => text.listText(mirrors))
}

async function status(
  run: CommandRun,
  name: string,
  options: Options & { readonly wait?: number | true }
): Promise<ExitCode> {
  const { topic: partitionsOf, wait } = options
  const { admin } = await connectForSource(run)
  const print = (found: MirrorStatus) => {
    const unknown = partitionsOf?.find((topic) => !found.topics.some((one) => one.name === topic))
    if (unknown !== undefined)
      throw new UsageError(`mirror ${name} has no topic ${unknown}`, 'omit --topic to list its topics')
    return run.print(found, () => text.statusText(found))
  }
  if (wait === undefined) {
    await print(await admin.describeMirror(name, { partitionsOf }))
    return EXIT.success
  }
  // The total changes, so the unit is a percentage, which a bar shows by itself.
  const scale = run.io.isErrTerminal
    ? { total: 100, show: () => '' }
    : { total: undefined, show: (done: number) => `${done}%` }
  const display = await showProgress(run, { what: 'copying', ...scale })
  let latest = undefined as MirrorStatus | undefined
  const onProgress = (found: MirrorStatus) => {
    latest = found
    display.update(text.percentCopied(found.progress), `(${text.waitText(found)})`)
  }
  const timeoutMs = wait === true ? Number.MAX_SAFE_INTEGER : wait
  try {
    await print(await admin.waitForMirror(name, { partitionsOf, timeoutMs, onProgress }).finally(() => display.stop()))
    return EXIT.success
  } catch (error) {
    if (latest === undefined || !(error instanceof WeirError)) throw error
    if (!run.json) await print(latest)
    await run.fail(error, { ...latest })
    return EXIT.checkFailed
  }
}

function showProgress({ io }: CommandRun, options: Pick<ProgressOptions, 'show' | 'total' | 'what'>) {
  return startProgress({ ...options, terminal: io.isErrTerminal, nowMs: io.nowMs, write: io.note })
}

async function verify(run: CommandRun, name: string, { topic: topics }: Options): Promise<ExitCode> {
  const { admin } = await connectForSource(run)
  const display = await showProgress(run, { what: 'compared', total: undefined, show: (done) => count(done, 'record') })
  const result = await admin
    .verifyMirror(name, { topics, onProgress: (records) => display.update(records) })
    .finally(() => display.stop())
  await run.print({ name, ...result }, () => text.verificationText(result))
  return result.identical ? EXIT.success : EXIT.checkFailed
}

async function pause(run: CommandRun, name: string): Promise<void> {
  const { admin } = await run.connect()
  await admin.pauseMirror(name)
  await run.print({ name, paused: true }, () => `paused mirror ${name}\n`)
}

async function resume(
  run: CommandRun,
  name: string,
  options: Options & { readonly acceptGap?: boolean }
): Promise<void> {
  const { acceptGap, topic, yes } = options
  if (acceptGap === true && topic === undefined) throw new UsageError('--accept-gap requires --topic')
  const { admin } = await connectForSource(run)
  const question = 'this deletes the copied records of each partition with a gap, which the source no longer has either'
  if (acceptGap === true && !(await run.confirm(question, yes))) return
  const { topics } = await admin.resumeMirror(name, { topics: topic, acceptGap })
  const retried = topics.length === 0 ? 'no topic was stopped' : `retrying ${named('topic', topics)}`
  await run.print({ name, topics }, () => `${topic === undefined ? `resumed mirror ${name}; ` : ''}${retried}\n`)
}

async function promote(
  run: CommandRun,
  name: string,
  { accept, dryRun = false, force = false, topic: topics, wait, yes }: PromoteOptions
): Promise<ExitCode> {
  const { admin } = await connectForSource(run)
  if (!dryRun && yes !== true) {
    const preview = await admin.promoteMirror(name, { topics, force, accept, validateOnly: true })
    if (!(await run.confirm(text.promotionQuestion(preview, force), preview.promoted))) return EXIT.failure
  }
  let blockers: readonly MirrorProblem[] = []
  const onBlocked = (found: readonly MirrorProblem[]) => {
    const isNew = found[0]?.code !== blockers[0]?.code
    if (isNew && !found.some(({ needsAction }) => needsAction)) run.note(`waiting: ${found[0]?.message}`)
    blockers = found
  }
  try {
    const result = await admin.promoteMirror(name, {
      topics,
      force,
      accept,
      validateOnly: dryRun,
      waitMs: wait ?? run.timeoutOr(PROMOTION_WAIT_MS),
      onBlocked
    })
    await run.print({ name, ...result, dryRun }, () => text.promotionText(result, dryRun))
    return result.blockers.length === 0 ? EXIT.success : EXIT.checkFailed
  } catch (error) {
    if (blockers.length > 1) run.io.note(text.problemLines('problem', blockers))
    return run.fail(error, { blockers })
  }
}

async function remove(
  run: CommandRun,
  name: string,
  options: Options & { readonly deleteTopics?: boolean }
): Promise<void> {
  const { deleteTopics = false, yes } = options
  const { admin } = await connectForSource(run)
  const question = `this deletes mirror ${name} and all records of its unpromoted topics in this cluster`
  if (deleteTopics && !(await run.confirm(question, yes))) return
  if (yes !== true && !(await confirmLateRecords(run, admin, name))) return
  await admin.deleteMirror(name, { deleteTopics })
  await run.print({ name, deleted: true }, () => `deleted mirror ${name}\n`)
}

/** Once the mirror is deleted, nothing reports the records that its promotion missed. */
async function confirmLateRecords(run: CommandRun, admin: Admin, name: string): Promise<boolean> {
  if ((await findMirror(admin, name)).promotedTopics === 0) return true
  const late = (await admin.describeMirror(name)).warnings.filter(({ code }) => code === 'late')
  const question = `the source of mirror ${name} has records that are missing here\n${text.problemLines('warning', late)}`
  return late.length === 0 || run.confirm(question.trimEnd(), false)
}
