// Tests which hosts are advertised to Kafka clients when brokers listen on a wildcard address.

import { expect } from 'chai'

import { advertisedAddresses } from '../../../../../broker/wiring/advertised-addresses.ts'
import { brokerEndpoints } from '../../../../../broker/listener/kafka/endpoints.ts'
import { writeListeners } from '../../../../../src/lib/base/listeners.ts'
import { EMPTY_IMAGE, type BrokerImage } from '../../../../../src/lib/metadata/image.ts'
import { FakeLogger } from '../../../../support/fake-ports.ts'

const DIALLED = '10.2.0.5'

/** Returns the advertised hosts of brokers with the given gRPC addresses. The local address is 10.1.0.5. */
async function hosts(grpcAddresses: readonly string[], kafka = '0.0.0.0:9092', fencedId = -1): Promise<string[]> {
  const brokers = new Map<number, BrokerImage>()
  for (const [id, grpc] of grpcAddresses.entries()) {
    const registered = await advertisedAddresses(
      { grpc, http: '', kafka: new Map([['', kafka]]) },
      {
        controllers: ['c1:7101'],
        logger: new FakeLogger(),
        findLocalHost: () => Promise.resolve('10.1.0.5')
      }
    )
    brokers.set(id, {
      id,
      epoch: 1,
      incarnationId: 'i',
      address: registered.grpc,
      httpAddress: '',
      rack: '',
      directoryId: 'd',
      kafkaAddress: writeListeners(registered.kafka),
      fenced: id === fencedId,
      draining: false
    })
  }
  return brokerEndpoints({ ...EMPTY_IMAGE, brokers }, { dialled: DIALLED, listener: '' }).map(({ host }) => host)
}

describe('Kafka endpoints of wildcard listeners', () => {
  it('use the host that the client connected to when all brokers are on one machine', async () => {
    expect(await hosts(['10.1.0.5:1'])).to.deep.equal([DIALLED])
    expect(await hosts(['0.0.0.0:1', '0.0.0.0:2'])).to.deep.equal([DIALLED, DIALLED])
    expect(await hosts(['127.0.0.1:1', '127.0.0.2:1'])).to.deep.equal([DIALLED, DIALLED])
  })

  it('use the gRPC host of each broker otherwise, even while the other brokers are down', async () => {
    expect(await hosts(['0.0.0.0:1', 'b2.example:1'])).to.deep.equal(['10.1.0.5', 'b2.example'])
    expect(await hosts(['[fd00::1]:1', '[fd00::2]:1'], '[::]:9092')).to.deep.equal(['fd00::1', 'fd00::2'])
    expect(await hosts(['b1.example:1', 'b2.example:1'], '0.0.0.0:9092', 1)).to.deep.equal(['b1.example'])
  })

  it('do not affect addresses that are not wildcards', async () => {
    expect(await hosts(['10.1.0.5:1'], 'lb.example:443')).to.deep.equal(['lb.example'])
  })
})
