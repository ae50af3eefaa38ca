// Builds copies of the gRPC examples with the guide's commands, and runs them. Only the handlers differ: each takes
// HANDLER_MS, and prints its line before and after, with the process's NAME and `start` or `end` in front. If OUTCOME is
// `fail`, it fails instead of ending.

import { closeSync, cpSync, openSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'

import { until } from '../../../support/ledger.ts'
import { repoPath } from '../../../support/paths.ts'
import { isRunning, killChild, startChild } from '../../interop/child-processes.ts'
import { installOnce } from '../../interop/installed.ts'
import { commandBlocks, installProtoc } from '../guide-commands.ts'
import { Terminal } from '../terminal.ts'

const WAIT_MS = 60_000
const ERROR_CHARS_SHOWN = 2_000

type Program = 'publish' | 'subscribe' | 'work'

interface Language {
  /** Matches a handler's print statement, and captures its indentation and its arguments. */
  readonly printing: RegExp
  readonly slowHandler: (line: string) => readonly string[]
  /** Returns the command line, given the directory of the built example. */
  readonly commandOf: (dir: string, program: Program) => readonly string[]
}

const ALL_LANGUAGES: Readonly<Record<string, Language>> = {
  Python: {
    printing: /^( +)print\((.*(?:record|job)\.offset.*), flush=True\)$/m,
    slowHandler: (line) => [
      'import os, time',
      `say = lambda phase: os.write(1, (" ".join(map(str, [os.environ["NAME"], phase, ${line}])) + "\\n").encode())`,
      'say("start"); time.sleep(int(os.environ["HANDLER_MS"]) / 1000)',
      'assert os.environ["OUTCOME"] != "fail", "the handler failed"; say("end")'
    ],
    commandOf: (dir, program) => [`${dir}/.venv/bin/python`, `${dir}/${program === 'work' ? 'worker' : program}.py`]
  },
  Go: {
    printing: /^(\t+).*fmt\.Println\((.*(?:record|job)\.Offset.*)\)$/m,
    slowHandler: (line) => [`err := runSlowly(${line})`, '_ = err'],
    commandOf: (dir, program) => [`${dir}/example`, program]
  },
  Java: {
    printing: /^( +)System\.out\.println\((.*(?:record|job)\.getOffset.*)\);$/m,
    slowHandler: (line) => [
      `System.out.print(System.getenv("NAME") + " start " + ${line} + "\\n");`,
      'new java.util.concurrent.CompletableFuture<>().completeOnTimeout(0, Long.parseLong(System.getenv("HANDLER_MS")),',
      '  java.util.concurrent.TimeUnit.MILLISECONDS).join();',
      'if (System.getenv("OUTCOME").equals("fail")) throw new IllegalStateException("the handler failed");',
      `System.out.print(System.getenv("NAME") + " end " + ${line} + "\\n");`
    ],
    commandOf: (dir, program) => [
      'java',
      '--enable-native-access=ALL-UNNAMED',
      '-cp',
      `${dir}/target/classes:${dir}/target/dependency/*`,
      `example.${{ publish: 'Publish', subscribe: 'Subscribe', work: 'Worker' }[program]}`
    ]
  }
}

const GO_HANDLER = `package main
import ("fmt"; "os"; "time")
func runSlowly(line ...any) error {
  duration, err := time.ParseDuration(os.Getenv("HANDLER_MS") + "ms")
  fmt.Print(os.Getenv("NAME"), " start ", fmt.Sprintln(line...))
  time.Sleep(duration)
  if os.Getenv("OUTCOME") == "fail" { return fmt.Errorf("the handler failed") }
  fmt.Print(os.Getenv("NAME"), " end ", fmt.Sprintln(line...))
  return err
}`

export const LANGUAGES = process.env['LANGUAGES']?.split(',') ?? Object.keys(ALL_LANGUAGES)

function filesIn(folder: string): readonly string[] {
  return readdirSync(repoPath(folder), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !entry.name.endsWith('.pyc'))
    .map((entry) => relative(repoPath('.'), join(entry.parentPath, entry.name)))
}

/** Returns the directory of the built copy. */
export async function buildExamples(language: string): Promise<string> {
  const { printing, slowHandler } = ALL_LANGUAGES[language]!
  const name = language.toLowerCase()
  const sources = filesIn(`examples/${name}`)
  const setup = commandBlocks(language)[0]!
  const built = await installOnce({
    kind: 'slow-examples',
    inputs: [...sources, ...filesIn('src/proto/weir')],
    salt: [setup, ...slowHandler(''), GO_HANDLER].join(),
    fill: async (directory) => {
      const copy = join(directory, 'node_modules/weir')
      for (const folder of [`examples/${name}`, 'src/proto']) {
        cpSync(repoPath(folder), join(copy, folder), { recursive: true })
      }
      for (const file of sources) {
        const text = readFileSync(repoPath(file), 'utf8').replace(printing, (_, indent: string, line: string) =>
          slowHandler(line)
            .map((statement) => indent + statement)
            .join('\n')
        )
        writeFileSync(join(copy, file), text)
      }
      if (language === 'Go') {
        writeFileSync(join(copy, 'examples/go/slow.go'), GO_HANDLER)
        await installProtoc(join(directory, 'bin'))
      }
      return { code: 0, out: await new Terminal(directory).run(`export PATH="$PWD/bin:$PATH"\n${setup}`), err: '' }
    }
  })
  if ('missing' in built) throw new Error(built.missing)
  return join(built.directory, `weir-${name}`)
}

export interface HandlerEvent {
  readonly name: string
  readonly phase: string
  readonly partition: number
  readonly offset: number
}

export type ExampleProcess = ReturnType<ExampleProcesses['start']>

/** Processes that append to one file, which therefore has the order of their handlers' effects. */
export class ExampleProcesses {
  readonly #commandOf: (program: Program) => readonly string[]
  readonly #file: string
  readonly #started: { readonly name: string; stderr: string; kill(): void }[] = []

  constructor(language: string, builtDir: string, outputDir: string) {
    this.#commandOf = (program) => ALL_LANGUAGES[language]!.commandOf(builtDir, program)
    this.#file = join(outputDir, 'stdout')
    writeFileSync(this.#file, '')
  }

  get stdout(): string {
    return readFileSync(this.#file, 'utf8')
  }

  events(phase: 'start' | 'end'): readonly HandlerEvent[] {
    return [...this.stdout.matchAll(/^(\S+) (start|end) (\d+) (\d+) .*\n/gm)]
      .map((match) => ({ name: match[1]!, phase: match[2]!, partition: Number(match[3]), offset: Number(match[4]) }))
      .filter((event) => event.phase === phase)
  }

  start(program: Program, args: readonly string[], handlerMs = 0, outcome: 'fail' | 'succeed' = 'succeed') {
    const name = `${program}-${this.#started.length + 1}`
    const [command, ...rest] = [...this.#commandOf(program), ...args]
    const stdout = openSync(this.#file, 'a')
    const env = { NAME: name, HANDLER_MS: String(handlerMs), OUTCOME: outcome }
    const child = startChild(command!, rest, { env, stdio: ['ignore', stdout, 'pipe'] })
    closeSync(stdout)
    const started = {
      name,
      stderr: '',
      signal: (signal: NodeJS.Signals) => child.kill(signal),
      kill: () => killChild(child),
      count: (phase: 'start' | 'end') => this.events(phase).filter((event) => event.name === name).length,
      exitCode: async () => {
        await this.waitFor(`${name} to exit`, () => !isRunning(child) && child.stderr!.closed)
        return child.exitCode
      }
    }
    child.stderr!.setEncoding('utf8').on('data', (text: string) => (started.stderr += text))
    this.#started.push(started)
    return started
  }

  /** The end of each process's stderr, for a failure message. */
  get logs(): string {
    return this.#started.map(({ name, stderr }) => `\n${name}:\n${stderr.slice(-ERROR_CHARS_SHOWN)}`).join('')
  }

  waitFor(what: string, isMet: () => boolean): Promise<void> {
    return until(() => (isMet() ? undefined : `waiting for ${what}${this.logs}`), WAIT_MS)
  }

  killAll(): void {
    for (const started of this.#started) started.kill()
  }
}
