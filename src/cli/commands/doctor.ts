// `weir doctor`: checks the cluster from where the command runs, beginning with the first connection.

import type { Command } from 'commander'

import { classify } from '../../client/findings/catalog.ts'
import { WeirError } from '../../lib/base/error-code.ts'
import type { DoctorReport } from '../../client/types.ts'
import { EXIT, type CommandLine, type CommandRun, type ExitCode } from '../command-run.ts'
import { doctorText } from '../output/diagnosis-text.ts'

export function addDoctor(program: Command, cli: CommandLine): void {
  program
    .command('doctor')
    .description(
      'check addresses, TLS, login, clocks, versions and settings from this machine (exit code 4 on an error)'
    )
    .option('--strict', 'also exit with code 4 if there is a warning')
    .action(cli.action(doctor))
}

async function doctor(run: CommandRun, { strict }: { readonly strict?: boolean }): Promise<ExitCode> {
  const report = await examine(run)
  await run.print(report, () => doctorText(report))
  const hasFailed = strict === true ? !report.healthy : report.findings.some(({ severity }) => severity === 'error')
  return hasFailed ? EXIT.checkFailed : EXIT.success
}

async function examine(run: CommandRun): Promise<DoctorReport> {
  // A lazy connection contacts no node, so it can fail only because of the client's own settings.
  const weir = await run.connect({ lazy: true, mayBeStarting: true }).catch((error: unknown) => {
    if (error instanceof WeirError && /^INVALID_(CONFIG|REQUEST)$/.test(error.name)) return error
    throw error
  })
  if (!(weir instanceof WeirError)) return weir.admin.doctor()
  const message = `The settings of this client cannot be used: ${weir.message}.`
  const nextStep = `Correct the client file${weir.hint === undefined ? '' : `: ${weir.hint}`}.`
  return {
    subject: 'cluster',
    healthy: false,
    summary: 'This client cannot connect to the cluster.',
    findings: [{ ...classify('client-config-invalid'), message, nextStep }],
    skipped: [],
    passed: []
  }
}
