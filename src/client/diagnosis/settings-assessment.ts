// Finds the settings that put data or availability at risk. This module performs no I/O.

import { CONSOLE_ACCESS_SETTINGS, isConsoleExposed, type ConsoleAccessConfig } from '../../lib/base/console-access.ts'
import { classify } from '../findings/catalog.ts'
import type { Finding } from '../types.ts'
import { declaredHostOf } from './declared-host.ts'
import type { Settings, SetupObservation, TopicSetting } from './doctor-observer.ts'
import type { Assessment } from './findings.ts'
import { command, count, named } from './wording.ts'

type Topic = SetupObservation['topics'][number]

interface TopicRule {
  readonly code: Finding['code']
  applies(topic: Topic, hosts: number): boolean
  /** Completes a sentence that begins with the affected topics. */
  readonly risk: string
  nextStep(topic: Topic, size: { readonly brokers: number; readonly hosts: number }): string
}

const valueOf = (settings: Settings, key: TopicSetting) => settings.get(key)?.value
const minIsrOf = ({ settings }: Topic) => Number(valueOf(settings, 'min.insync.replicas'))

const TOPIC_RULES: readonly TopicRule[] = [
  {
    code: 'unclean-election-enabled',
    applies: ({ replicationFactor, settings }) =>
      replicationFactor > 1 && valueOf(settings, 'unclean.leader.election.enable') === 'true',
    risk: 'unclean.leader.election.enable is true, so a failover can lose acknowledged records',
    nextStep: (topic) =>
      isInherited(topic, 'unclean.leader.election.enable')
        ? 'The value is inherited from the brokers. To change it for all topics, ' +
          'run `weir config alter broker --set unclean.leader.election.enable=false`.'
        : `Run ${change(topic, 'unclean.leader.election.enable', 'false')}.`
  },
  {
    code: 'single-replica',
    applies: ({ replicationFactor }, hosts) => replicationFactor === 1 && hosts > 1,
    risk:
      'the replication factor is 1, so a restart of one broker stops a partition, ' +
      'and the loss of its disk loses the records',
    nextStep: (topic, { brokers, hosts }) => addReplicas(topic, Math.min(hosts, 3), brokers)
  },
  {
    code: 'min-isr-equals-replicas',
    applies: (topic) => topic.replicationFactor > 1 && minIsrOf(topic) >= topic.replicationFactor,
    risk:
      'min.insync.replicas is not below the replication factor, ' +
      'so a restart of one broker stops writes with acks=all',
    nextStep: (topic, { brokers }) =>
      `${addReplicas(topic, minIsrOf(topic) + 1, brokers)} ` +
      'Lowering min.insync.replicas instead would acknowledge writes with fewer copies.'
  },
  {
    code: 'unflushed-single-copy',
    applies: (topic) =>
      valueOf(topic.settings, 'flush.mode') === 'replicated' &&
      Math.min(minIsrOf(topic), topic.replicationFactor) === 1,
    risk:
      'flush.mode is replicated while one in-sync replica suffices, ' +
      'so a power loss on one broker can lose acknowledged records',
    nextStep: (topic) =>
      `Run ${topic.replicationFactor > 2 ? change(topic, 'min.insync.replicas', '2') : change(topic, 'flush.mode', 'sync')}.`
  }
]

function addReplicas({ name }: Topic, factor: number, activeBrokers: number): string {
  const alter = command('topic alter', name, `--replication-factor ${factor}`)
  return `${factor <= activeBrokers ? 'Run' : `With ${factor} active brokers, you can run`} ${alter}.`
}

function isInherited({ settings }: Topic, key: TopicSetting): boolean {
  const source = settings.get(key)?.source
  return source !== 'topic' && source !== 'default'
}

/** Returns a command that changes only this topic, because the value that suits it may not suit the others. */
function change({ name }: Topic, key: string, value: string): string {
  return command('topic alter', name, `--set ${key}=${value}`)
}

export function assessSettings(observation: SetupObservation): Assessment {
  const { brokers, brokerSettings, health, topics } = observation
  const hosts = new Set(brokers.map(({ id }) => declaredHostOf(health, id) ?? id)).size
  const active = health?.observation.metadata?.cluster.brokers.filter(({ state }) => state === 'active') ?? brokers
  const findings = [
    ...TOPIC_RULES.flatMap((rule): Finding[] => {
      const affected = topics.filter((topic) => rule.applies(topic, hosts))
      const [first] = affected
      if (first === undefined) return []
      const message = `In ${named(
        'topic',
        affected.map(({ name }) => name)
      )}, ${rule.risk}.`
      return [
        {
          ...classify(rule.code),
          topic: first.name,
          message,
          nextStep: rule.nextStep(first, { brokers: active.length, hosts })
        }
      ]
    }),
    ...assessNodes(observation),
    ...assessConsoles(observation)
  ]
  const isPassed = brokerSettings.size + topics.length > 0 && findings.every(({ severity }) => severity === 'info')
  const message = `No risky setting was found in ${count(brokerSettings.size, 'broker')} and ${count(topics.length, 'topic')}.`
  return { findings, passed: isPassed ? [{ check: 'settings', message }] : [] }
}

function assessNodes({ brokers, brokerSettings, health }: SetupObservation): Finding[] {
  const having = (key: string, value: string) =>
    [...brokerSettings]
      .flatMap(([id, settings]) => (settings.get(key)?.value === value ? [id] : []))
      .sort((a, b) => a - b)
  const findings: Finding[] = []
  const unreserved = having('log.min.free.bytes', '0')
  if (unreserved.length > 0) {
    findings.push({
      ...classify('no-disk-reserve'),
      message:
        `On ${named('broker', unreserved)}, log.min.free.bytes is 0, ` +
        'so producers can fill the disk until logs fail.',
      nextStep:
        `Remove \`log.min.free.bytes: 0\`. \`weir config describe broker ${unreserved[0]} --changed\` shows ` +
        'where it is set.'
    })
  }
  const permissive = having('allow.everyone.if.no.acl.found', 'true')
  if (permissive.length > 0) {
    findings.push({
      ...classify('allow-everyone'),
      message:
        `On ${named('broker', permissive)}, allow.everyone.if.no.acl.found is true, ` +
        'so every user has full access to each resource that has no ACL.',
      nextStep:
        'Add the ACLs that the clients need, and then remove `allow.everyone.if.no.acl.found: true` from every node.'
    })
  }
  if (health?.observation.metadata?.quorum.voters.length === 1 && brokers.length > 1) {
    findings.push({
      ...classify('single-controller'),
      message: 'The cluster has one controller. While it is down, no partition can fail over.',
      nextStep: 'For production, add two controllers with `weir quorum add ID@HOST:PORT`.'
    })
  }
  return findings
}

function assessConsoles({ brokerSettings }: SetupObservation): Finding[] {
  const exposed = [...brokerSettings]
    .flatMap(([id, settings]) => {
      const values = CONSOLE_ACCESS_SETTINGS.map((key) => [key, settings.get(key)?.value ?? ''])
      // Release 0.2 has no console.
      return settings.has('console.mode') && isConsoleExposed(Object.fromEntries(values) as ConsoleAccessConfig)
        ? [id]
        : []
    })
    .sort((a, b) => a - b)
  if (exposed.length === 0) return []
  const message = `On ${named('broker', exposed)}, the console shows records to anyone who can reach the metrics port.`
  const nextStep = 'Set `console.mode: off`, or require a login with `tls.mode: required`.'
  return [{ ...classify('console-exposed'), message, nextStep }]
}
