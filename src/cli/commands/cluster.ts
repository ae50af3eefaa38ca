// `weir cluster`: shows the nodes and the health of the cluster.

import type { Command } from 'commander'

import { weirError } from '../../lib/base/error-code.ts'
import { UNREPORTED_RELEASE } from '../../lib/base/release.ts'
import { EXIT, option, type CommandRun, type CommandLine, type ExitCode } from '../command-run.ts'
import { healthDocument, healthText } from '../output/health-output.ts'
import { hostColumn } from '../output/host-column.ts'
import { parseDuration } from '../parse.ts'
import { pollCheck } from '../poll-check.ts'
import { balance } from '../run-plan.ts'
import { keyValueTable, table } from '../output/table.ts'
import { addBackup } from './backup.ts'
import { addClusterRestore } from './restore.ts'
import { addUpgrade } from './upgrade.ts'

interface HealthOptions {
  readonly check?: boolean
  readonly wait?: number
}

export function addCluster(program: Command, cli: CommandLine): void {
  const cluster = program
    .command('cluster')
    .description('check the health of the cluster, inspect its backup, and restore, balance or upgrade it')
  cluster.command('info').description('show the cluster id, controllers and brokers').action(cli.action(info))
  cluster
    .command('health')
    .description('check controllers, brokers and partitions, and list the problems')
    .option('--check', 'exit with code 4 when the cluster is unhealthy')
    .option(
      '--wait <duration>',
      'wait up to this long for the cluster to become healthy; implies --check',
      option(parseDuration)
    )
    .action(cli.action(health))
  addUpgrade(cluster, cli)
  addBackup(cluster, cli)
  addClusterRestore(cluster, cli)
  cluster
    .command('balance')
    .description('spread replicas, data and leaders evenly over the brokers (prints a plan unless --execute)')
    .option('--execute', 'carry out the plan and wait for it')
    .option('--moves', 'also list the individual partition moves')
    .action(cli.action(balance))
}

async function info(run: CommandRun): Promise<void> {
  const { admin } = await run.connect()
  const cluster = await admin.describeCluster()
  const column = hostColumn(cluster.brokers)
  await run.print(
    cluster,
    () =>
      keyValueTable([
        ['cluster id', cluster.clusterId],
        ['feature level', cluster.featureLevel ?? UNREPORTED_RELEASE.featureLevel],
        ['active controller', cluster.controllerId === -1 ? 'none' : cluster.controllerId],
        ['controller epoch', cluster.controllerEpoch],
        ['metadata offset', cluster.metadataOffset],
        ['topics', cluster.health.topics],
        ['partitions', cluster.health.partitions]
      ]) +
      '\n' +
      table(
        ['node', 'address', 'kafka', 'http', 'state', ...column('host')],
        [
          ...cluster.controllers.map(({ id, address, active, learner }) => [
            `controller ${id}`,
            address,
            '',
            '',
            active ? 'active' : learner === true ? 'learner' : 'standby',
            ...column()
          ]),
          ...cluster.brokers.map(({ id, address, kafkaAddress, httpAddress, state, host }) => [
            `broker ${id}`,
            address,
            kafkaAddress,
            httpAddress,
            state,
            ...column(host)
          ])
        ]
      )
  )
}

async function health(run: CommandRun, { check, wait }: HealthOptions): Promise<ExitCode> {
  const { admin } = await run.connect({ lazy: true, mayBeStarting: wait !== undefined })
  const report = await pollCheck(
    run,
    wait ?? 0,
    () => admin.describeHealth(),
    ({ healthy, problems }) => (healthy ? [] : problems)
  )
  const isChecked = check === true || wait !== undefined
  const noQuorum = report.problems.find(({ code }) => code === 'no-quorum')
  if (noQuorum === undefined || isChecked) {
    await run.print(healthDocument(report), () => healthText(report))
    return isChecked && !report.healthy ? EXIT.checkFailed : EXIT.success
  }
  // Like every other command that needs a controller, this command fails if there is no quorum. Scripts rely on this.
  if (!run.json) await run.print(undefined, () => healthText(report))
  return run.fail(
    weirError(
      'REQUEST_TIMED_OUT',
      noQuorum.message,
      'start the controllers that are down; if they are running, check their logs'
    ),
    healthDocument(report)
  )
}
