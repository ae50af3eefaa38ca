// `weir completion`: generates a shell completion script for bash, zsh or fish.

import type { Command } from 'commander'

import { oneOf } from '../parse.ts'
import { option, type CommandLine } from '../command-run.ts'

/** A command path, such as `weir topic`, and the subcommands and options that can follow it. */
interface CompletionNode {
  readonly path: string
  readonly next: readonly CompletionCandidate[]
}
interface CompletionCandidate {
  readonly word: string
  readonly description: string
}

const SCRIPTS = { bash: bashScript, zsh: zshScript, fish: fishScript } as const
const SHELLS = ['bash', 'zsh', 'fish'] as const
type Shell = (typeof SHELLS)[number]

export function addCompletion(program: Command, cli: CommandLine): void {
  program
    .command('completion')
    .argument(
      '<shell>',
      SHELLS.join(', '),
      option((text) => oneOf(SHELLS, text))
    )
    .description('print a shell completion script')
    .addHelpText(
      'after',
      `
bash   echo 'eval "$(weir completion bash)"' >> ~/.bashrc
zsh    echo 'eval "$(weir completion zsh)"' >> ~/.zshrc       (after compinit)
fish   weir completion fish > ~/.config/fish/completions/weir.fish`
    )
    .action(cli.action((run, shell: Shell) => run.io.out(SCRIPTS[shell](collectNodes(program, program)))))
}

function collectNodes(command: Command, program: Command, parent = ''): readonly CompletionNode[] {
  const path = `${parent}${command.name()}`
  const optionsOf = ({ options }: Command) => options.filter(({ hidden }) => !hidden)
  const next = [
    ...command.commands.map((child) => ({ word: child.name(), description: child.description() })),
    ...[...optionsOf(command), ...(command === program ? [] : optionsOf(program))].map(
      ({ description, flags, long }) => ({ word: long ?? flags, description })
    ),
    { word: '--help', description: 'display help for command' }
  ]
  return [{ path, next }, ...command.commands.flatMap((child) => collectNodes(child, program, `${path} `))]
}

/** Quotes `text` as a single-quoted literal that is valid in bash, zsh and fish. */
function literal(text: string): string {
  return `'${text.replaceAll("'", `'"'"'`)}'`
}

/** Returns the paths of all commands except the root command, `weir`. */
function subcommandPaths(nodes: readonly CompletionNode[]): readonly string[] {
  return nodes.slice(1).map(({ path }) => path)
}

function bashScript(nodes: readonly CompletionNode[]): string {
  return `_weir() {
  local at=weir word next=
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    case "$at $word" in ${subcommandPaths(nodes).map(literal).join('|')}) at="$at $word";; esac
  done
  case "$at" in
${nodes.map(({ next, path }) => `    ${literal(path)}) next='${next.map(({ word }) => word).join(' ')}' ;;`).join('\n')}
  esac
  COMPREPLY=($(compgen -W "$next" -- "\${COMP_WORDS[COMP_CWORD]}"))
}
complete -o default -F _weir weir
`
}

function zshScript(nodes: readonly CompletionNode[]): string {
  const item = ({ description, word }: CompletionCandidate) => literal(`${word}:${description}`)
  return `_weir() {
  local at=weir word
  local -a next
  for word in "\${(@)words[2,CURRENT-1]}"; do
    case "$at $word" in (${subcommandPaths(nodes).map(literal).join('|')}) at="$at $word";; esac
  done
  case "$at" in
${nodes.map(({ next, path }) => `    (${literal(path)}) next=(${next.map(item).join(' ')}) ;;`).join('\n')}
  esac
  _describe weir next || _files
}
compdef _weir weir
`
}

function fishScript(nodes: readonly CompletionNode[]): string {
  return `function __weir_at
  set -l at weir
  for word in (commandline -opc)[2..]
    if contains -- "$at $word" ${subcommandPaths(nodes).map(literal).join(' ')}
      set at "$at $word"
    end
  end
  test "$at" = "$argv[1]"
end
${nodes.flatMap(({ next, path }) => next.map(({ description, word }) => `complete -c weir -n ${literal(`__weir_at ${literal(path)}`)} -a ${literal(word)} -d ${literal(description)}`)).join('\n')}
`
}
