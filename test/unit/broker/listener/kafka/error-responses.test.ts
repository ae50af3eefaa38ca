// Tests that every version of every API returns an error response when its handler fails unexpectedly.

import { expect } from 'chai'

import { Quotas } from '../../../../../src/lib/access/quotas.ts'
import { joinParts } from '../../../../support/bytes.ts'
import {
  CloseConnection,
  Dispatch,
  NO_RESPONSE,
  type ApiHandler
} from '../../../../../broker/listener/kafka/dispatch.ts'
import { clientErrorCode } from '../../../../../broker/listener/kafka/error-codes.ts'
import { ErrorCode, errorName, weirError } from '../../../../../src/lib/base/error-code.ts'
import { seededRandom } from '../../../../../src/lib/base/seeded-random.ts'
import { ANONYMOUS } from '../../../../../src/lib/base/principal.ts'
import { readResponse, writeRequest, type Api } from '../../../../../src/lib/kafka/api.ts'
import { initProducerId, produce } from '../../../../../src/lib/kafka/messages/record-messages.ts'
import { apiVersions } from '../../../../../src/lib/kafka/messages/cluster-messages.ts'
import { failOnInternalError } from '../../../../support/fake-ports.ts'
import { FakeTime } from '../../../../support/fake-time.ts'
import { APIS } from '../../../src/lib/kafka/apis.ts'
import { sampleStruct } from '../../../src/lib/kafka/samples.ts'

const SAMPLES = 20
const client = {
  principal: ANONYMOUS,
  peer: '10.0.0.1',
  dialled: '127.0.0.1',
  signal: new AbortController().signal,
  clientId: '',
  hasClientCertificate: false,
  listener: '',
  requiresSasl: false,
  exchange: undefined,
  onSaslToken: undefined,
  saslSession: undefined,
  finish: () => {
    /* The fake connection stays open. */
  },
  throttle: () => {
    /* The fake client has no quota. */
  },
  hasReconnected: () => false,
  countBatches: () => {},
  suspendPipelining: () => {
    /* The fake client sends one request at a time. */
  },
  endAuthentication: () => {
    /* The fake client is not authenticated. */
  }
}

function failing(error: unknown): ApiHandler[] {
  return APIS.filter(({ key }) => key !== apiVersions.key).map((api) => ({
    api,
    run: () => {
      throw error
    }
  }))
}

async function send(dispatch: Dispatch, api: Api, version: number, request: Record<string, unknown>) {
  const frame = Buffer.concat(writeRequest(api, { version, correlationId: 7, clientId: null }, request))
  const result = await dispatch.serve(frame.subarray(4), client)
  if (result === NO_RESPONSE || result instanceof CloseConnection) return result
  const { response } = readResponse(api, version, joinParts(result.parts).subarray(4))
  const { errorCode: _absent, ...rest } = response as Record<string, unknown>
  const { first = 0, last = Infinity } = api.response['errorCode']?.traits ?? {}
  return version < first || version > last ? rest : response
}

/** Returns all error codes in a response. */
function codesIn(value: unknown): number[] {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return []
  return Object.entries(value).flatMap(([name, inner]) =>
    ['errorCode', 'partitionErrorCode'].includes(name) ? [inner as number] : codesIn(inner)
  )
}

describe('Kafka error responses', () => {
  const random = seededRandom(11)
  const time = new FakeTime()
  const quotas = new Quotas(time, () => new Map())

  for (const api of APIS.filter(({ key }) => key !== apiVersions.key)) {
    it(api.name, async () => {
      const places: object[] = []
      const dispatch = new Dispatch(failing(new TypeError('unexpected failure')), {
        onInternalError: (_error, place) => {
          places.push(place)
        },
        clock: time,
        timers: time,
        quotas
      })
      for (let version = api.first; version <= api.last; version++) {
        const reported = new Set<number>()
        for (let sample = 0; sample < SAMPLES; sample++) {
          const request = sampleStruct(api.request, version, random)
          const response = await send(dispatch, api, version, request)
          if (api.key === produce.key && request['acks'] === 0) expect(response).to.be.instanceOf(CloseConnection)
          else for (const code of codesIn(response)) reported.add(code)
        }
        expect([...reported], `v${version}`).to.deep.equal([
          clientErrorCode(api, version, ErrorCode.UNKNOWN_SERVER_ERROR)
        ])
      }
      expect(places[0]).to.deep.include({ request: api.name, peer: '10.0.0.1' })
    })
  }

  it('returns the code of a WeirError without reporting an internal error', async () => {
    const dispatch = new Dispatch(failing(weirError('UNSUPPORTED_VERSION', 'no transactions')), {
      onInternalError: failOnInternalError,
      clock: time,
      timers: time,
      quotas
    })
    const response = await send(dispatch, initProducerId, 4, {
      transactionalId: 'x',
      transactionTimeoutMs: 0
    })
    expect(codesIn(response).map(errorName)).to.deep.equal(['UNSUPPORTED_VERSION'])
  })

  it('closes the connection of a producer that expects no response', async () => {
    const dispatch = new Dispatch(failing(new TypeError('unexpected failure')), {
      onInternalError: () => undefined,
      clock: time,
      timers: time,
      quotas
    })
    const response = await send(dispatch, produce, 9, {
      transactionalId: null,
      acks: 0,
      timeoutMs: 0,
      topicData: []
    })
    expect(response).to.be.instanceOf(CloseConnection)
  })
})
