// `weir acl`: lists, adds, removes and explains access control list (ACL) entries.

import type { Command } from 'commander'

import { valueOf } from '../../lib/base/error-code.ts'
import { aclFilterOf } from '../../lib/metadata/acl.ts'
import type { Acl, AclFilter, NewAcl } from '../../client/admin/access-types.ts'
import type { CommandLine, CommandRun } from '../command-run.ts'
import { quoted, UsageError } from '../parse.ts'
import { table } from '../output/table.ts'

const CLUSTER = 'kafka-cluster'
/** Maps the resource types used on the command line to Kafka's resource types. */
const TYPES = new Map([
  ['topic', 'TOPIC'],
  ['group', 'GROUP'],
  ['transactional-id', 'TRANSACTIONAL_ID'],
  ['subject', 'SUBJECT']
])
const RESOURCES = 'topic:NAME, group:NAME, transactional-id:NAME, subject:NAME or cluster; NAME* matches a prefix'
const OPERATIONS =
  'comma-separated list of read, write, create, delete, alter, describe, describe-configs, alter-configs, … or all'

interface RuleOptions {
  readonly deny?: true
  readonly host?: string
  readonly literal?: true
}

export function addAcl(program: Command, cli: CommandLine): void {
  const acl = program.command('acl').description('manage access control lists (ACLs)')
  acl
    .command('list')
    .description('list ACLs')
    .option('--user <name>', 'show only the ACLs of this user')
    .option('--resource <type:name>', 'show only the ACLs that match this resource')
    .action(cli.action(list))
  const rule = (command: Command) =>
    command
      .argument('<user>', 'user name, or * for all users')
      .argument('<operations>', OPERATIONS)
      .argument('<resources...>', RESOURCES)
      .option('--deny', 'deny instead of allow; a deny rule overrides all allow rules')
      .option('--host <address>', 'apply the rule only to clients at this address')
      .option('--literal', 'treat a trailing * as part of the name instead of a prefix match')
  rule(acl.command('add')).description('add ACLs that allow or deny operations on resources').action(cli.action(add))
  rule(acl.command('remove'))
    .description('remove ACLs; takes the same arguments as `acl add`')
    .action(cli.action(remove))
  acl
    .command('explain')
    .argument('<user>', 'user name')
    .argument('<operation>', 'operation to check, such as read')
    .argument('<resource>', 'resource to check, such as topic:orders')
    .description('show whether a user is allowed to perform an operation, and which rule applies')
    .option('--host <address>', 'client address to check')
    .action(cli.action(explain))
}

async function list(run: CommandRun, { resource, user }: { readonly resource?: string; readonly user?: string }) {
  const filter: AclFilter = {
    ...(user === undefined ? {} : { principal: principalOf(user) }),
    ...(resource === undefined ? {} : { ...parseResource(resource, true), patternType: 'MATCH' })
  }
  const acls = await (await run.connect()).admin.listAcls(filter)
  await run.print({ acls }, () =>
    table(
      ['user', 'operation', 'resource', 'host'],
      acls.map((acl) => [
        acl.principal.replace(/^User:/, ''),
        formatOperation(acl),
        formatResource(acl),
        acl.host === '*' ? 'any' : acl.host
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
  const rules = rulesOf(user, operations, resources, options)
  for (const rule of rules) valueOf(aclFilterOf(rule))
  for (const rule of rules) removed.push(...(await admin.removeAcls(rule)))
  await run.print({ removed }, () => `${removed.length} removed\n`)
}

async function explain(
  run: CommandRun,
  user: string,
  operation: string,
  resource: string,
  { host = '' }: { readonly host?: string }
): Promise<void> {
  const { resourceName, resourceType } = parseResource(resource, true)
  const decision = await (await run.connect()).admin.explainAccess({
    principal: principalOf(user),
    operation: parseOperation(operation),
    resourceType,
    resourceName,
    host
  })
  await run.print(decision, () => {
    const { acl, allowed, reason } = decision
    const explanation =
      acl === undefined
        ? reason
        : `${acl.principal} ${formatOperation(acl)} on ${formatResource(acl)}${acl.host === '*' ? '' : ` from ${acl.host}`}`
    return `${allowed ? 'allowed' : 'denied'}: ${explanation}\n`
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
      ...parseResource(resource, literal === true),
      principal: principalOf(user),
      host,
      operation: parseOperation(operation),
      permission: deny === true ? 'DENY' : 'ALLOW'
    }))
  )
}

function principalOf(user: string): string {
  return user.startsWith('User:') ? user : `User:${user}`
}

/** Converts an operation to Kafka's enum name. Accepts both `DescribeConfigs` and `describe-configs`. */
function parseOperation(operation: string): string {
  return operation
    .trim()
    .replaceAll(/([a-z])([A-Z])/g, '$1_$2')
    .replaceAll('-', '_')
    .toUpperCase()
}

function parseResource(text: string, isLiteral: boolean): Pick<Acl, 'resourceType' | 'resourceName' | 'patternType'> {
  if (text === 'cluster') return { resourceType: 'CLUSTER', resourceName: CLUSTER, patternType: 'LITERAL' }
  const colon = text.indexOf(':')
  const resourceType = TYPES.get(text.slice(0, Math.max(colon, 0)))
  const name = text.slice(colon + 1)
  if (resourceType === undefined || name === '')
    throw new UsageError(`invalid resource ${quoted(text)}`, `expected ${RESOURCES}`)
  return isLiteral || name === '*' || !name.endsWith('*')
    ? { resourceType, resourceName: name, patternType: 'LITERAL' }
    : { resourceType, resourceName: name.slice(0, -1), patternType: 'PREFIXED' }
}

function formatOperation({ operation, permission }: Acl): string {
  return `${permission === 'DENY' ? 'deny ' : ''}${operation.toLowerCase().replaceAll('_', '-')}`
}

function formatResource({ patternType, resourceName, resourceType }: Acl): string {
  if (resourceType === 'CLUSTER') return 'cluster'
  return `${resourceType.toLowerCase().replaceAll('_', '-')}:${resourceName}${patternType === 'PREFIXED' ? '*' : ''}`
}
