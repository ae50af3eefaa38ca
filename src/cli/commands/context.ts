// `weir context`: the clusters that this person works with, by name.

import { resolve } from 'node:path'

import type { Command } from 'commander'

import { contextsFile, readContexts, writeContexts } from '../../os/contexts.ts'
import type { ClientFile, ClientTls } from '../../os/client-file.ts'
import type { CommandLine, CommandRun } from '../command-run.ts'
import { quoted, UsageError } from '../parse.ts'
import { readPassword } from '../secure/password-file.ts'
import { table } from '../output/table.ts'

const NAME = /^[A-Za-z0-9._-]{1,64}$/

interface AddOptions {
  readonly ca?: string
  readonly cert?: string
  readonly user?: string
  readonly passwordFile?: string
}

export function addContext(program: Command, cli: CommandLine): void {
  const context = program.command('context').description('clusters that you work with, by name')
  context.command('list').description('all contexts; * marks the one in use').action(cli.action(list))
  context
    .command('add')
    .argument('<name>', 'of your choice')
    .description('keep the address and the login of a cluster, from --client or --bootstrap, and use it from now on')
    .option('--ca <file>', 'authority of the cluster, a PEM file')
    .option('--cert <file>', 'your certificate and key')
    .option('--user <name>', 'with a password')
    .option('--password-file <file>', 'that has it')
    .action(cli.action(add))
  context
    .command('use')
    .argument('<name>', 'of a context')
    .description('send all commands to this cluster')
    .action(cli.action(use))
  context.command('remove').argument('<name>', 'of a context').description('forget it').action(cli.action(remove))
}

async function list(run: CommandRun): Promise<void> {
  const { contexts, current } = readContexts()
  const names = Object.keys(contexts).sort()
  await run.print({ current: current ?? null, contexts: names }, () =>
    table(
      ['', 'context', 'bootstrap', 'user'],
      names.map((name) => [
        name === current ? '*' : ' ',
        name,
        contexts[name]!.bootstrap.join(','),
        contexts[name]!.user ?? (contexts[name]!.tls?.cert === undefined ? '' : 'certificate')
      ])
    )
  )
}

async function add(run: CommandRun, name: string, options: AddOptions): Promise<void> {
  if (!NAME.test(name)) throw new UsageError(`${quoted(name)} is no name`, 'up to 64 of [A-Za-z0-9._-]')
  const { contexts } = readContexts()
  writeContexts({ current: name, contexts: { ...contexts, [name]: withOptions(run.given, options) } })
  await run.print({ context: name, file: contextsFile() }, () => `${name} is in use, kept in ${contextsFile()}\n`)
}

function withOptions(base: ClientFile, { ca, cert, passwordFile, user }: AddOptions): ClientFile {
  const tls: ClientTls = {
    ...base.tls,
    ...(ca === undefined ? {} : { ca: resolve(ca) }),
    ...(cert === undefined ? {} : { cert: resolve(cert) })
  }
  return {
    ...base,
    ...(Object.keys(tls).length === 0 ? {} : { tls }),
    ...(user === undefined ? {} : { user }),
    ...(passwordFile === undefined ? {} : { password: readPassword(passwordFile) })
  }
}

async function use(run: CommandRun, name: string): Promise<void> {
  const { contexts } = readContexts()
  check(contexts, name)
  writeContexts({ current: name, contexts })
  await run.print({ context: name }, () => `${name} is in use\n`)
}

async function remove(run: CommandRun, name: string): Promise<void> {
  const { contexts, current } = readContexts()
  check(contexts, name)
  const { [name]: _removed, ...others } = contexts
  writeContexts({ current: current === name ? undefined : current, contexts: others })
  await run.print({ context: name }, () => `${name} is forgotten\n`)
}

function check(contexts: Readonly<Record<string, ClientFile>>, name: string): void {
  if (Object.hasOwn(contexts, name)) return
  throw new UsageError(`there is no context ${quoted(name)}`, '`weir context list` shows all')
}
