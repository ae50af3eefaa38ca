// `weir user`: who logs in with a password.

import { randomBytes } from 'node:crypto'

import type { Command } from 'commander'

import { checkFitsFiles, writeClientFiles } from '../secure/client-files.ts'
import { option, type CommandLine, type CommandRun } from '../command-run.ts'
import { parseDirectory, UsageError } from '../parse.ts'
import { readPassword } from '../secure/password-file.ts'
import { facts, table } from '../output/table.ts'

const PASSWORD_BYTES = 18

interface SetOptions {
  readonly passwordFile?: string
  readonly files?: string
}

export function addUser(program: Command, cli: CommandLine): void {
  const user = program.command('user').description('users who log in with a password')
  user.command('list').description('all users').action(cli.action(list))
  user
    .command('set')
    .argument('<name>', 'of the user')
    .description('let a user log in, or change the password; makes a password and prints it')
    .option('--password-file <file>', 'take the password in this file, without its line end')
    .option('--files <dir>', 'also write ready files for the clients of this user', option(parseDirectory))
    .action(cli.action(set))
  user
    .command('remove')
    .argument('<name>', 'of the user')
    .description('end all that the user has open, for good')
    .action(cli.action(remove))
}

async function list(run: CommandRun): Promise<void> {
  const users = await (await run.connect()).admin.listUsers()
  await run.print({ users }, () =>
    table(
      ['user', 'password'],
      users.map(({ mechanisms, name }) => [name, mechanisms.join(', ')])
    )
  )
}

async function set(run: CommandRun, name: string, options: SetOptions): Promise<void> {
  const { files, passwordFile } = options
  const password =
    passwordFile === undefined ? randomBytes(PASSWORD_BYTES).toString('base64url') : readPassword(passwordFile)
  const { bootstrap, tls } = run.access
  if (files !== undefined) {
    if (tls === undefined) {
      throw new UsageError('--files needs a connection with TLS', 'give --client a file that `weir secure` has written')
    }
    for (const [what, text] of [
      ['the name', name],
      ['the password', password]
    ] as const)
      checkFitsFiles(what, text)
  }
  const { admin } = await run.connect()
  await admin.setUser(name, password)
  const made = passwordFile === undefined ? { password } : {}
  const written =
    files === undefined
      ? {}
      : {
          client: writeClientFiles(files, name, {
            bootstrap,
            kafkaBootstrap: (await admin.describeCluster()).brokers
              .map(({ kafkaAddress }) => kafkaAddress)
              .filter((address) => address !== ''),
            tls: tls?.ca === undefined ? {} : { ca: tls.ca },
            user: name,
            password
          })
        }
  const result = { user: name, ...made, ...written }
  await run.print(result, () => facts(Object.entries(result)))
}

async function remove(run: CommandRun, name: string): Promise<void> {
  await (await run.connect()).admin.removeUser(name)
  await run.print({ user: name }, () => `user ${name} is removed\n`)
}
