// `weir context`: manages contexts, which are named sets of cluster addresses and credentials.

import { resolve } from 'node:path'

import type { Command } from 'commander'

import { contextsFile, readContexts, writeContexts } from '../../lib/os/contexts.ts'
import type { ClientFile, ClientTls } from '../../lib/os/client-file.ts'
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
  const context = program.command('context').description('manage saved cluster connections (contexts)')
  context.command('list').description('list contexts; * marks the current context').action(cli.action(list))
  context
    .command('add')
    .argument('<name>', 'name for the new context')
    .description('save the connection given by --client or --bootstrap as a context, and make it current')
    .option('--ca <file>', 'CA certificate of the cluster (PEM)')
    .option('--cert <file>', 'client certificate and private key (PEM)')
    .option('--user <name>', 'user name for password authentication')
    .option('--password-file <file>', 'read the password from this file')
    .action(cli.action(add))
  context
    .command('use')
    .argument('<name>', 'context name')
    .description('set the current context')
    .action(cli.action(use))
  context
    .command('remove')
    .argument('<name>', 'context name')
    .description('delete a context')
    .action(cli.action(remove))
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
  if (!NAME.test(name))
    throw new UsageError(`invalid context name ${quoted(name)}`, 'use 1 to 64 characters from [A-Za-z0-9._-]')
  const { contexts } = readContexts()
  writeContexts({ current: name, contexts: { ...contexts, [name]: withOptions(run.accessFromOptions, options) } })
  await run.print(
    { context: name, file: contextsFile() },
    () => `switched to context ${name}, saved in ${contextsFile()}\n`
  )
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
  requireContext(contexts, name)
  writeContexts({ current: name, contexts })
  await run.print({ context: name }, () => `switched to context ${name}\n`)
}

async function remove(run: CommandRun, name: string): Promise<void> {
  const { contexts, current } = readContexts()
  requireContext(contexts, name)
  const { [name]: _removed, ...others } = contexts
  writeContexts({ current: current === name ? undefined : current, contexts: others })
  await run.print({ context: name }, () => `deleted context ${name}\n`)
}

function requireContext(contexts: Readonly<Record<string, ClientFile>>, name: string): void {
  if (Object.hasOwn(contexts, name)) return
  throw new UsageError(`context ${quoted(name)} does not exist`, 'list contexts with `weir context list`')
}
