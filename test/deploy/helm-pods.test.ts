// Runs the pods of the Helm chart in namespaces, produces and consumes through them, and replaces them one by one.

import { expect } from 'chai'
import { copyFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import { Clients, get } from './clients.ts'
import { useContainerNetwork, type Container } from './container-network.ts'
import { ofKind, podsOf, render, type Pod } from './helm-chart.ts'
import { requirePrograms, run } from './programs.ts'

describe('the pods of the Helm chart', () => {
  const fixture = useContainerNetwork()

  function probe(from: Container, pod: Container, kind: 'startupProbe' | 'readinessProbe'): Promise<string> {
    const { container } = pod.spec as Pod
    const { path, port, scheme } = container[kind].httpGet
    const { containerPort } = container.ports.find(({ name }) => name === port)!
    return get(from, `${scheme.toLowerCase()}://${pod.ip}:${containerPort}${path}`)
  }

  /** Issues certificates as the manual describes, and fills the two Secrets. */
  async function createSecrets(client: Container, pods: readonly Pod[]): Promise<void> {
    const addresses = (role: string, port: number) =>
      pods.flatMap(({ command, hosts }) => (command.includes(role) ? [`${hosts[0]}:${port}`] : [])).join(',')
    await client.exec([
      ...['weir', 'secure', 'init', '/certificates', '--cluster-id', 'weir'],
      ...['--controllers', addresses('controller', 7101), '--brokers', addresses('broker', 7201)],
      ...['--kafka', 'weir.streams.svc.cluster.local:9092']
    ])
    for (const role of ['controller', 'broker']) {
      const secret = fixture.network.volume(`${role}-tls`)
      for (const file of ['ca.pem', `${role}-1.pem`, `${role}-2.pem`, `${role}-3.pem`]) {
        copyFileSync(join(fixture.network.volume('certificates'), file), join(secret, file))
      }
      // This is the effect of the volume's defaultMode and the pod's fsGroup.
      await run('sh', ['-c', 'chown 0:1000 "$0"/* && chmod 440 "$0"/*', secret])
    }
  }

  for (const hasTls of [false, true]) {
    it(`start, and can be replaced, ${hasTls ? 'with TLS' : 'without TLS @slow'}`, async function () {
      requirePrograms(this, 'helm')
      const tls = ['tls.enabled=true', 'tls.controllerSecret=controller-tls', 'tls.brokerSecret=broker-tls']
      const resources = await render(...(hasTls ? tls : []))
      for (const { metadata, data } of ofKind(resources, 'ConfigMap')) {
        for (const [file, text] of Object.entries(data))
          writeFileSync(join(fixture.network.volume(metadata.name), file), text)
      }
      const specs = podsOf(resources, (name) => fixture.network.volume(name))
      const client = await fixture.network.startClient(
        [],
        [`${fixture.network.volume('certificates')}:/certificates:rw`]
      )
      if (hasTls) await createSecrets(client, specs)

      // A broker passes its startup probe although no controller exists yet. The Service's name leads to it.
      const service = 'weir.streams.svc.cluster.local'
      const pods = [await fixture.network.start({ ...specs.at(-1)!, hosts: [...specs.at(-1)!.hosts, service] })]
      await probe(client, pods[0]!, 'startupProbe')
      for (const spec of specs.slice(0, -1)) pods.push(await fixture.network.start(spec))
      await Promise.all(pods.map((pod) => probe(client, pod, 'readinessProbe')))
      const credentials = hasTls ? ['--client', '/certificates/clients/admin.json'] : []
      const clients = new Clients(client, '--bootstrap', `${service}:7201`, ...credentials)
      const kcat = [...(hasTls ? ['-F', '/certificates/clients/admin.conf'] : []), '-b', `${service}:9092`]
      await clients.createTopic()
      await clients.exchange(kcat)
      if (hasTls) {
        const anonymous = client.exec(['weir', 'topic', 'list', '--bootstrap', `${service}:7201`, '--timeout', '1s'])
        expect(
          await anonymous.then(
            () => 'served',
            () => 'rejected'
          )
        ).to.equal('rejected')
      }

      // Replace a broker, and one or all controllers, as a rolling update does. Each gets a new IP address.
      for (const pod of pods.slice(0, hasTls ? 2 : 4)) {
        const preStop = (pod.spec as Pod).container.lifecycle?.preStop.exec.command
        if (preStop !== undefined) await pod.exec(preStop)
        expect(await pod.stop('SIGTERM')).to.equal(0)
        await probe(client, await fixture.network.start(pod.spec), 'readinessProbe')
      }
      await clients.weir('cluster health --wait 50s')
      await clients.exchange(kcat)
    })
  }
})
