// Chooses the Kafka addresses for the client files of a user who logs in with a password.

import { WeirError } from '../../lib/base/error-code.ts'
import { readListenerFiles, readListeners } from '../../lib/base/listeners.ts'
import type { Admin, BrokerDescription } from '../../client/index.ts'
import { defaultProtocol, readProtocols } from '../../lib/config/kafka-listeners.ts'

interface Choice {
  readonly address: string | undefined
  /** Why the client files may not work with this address. */
  readonly warning?: string
}

/** Returns one address for each broker that has a Kafka listener. */
export async function passwordAddresses(admin: Admin, warn: (text: string) => void): Promise<string[]> {
  const { brokers } = await admin.describeCluster()
  const choices = await Promise.all(brokers.map((broker) => chooseListener(admin, broker)))
  for (const text of new Set(choices.flatMap(({ warning }) => warning ?? []))) warn(text)
  return choices.flatMap(({ address }) => address ?? [])
}

/** Prefers a SASL_SSL listener with the node's certificate, because the files trust the cluster's CA. */
async function chooseListener(admin: Admin, { id, kafkaAddress }: BrokerDescription): Promise<Choice> {
  const listeners = readListeners(kafkaAddress) ?? new Map<string, string>()
  const [first] = listeners.values()
  if (first === undefined) return { address: undefined }
  let values
  try {
    values = await admin.describeConfigs({ scope: 'broker', name: String(id) })
  } catch (error) {
    if (!(error instanceof WeirError)) throw error
    return { address: first, warning: `cannot check that ${first} accepts passwords: ${error.message}` }
  }
  const setting = (name: string) => values.find(({ key }) => key === name)?.value ?? ''
  const protocols = readProtocols(setting('kafka.security'))
  const unlisted = defaultProtocol({ 'tls.mode': setting('tls.mode'), 'tls.client.auth': setting('tls.client.auth') })
  const ownCertificates = new Map(readListenerFiles(setting('kafka.tls.cert.file')))
  const suitable = [...listeners.keys()].filter((name) => (protocols.get(name) ?? unlisted) === 'SASL_SSL')
  const chosen = suitable.find((name) => !ownCertificates.has(name)) ?? suitable[0]
  if (chosen === undefined) {
    const warning = `no Kafka listener uses SASL_SSL on broker ${id}; see sasl.enabled.mechanisms and kafka.security`
    return { address: first, warning }
  }
  const address = listeners.get(chosen)
  if (!ownCertificates.has(chosen)) return { address }
  return {
    address,
    warning: `listener ${chosen || first} has its own certificate; name its CA in the Kafka client files`
  }
}
