// Tests which command modules are loaded for a given command line, and how `weir --help` presents them.

import { expect } from 'chai'
import { Command } from 'commander'

import { allCommands, commandsFor } from '../../../../src/cli/command-list.ts'
import { CommandLine } from '../../../../src/cli/command-run.ts'
import { processIo } from '../../../../src/cli/process-io.ts'
import type { AddCommand } from '../../../../src/cli/run-command-line.ts'
import { run } from './fake-process.ts'

function namesOf(commands: readonly AddCommand[]): readonly string[] {
  const program = new Command()
  const cli = new CommandLine(processIo())
  for (const add of commands) add(program, cli)
  return program.commands.map((command) => command.name())
}

describe('command loading', () => {
  const loaded = async (...args: readonly string[]) => namesOf(await commandsFor(args))

  it('loads only the named command, and none for --version', async () => {
    const all = namesOf(await allCommands())
    expect(all).to.include.members(['up', 'broker', 'topic', 'produce', 'bench'])
    for (const name of all) expect(await loaded(name, '--help')).to.deep.equal(name === 'completion' ? all : [name])
    expect(await loaded('--format', 'json', '--timeout=5s', 'consume', 'topic')).to.deep.equal(['consume'])
    expect(await loaded('--version')).to.deep.equal([])
  })

  it('loads all commands for help output and for unknown commands', async () => {
    const all = namesOf(await allCommands())
    for (const args of [[], ['--help'], ['help', 'topic'], ['produec', 'topic'], ['__proto__'], ['--format']]) {
      expect(await loaded(...args), args.join(' ')).to.deep.equal(all)
    }
  })
})

describe('weir --help', () => {
  it('lists every command under a task, and ends with examples', async () => {
    const { code, out } = await run(await allCommands(), ['--help'])
    expect(code).to.equal(0)
    const headings = out.match(/^\S.*:$/gm)!
    expect(headings).to.include('Run nodes:').and.not.include('Commands:')
    expect(headings.at(-1)).to.equal('Examples:')
    for (const name of [...namesOf(await allCommands()), 'help']) expect(out).to.match(new RegExp(`^  ${name} `, 'm'))
    expect(out).to.contain('weir cluster backup').and.to.contain('weir topic restore')
  })

  it('keeps its headings and examples out of the help of a command', async () => {
    const { out } = await run(await allCommands(), ['help', 'quorum'])
    expect(out.match(/^\S.*:$/gm)).to.deep.equal(['Options:', 'Global Options:', 'Commands:'])
  })
})
