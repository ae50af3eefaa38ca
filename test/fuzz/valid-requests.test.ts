// Tests that the cluster accepts the fuzzer's unmodified requests. If it rejected a setup sequence, the fuzzer would
// still pass, but would never reach the state that the sequence is meant to create.

import { setTimeout as sleep } from 'node:timers/promises'

import { until } from '../support/ledger.ts'
import { validStep } from './conversation.ts'
import { LISTENERS, type FuzzListener } from './listeners.ts'
import { buildRequest, recordReply } from './request-builder.ts'
import { TargetCluster } from './target-cluster.ts'
import { IssuedValues } from './vocabulary.ts'

/** A node does not respond to the first message of these streams. */
const NO_RESPONSE = new Set(['Data/FetchStream', 'Raft/Exchange'])
const RESPONSE_TIMEOUT_MS = 60_000
const OPEN_TRANSACTION = ['Transactions/InitProducerId', 'Data/Produce']
/** Sequences that are not used for setup, but depend on a specific sample value or an earlier response. */
const OTHER_SEQUENCES: Record<string, string[][]> = {
  kafka: [
    ['InitProducerId', 'AddPartitionsToTxn', 'EndTxn'],
    ['Produce', 'Fetch', 'Fetch', 'Fetch']
  ],
  'broker-grpc': [
    [...OPEN_TRANSACTION, 'Data/Produce', 'Transactions/EndTransaction'],
    [...OPEN_TRANSACTION, 'Transactions/AbortTransaction'],
    [...OPEN_TRANSACTION, 'Replica/JoinTransaction'],
    ['Admin/ListHistory'],
    ['Admin/BackupQuorum', 'Admin/BackupQuorum'],
    ['Queues/RedriveQueue']
  ],
  console: [
    ['GET /console/api/groups'],
    ['GET /console/api/group/members'],
    ['POST /console/api/records/search'],
    ['GET /console/api/records/export']
  ]
}

describe("the fuzzer's unmodified requests", () => {
  let plaintext: TargetCluster
  let secure: TargetCluster

  before(async () => {
    plaintext = await TargetCluster.start(false)
    secure = await TargetCluster.start(true)
  })

  after(() => Promise.all([plaintext?.close(), secure?.close()]))

  /** Sends the requests in order. Returns a description of the first failure, if any. */
  async function firstFailure(listener: FuzzListener, sequence: readonly string[]) {
    const { identities, protocol } = listener
    const cluster = identities[0] === 'open' ? plaintext : secure
    const session = protocol.connect(cluster.endpoint(listener, identities[0]!))
    const context = {
      subject: cluster.subject(0),
      issued: new IssuedValues(),
      accepted: new Set<string>(),
      elementsMax: 0
    }
    try {
      for (const [index, step] of sequence.map(validStep).entries()) {
        const fields = protocol.messages.find(({ name }) => name === step.message)!.versions.at(-1)!
        const timeout = sleep(RESPONSE_TIMEOUT_MS, undefined, { ref: false })
        const reply = await Promise.race([session.send(step, buildRequest(step, fields, context)), timeout])
        if (reply === undefined)
          throw new Error(`${step.message} timed out; if it has no response, add it to NO_RESPONSE`)
        recordReply(step, reply, context)
        // The first JoinGroup fails with MEMBER_ID_REQUIRED, and returns the member id.
        const mayFail = index === 0 && step.message === 'JoinGroup'
        if (reply.outcome !== 'accepted' && !mayFail) return `${step.message}: ${JSON.stringify(reply)}`
      }
      return undefined
    } finally {
      session.disconnect()
    }
  }

  for (const listener of LISTENERS) {
    const sequences = [...listener.protocol.openings, ...(OTHER_SEQUENCES[listener.name] ?? [])]
    for (const [title, sequence] of new Map(sequences.map((names) => [names.join(', '), names]))) {
      if (sequence.some((name) => NO_RESPONSE.has(name))) continue
      // A sequence is retried because a coordinator may still be loading.
      it(`are accepted by ${listener.name}: ${title}`, () => until(() => firstFailure(listener, sequence)))
    }
  }
})
