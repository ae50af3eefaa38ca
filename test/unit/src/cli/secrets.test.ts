// Plants a secret in every argument of every command, and in every setting of a node's file and environment.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { expect } from 'chai'
import type { Command } from 'commander'
import * as fc from 'fast-check'

import { allCommands, commandsFor } from '../../../../src/cli/command-list.ts'
import { CommandLine, type ProcessIo } from '../../../../src/cli/command-run.ts'
import { quoted, UsageError } from '../../../../src/cli/parse.ts'
import { commandTree, runCli, type AddCommand } from '../../../../src/cli/run-command-line.ts'
import { noop } from '../../../../src/lib/base/async.ts'
import { ConfigError, loadConfig, type ConfigSources } from '../../../../src/lib/config/config.ts'
import { ignoredVariables, NODE_TABLES, variableOf } from '../../../../src/lib/config/environment.ts'
import type { KeyTable } from '../../../../src/lib/config/keys.ts'
import { expectNoSecret, KAFKA_SECRETS, MISTYPED_SECRETS, plantedSecrets } from '../../../support/planted-secrets.ts'
import { scratch } from '../../../support/scratch.ts'
import { run } from './fake-process.ts'

const planted = plantedSecrets('127.0.0.1:1')
const NAMES = [...KAFKA_SECRETS, ...MISTYPED_SECRETS]

function leavesOf(command: Command, path: readonly string[] = []): (readonly [readonly string[], Command])[] {
  if (command.commands.length === 0) return [[path, command]]
  return command.commands.flatMap((child) => leavesOf(child, [...path, child.name()]))
}

/** Parses with the real commands, but runs none. Instead, the action fails with an error that repeats every argument. */
async function errorsOf(commands: readonly AddCommand[], args: readonly string[]): Promise<string> {
  let text = ''
  const note = (more: string) => void (text += more)
  const io = { note, out: (more: string) => Promise.resolve(note(more)) } as ProcessIo
  const failInstead: AddCommand = (program, cli) => {
    const fail = () => Promise.reject(new UsageError(args.map(quoted).join(' '), args.join(' ')))
    for (const [, leaf] of leavesOf(program)) leaf.action(cli.action(fail))
  }
  await runCli([...commands, failInstead], [...args, '--format', 'json'], new CommandLine(io))
  return text
}

describe('a secret on the command line', () => {
  it('is in no error, whichever option or argument holds it @slow', async () => {
    const output = { writeOut: noop, writeErr: noop }
    const program = commandTree(await allCommands(), new CommandLine({} as ProcessIo), output)
    const places = leavesOf(program).flatMap(([path, leaf], index) => {
      const operands = leaf.registeredArguments.map(() => '1')
      const options = [...leaf.options, ...(index === 0 ? program.options : [])].filter((one) => one.required)
      return [
        ...operands.map((_, at) => (value: string) => [...path, ...operands.with(at, value)]),
        ...options.map(({ long }) => (value: string) => [...path, ...operands, long!, value])
      ]
    })
    expect(places.length).to.be.above(300)
    const property = fc.asyncProperty(planted, fc.nat(), async ({ secret, values }, shift) => {
      const all = [...values, ...NAMES.map((name) => `${name}=${secret}`)]
      for (const [index, place] of places.entries()) {
        const args = place(all[(index + shift) % all.length]!)
        expectNoSecret(args.join(' '), await errorsOf(await commandsFor(args), args))
      }
    })
    await fc.assert(property, { numRuns: 8, endOnFailure: true })
  })

  it('is not shown if it replaces the path of a file, has no option, or is set twice', async () => {
    const commands = await allCommands()
    const property = fc.asyncProperty(planted, async ({ secret }) => {
      for (const args of [
        ['user', 'set', 'a', '--password-file', secret],
        ['user', 'set', 'a', `--password=${secret}`],
        ['user', 'set', 'a', `--pasword=${secret}`],
        ['schema', 'list', '--registry', 'http://127.0.0.1:1', '--registry-credentials', `a:${secret}`],
        ['topic', 'alter', 't', '--set', `ssl.key.password:${secret}`],
        ['topic', 'alter', 't', '--set', `ssl.key.password=${secret}`, '--set', `ssl.key.password=${secret}2`]
      ]) {
        const { code, err, out } = await run(commands, [...args, '--format', 'json'])
        expect(code).to.be.above(0)
        expectNoSecret(args.join(' '), err + out)
      }
    })
    await fc.assert(property, { numRuns: 3, endOnFailure: true })
  })
})

describe('a secret in a file or the environment', () => {
  const newDir = scratch('secrets')

  function errorsOfNode(kind: keyof typeof NODE_TABLES, sources: ConfigSources): string {
    const texts = ignoredVariables(sources.env ?? {}, [kind])
    try {
      loadConfig<KeyTable>(NODE_TABLES[kind], kind, sources)
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error
      texts.push(error.message, ...error.faults)
    }
    return texts.join('\n')
  }

  it('is in no error of a node, whichever setting holds it @slow', () => {
    const file = join(newDir(), 'node.yaml')
    const property = fc.property(planted, fc.constantFrom('broker', 'controller'), ({ secret, values }, kind) => {
      for (const value of values) {
        const known = Object.keys(NODE_TABLES[kind]).map((name) => [name, value] as const)
        const entries = [...known, ...NAMES.map((name) => [name, secret] as const), [value, ''] as const]
        writeFileSync(file, entries.map((entry) => entry.map((text) => JSON.stringify(text)).join(': ')).join('\n'))
        expectNoSecret('a file', errorsOfNode(kind, { file }))
        const env = Object.fromEntries(entries.slice(0, -1).map(([name, text]) => [variableOf(name), text]))
        expectNoSecret('the environment', errorsOfNode(kind, { env }))
      }
      writeFileSync(file, `ssl.key.password=${secret}: a\nssl.key.password=${secret}: b\n`)
      expectNoSecret('a line of a properties file', errorsOfNode(kind, { file }))
    })
    fc.assert(property, { numRuns: 10, endOnFailure: true })
  })

  it('is not quoted from a client file that is not valid JSON', async () => {
    const file = join(newDir(), 'client.json')
    writeFileSync(file, `{"bootstrap": ["127.0.0.1:1"], "password": ${fc.sample(planted, 1)[0]!.secret}}`)
    const { err } = await run(await allCommands(), ['topic', 'list', '--client', file])
    expect(err).to.contain('cannot read client file')
    expectNoSecret('stderr', err)
  })
})
