// Narrows an event of the history to what a query asks for and to what the caller may see.

import type { HistoryType } from '../../src/lib/base/history-kinds.ts'
import { isSelected } from '../../src/lib/metadata/data-loss.ts'
import type { HistoryEvent, TopicPartitions, Transition } from './events.ts'

export interface HistoryFilter {
  readonly topic?: string | undefined
  readonly partition?: number | undefined
  readonly broker?: number | undefined
}

/** The permissions of a caller. Each event needs the permission that describing the same state needs. */
export interface Viewer {
  readonly principal: string
  readonly canDescribeCluster: boolean
  readonly canDescribeClusterConfigs: boolean
  canDescribeTopic(name: string): boolean
  canDescribeTopicConfigs(name: string): boolean
  canDescribeGroupConfigs(name: string): boolean
}

/** Returns the part of `event` that matches and is visible, or undefined if there is none. */
export function select(event: HistoryEvent, filter: HistoryFilter, viewer: Viewer): HistoryEvent | undefined {
  const matching = match(event, filter, viewer)
  if (matching === undefined || !isVisible(matching, viewer)) return undefined
  const { principal, host, settings, ...rest } = matching
  const showsRequester = viewer.canDescribeCluster || principal === viewer.principal
  const showsSettings = rest.topic === undefined || viewer.canDescribeTopicConfigs(rest.topic)
  return {
    ...rest,
    ...(showsRequester && principal !== undefined && { principal }),
    ...(showsRequester && host !== undefined && { host }),
    ...(showsSettings && settings !== undefined && { settings })
  }
}

function match(event: HistoryEvent, filter: HistoryFilter, viewer: Viewer): HistoryEvent | undefined {
  if (event.transitions !== undefined) return narrow(event, filter, viewer)
  const { topic, broker } = filter
  if (event.losses !== undefined) {
    const losses = event.losses.filter(
      (loss) =>
        isSelected(loss, filter) &&
        (broker === undefined || loss.brokerId === broker) &&
        viewer.canDescribeTopic(loss.topic)
    )
    return losses.length === 0 ? undefined : { ...event, losses }
  }
  const isMatch = (topic === undefined || event.topic === topic) && (broker === undefined || event.broker === broker)
  return isMatch ? event : undefined
}

function narrow(event: HistoryEvent, filter: HistoryFilter, viewer: Viewer): HistoryEvent | undefined {
  const { topic, partition, broker } = filter
  const involvesBroker = ({ before, after }: Transition) =>
    broker === undefined || event.broker === broker || before.includes(broker) !== after.includes(broker)
  const narrowRow = (row: TopicPartitions): readonly TopicPartitions[] => {
    const [name] = row
    if ((topic !== undefined && name !== topic) || !viewer.canDescribeTopic(name)) return []
    if (partition === undefined) return [row]
    return row.includes(partition) ? [[name, partition]] : []
  }
  const transitions = event
    .transitions!.filter(involvesBroker)
    .map((transition) => ({ ...transition, topics: transition.topics.flatMap(narrowRow) }))
    .filter(({ topics }) => topics.length > 0)
  return transitions.length === 0 ? undefined : { ...event, transitions }
}

function isVisible({ type, topic, group }: HistoryEvent, viewer: Viewer): boolean {
  if (type === 'config-changed' && topic !== undefined) return viewer.canDescribeTopicConfigs(topic)
  if (type === 'config-changed' && group !== undefined) return viewer.canDescribeGroupConfigs(group)
  if (type === 'config-changed' || type === 'quota-changed') return viewer.canDescribeClusterConfigs
  if (topic !== undefined) return viewer.canDescribeTopic(topic)
  return isPartOfTopicDescription(type) || viewer.canDescribeCluster
}

/** `match` has already authorized each topic of such an event. Moves also need permission on the cluster. */
function isPartOfTopicDescription(type: HistoryType): boolean {
  return (
    type === 'leader-changed' || type === 'isr-changed' || type === 'data-loss' || type === 'data-loss-acknowledged'
  )
}
