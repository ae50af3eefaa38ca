// `weir explain`: says why a topic, partition, consumer group, queue, mirror or broker is in its current state.

import type { Command } from 'commander'

import type { Admin } from '../../client/types.ts'
import { EXIT, option, type CommandLine, type CommandRun, type ExitCode } from '../command-run.ts'
import { diagnosisText } from '../output/diagnosis-text.ts'
import { parseDuration, parseInteger, parseTopicOrPartition, quoted, UsageError } from '../parse.ts'

interface Options {
  readonly watch?: number
  readonly check?: boolean
}

export function addExplain(program: Command, cli: CommandLine): void {
  program
    .command('explain')
    .argument('<subject>', 'TOPIC or TOPIC:PARTITION; or group, queue, mirror, broker or topic, followed by a name')
    .argument('[name]', 'group id, queue name, mirror name, broker id or topic name')
    .description('explain why a topic, partition, group, queue, mirror or broker is in its state, and what to do next')
    .option(
      '--watch <duration>',
      'how long to watch the commits of a group that lags, up to 5m (default: 12s)',
      option(parseDuration)
    )
    .option('--check', 'exit with code 4 if there is an error or a warning')
    .action(cli.action(explain))
}

async function explain(run: CommandRun, first: string, name: string | undefined, options: Options): Promise<ExitCode> {
  const subject = parseSubject(first, name)
  const { admin } = await run.connect()
  const diagnosis = await admin.explain(subject, options.watch === undefined ? {} : { watchMs: options.watch })
  await run.print(diagnosis, () => diagnosisText(diagnosis))
  if (diagnosis.findings.some(({ code, severity }) => /^not-(found|authorized)$/.test(code) && severity === 'error')) {
    return EXIT.failure
  }
  return options.check === true && !diagnosis.healthy ? EXIT.checkFailed : EXIT.success
}

function parseSubject(first: string, name: string | undefined): Parameters<Admin['explain']>[0] {
  const usage =
    'run `weir explain TOPIC[:PARTITION]`, `weir explain group NAME`, `weir explain queue NAME`, ' +
    '`weir explain mirror NAME` or `weir explain broker ID`'
  if (name === undefined) {
    if (first !== 'group' && first !== 'broker') return parseTopicOrPartition(first)
    throw new UsageError(
      `missing the ${first} to explain`,
      `${usage}; for a topic, use \`weir explain topic ${first}\``
    )
  }
  if (first === 'group') return { group: name }
  if (first === 'queue') return { queue: name }
  if (first === 'mirror') return { mirror: name }
  if (first === 'broker') return { broker: parseInteger(name, 0, 2 ** 31 - 1) }
  if (first === 'topic' || first === 'partition') return parseTopicOrPartition(name)
  throw new UsageError(`cannot explain ${quoted(first)} followed by a name`, usage)
}
