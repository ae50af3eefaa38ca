// `weir acl`: who may do what.

import type { Command } from 'commander'

import type { Acl, AclFilter, NewAcl } from '../../client/admin/access-types.ts'
import type { CommandLine, CommandRun } from '../command-run.ts'
import { quoted, UsageError } from '../parse.ts'
import { table } from '../output/table.ts'

const CLUSTER = 'kafka-cluster'
/** How people name the types of resources. */
const TYPES = new Map([
  ['topic', 'TOPIC'],
  ['group', 'GROUP'],
  ['transactional-id', 'TRANSACTIONAL_ID']
])
const RESOURCES = 'topic:NAME, group:NAME, transactional-id:NAME or cluster; NAME* for all that begin so'
const OPERATIONS =
  'read, write, create, delete, alter, describe, describe-configs, alter-configs, … or all; several with commas'

interface RuleOptions {
  readonly deny?: true
  readonly host?: string
  readonly literal?: true
}

export function addAcl(program: Command, cli: CommandLine): void {
  const acl = program.command('acl').description('who may do what')
  acl
    .command('list')
    .description('the access control lists')
    .option('--user <name>', 'only those of this user')
    .option('--resource <type:name>', 'only those that concern this resource')
    .action(cli.action(list))
  const rule = (command: Command) =>
    command
      .argument('<user>', 'or * for everybody')
      .argument('<operations>', OPERATIONS)
      .argument('<resources...>', RESOURCES)
      .option('--deny', 'forbid it, whatever is allowed otherwise')
      .option('--host <address>', 'only from this address')
      .option('--literal', 'the * at the end belongs to the name')
  rule(acl.command('add')).description('allow a user something').action(cli.action(add))
  rule(acl.command('remove')).description('remove what `acl add` has added').action(cli.action(remove))
  acl
    .command('explain')
    .argument('<user>', 'name')
    .argument('<operation>', 'like read')
    .argument('<resource>', 'like topic:orders')
    .description('whether a user may do something, and what decides it')
    .option('--host <address>', 'from which the user sends')
    .action(cli.action(explain))
}

async function list(run: CommandRun, { resource, user }: { readonly resource?: string; readonly user?: string }) {
  const filter: AclFilter = {
    ...(user === undefined ? {} : { principal: principalOf(user) }),
    ...(resource === undefined ? {} : { ...resourceOf(resource, true), patternType: 'MATCH' })
  }
  const acls = await (await run.connect()).admin.listAcls(filter)
  await run.print({ acls }, () =>
    table(
      ['user', 'may', 'what', 'from'],
      acls.map((acl) => [
        acl.principal.replace(/^User:/, ''),
        mayOf(acl),
        shown(acl),
        acl.host === '*' ? 'everywhere' : acl.host
      ])
    )
  )
}

async function add(
  run: CommandRun,
  user: string,
  operations: string,
  resources: readonly string[],
  options: RuleOptions
): Promise<void> {
  const acls = rulesOf(user, operations, resources, options)
  await (await run.connect()).admin.addAcls(acls)
  await run.print({ added: acls }, () => `${acls.length} added\n`)
}

async function remove(
  run: CommandRun,
  user: string,
  operations: string,
  resources: readonly string[],
  options: RuleOptions
): Promise<void> {
  const { admin } = await run.connect()
  const removed: Acl[] = []
  for (const rule of rulesOf(user, operations, resources, options)) removed.push(...(await admin.removeAcls(rule)))
  await run.print({ removed }, () => `${removed.length} removed\n`)
}

async function explain(
  run: CommandRun,
  user: string,
  operation: string,
  resource: string,
  { host = '' }: { readonly host?: string }
): Promise<void> {
  const { resourceName, resourceType } = resourceOf(resource, true)
  const answer = await (await run.connect()).admin.explainAccess({
    principal: principalOf(user),
    operation: operationOf(operation),
    resourceType,
    resourceName,
    host
  })
  await run.print(answer, () => {
    const { acl, allowed, reason } = answer
    const why =
      acl === undefined
        ? reason
        : `${acl.principal} ${mayOf(acl)} on ${shown(acl)}${acl.host === '*' ? '' : ` from ${acl.host}`}`
    return `${allowed ? 'allowed' : 'refused'}: ${why}\n`
  })
}

function rulesOf(
  user: string,
  operations: string,
  resources: readonly string[],
  { deny, host = '*', literal }: RuleOptions
): readonly (NewAcl & Acl)[] {
  return resources.flatMap((resource) =>
    operations.split(',').map((operation) => ({
      ...resourceOf(resource, literal === true),
      principal: principalOf(user),
      host,
      operation: operationOf(operation),
      permission: deny === true ? 'DENY' : 'ALLOW'
    }))
  )
}

function principalOf(user: string): string {
  return user.startsWith('User:') ? user : `User:${user}`
}

/** Kafka's tools write `DescribeConfigs`, people also `describe-configs`. */
function operationOf(operation: string): string {
  return operation
    .trim()
    .replaceAll(/([a-z])([A-Z])/g, '$1_$2')
    .replaceAll('-', '_')
    .toUpperCase()
}

function resourceOf(text: string, isLiteral: boolean): Pick<Acl, 'resourceType' | 'resourceName' | 'patternType'> {
  if (text === 'cluster') return { resourceType: 'CLUSTER', resourceName: CLUSTER, patternType: 'LITERAL' }
  const colon = text.indexOf(':')
  const resourceType = TYPES.get(text.slice(0, Math.max(colon, 0)))
  const name = text.slice(colon + 1)
  if (resourceType === undefined || name === '') throw new UsageError(`${quoted(text)} is no resource`, RESOURCES)
  return isLiteral || name === '*' || !name.endsWith('*')
    ? { resourceType, resourceName: name, patternType: 'LITERAL' }
    : { resourceType, resourceName: name.slice(0, -1), patternType: 'PREFIXED' }
}

function mayOf({ operation, permission }: Acl): string {
  return `${permission === 'DENY' ? 'not ' : ''}${operation.toLowerCase().replaceAll('_', '-')}`
}

function shown({ patternType, resourceName, resourceType }: Acl): string {
  if (resourceType === 'CLUSTER') return 'cluster'
  return `${resourceType.toLowerCase().replaceAll('_', '-')}:${resourceName}${patternType === 'PREFIXED' ? '*' : ''}`
}
