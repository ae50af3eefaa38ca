// Finds out what decides access at a source besides its ACLs. Kafka hides the values of its authorizer's settings, and
// only shows whether they are set.

import { parseSuperUsers } from '../../../../src/lib/access/access.ts'
import { ErrorCode } from '../../../../src/lib/base/error-code.ts'
import type { KafkaSource } from '../../../../src/lib/kafka-client/kafka-source.ts'
import { describeCluster } from '../../../../src/lib/kafka/messages/cluster-messages.ts'
import { describeConfigs } from '../../../../src/lib/kafka/messages/config-messages.ts'
import { describeGroups } from '../../../../src/lib/kafka/messages/group-messages.ts'
import { describeTransactions } from '../../../../src/lib/kafka/messages/transaction-messages.ts'
import { OPERATIONS } from '../../../../src/lib/metadata/acl.ts'
import { coveredNames } from '../manager/acl-plan.ts'
import type { SourceAcl } from '../manager/source-acls.ts'

const BROKER_RESOURCE = 4
const DEFAULT_KEY = 'allow.everyone.if.no.acl.found'
const UNUSED_NAME = 'weir-mirror-check'

const DENIED: ReadonlySet<number> = new Set([
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.GROUP_AUTHORIZATION_FAILED,
  ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED
])

/** A field is undefined if the source does not reveal it. */
export interface SourceAccess {
  readonly superUsers: ReadonlySet<string> | undefined
  readonly allowsIfNoAclFound: boolean | undefined
  /** The `ssl.principal.mapping.rules` of the source's listeners. Empty if none of them accepts certificates. */
  readonly mappingRules: readonly string[] | undefined
}

type Settings = ReadonlyMap<string, string | null>

/** Rejects with a WeirError if the source is unreachable. */
export async function readSourceAccess(source: KafkaSource, acls: readonly SourceAcl[]): Promise<SourceAccess> {
  const settings = await readBrokerSettings(source)
  const superUsers = settings?.get('super.users')
  const isOpen = settings?.get(DEFAULT_KEY)
  return {
    superUsers: settings === undefined || superUsers === null ? undefined : parseSuperUsers(superUsers ?? ''),
    allowsIfNoAclFound:
      settings === undefined || isOpen === null ? await probeDefault(source, acls) : isOpen?.toLowerCase() === 'true',
    mappingRules: settings && mappingRulesOf(settings)
  }
}

/** Resolves with undefined without DESCRIBE_CONFIGS on the cluster. A hidden value is null. */
async function readBrokerSettings(source: KafkaSource): Promise<Settings | undefined> {
  const [brokerId] = (await source.metadata([])).brokers.keys()
  if (brokerId === undefined) return undefined
  const resources = [{ resourceType: BROKER_RESOURCE, resourceName: String(brokerId), configurationKeys: null }]
  const [result] = (await source.send(brokerId, describeConfigs, { resources })).results
  if (result?.errorCode !== 0 || result.configs.length === 0) return undefined
  return new Map(result.configs.map(({ isSensitive, name, value }) => [name, isSensitive ? null : (value ?? '')]))
}

/** Kafka's settings can also have the prefix of a listener. */
function mappingRulesOf(settings: Settings): readonly string[] | undefined {
  const valuesOf = (key: string) => [...settings].filter(([name]) => name.endsWith(key)).map(([, value]) => value)
  const modes = [...valuesOf('ssl.client.auth'), ...valuesOf('tls.mode')]
  if (modes.length > 0 && modes.every((mode) => mode === 'none' || mode === 'off')) return []
  const rules = valuesOf('ssl.principal.mapping.rules')
  return rules.length > 0 && rules.every((one) => one !== null) ? rules : undefined
}

/** Describes a resource that has no ACLs. A success proves nothing if the mirror's user may be a super user. */
async function probeDefault(source: KafkaSource, acls: readonly SourceAcl[]): Promise<boolean | undefined> {
  const names = new Set([UNUSED_NAME])
  const lacksAcls = (type: string) =>
    !acls.some((acl) => acl.resourceType === type && coveredNames(acl, names).length > 0)
  const connection = await source.broker('any')
  let errorCode: number | undefined
  if (lacksAcls('TOPIC')) errorCode = (await source.metadata([UNUSED_NAME])).topics.get(UNUSED_NAME)?.errorCode
  else if (lacksAcls('GROUP')) {
    const request = { groups: [UNUSED_NAME], includeAuthorizedOperations: false }
    errorCode = (await source.send('any', describeGroups, request)).groups[0]?.errorCode
  } else if (lacksAcls('TRANSACTIONAL_ID') && connection.versionOf(describeTransactions) >= 0) {
    const request = { transactionalIds: [UNUSED_NAME] }
    errorCode = (await source.send('any', describeTransactions, request)).transactionStates[0]?.errorCode
  }
  if (errorCode === undefined) return undefined
  if (DENIED.has(errorCode)) return false
  if (connection.versionOf(describeCluster) < 0) return undefined
  const request = { includeClusterAuthorizedOperations: true, includeFencedBrokers: false }
  const granted = (await source.send('any', describeCluster, request)).clusterAuthorizedOperations
  return granted > 0 && (granted & (1 << OPERATIONS.CLUSTER_ACTION)) === 0 ? true : undefined
}
