// Compares the new values with the running cluster before anything is applied, and fails if the change is unsafe.

import {
  idOf,
  kubernetes,
  list,
  parseJson,
  readStatefulSet,
  release,
  selectorOf,
  statefulSetPath,
  weir
} from './cluster.mjs'

/**
 * Without a StatefulSet (after an uninstall, or while volumes grow), the claims show how many nodes there are.
 * @param {Role} role
 */
async function readInstalled(role) {
  const set = await readStatefulSet(role)
  const claims = await list('persistentvolumeclaims', role)
  const replicas = set?.spec.replicas ?? 0
  return { role, set, replicas: replicas > 0 ? replicas : Math.max(0, ...claims.map(idOf)) }
}

/** @param {InstalledRole} installed */
function* checkQuorum({ set, replicas }) {
  /** @param {string} name */
  const variable = (name) => set?.spec.template.spec.containers[0].env.find((one) => one.name === name)?.value
  // The StatefulSet's size differs from the quorum's after a `kubectl scale`.
  const voters = variable('WEIR_CONTROLLERS')?.split(',').length ?? replicas
  if (voters > 0 && voters !== release.controller.replicas) {
    yield `controller.replicas is ${release.controller.replicas}, but the quorum has ${voters} controllers and the chart cannot resize it`
  }
  const clusterId = variable('WEIR_CLUSTER_ID')
  if (clusterId !== undefined && clusterId !== release.clusterId) {
    yield `clusterId is ${release.clusterId}, but the volumes belong to cluster ${clusterId}`
  }
}

/** @param {InstalledRole} installed */
function* checkRemovedBrokers({ replicas }) {
  const kept = release.broker.replicas
  if (kept >= replicas) return
  const change = `broker.replicas would drop from ${replicas} to ${kept}`
  const { status, stdout, output } = weir('node', 'list', '--format', 'json')
  if (status !== 0) {
    yield `${change}, but the cluster cannot confirm that those brokers are empty (if they are, set preflight.skip): ${output}`
    return
  }
  const { nodes } = /** @type {{ nodes: { id: number, replicas: number, state: string }[] }} */ (parseJson(stdout))
  const removed = nodes.filter(({ id }) => id > kept && id <= replicas)
  // An active broker can receive a replica at any moment, even if it has none now.
  const used = removed.filter((broker) => broker.replicas > 0 || broker.state === 'active')
  if (used.length === 0) return
  const states = used.map((broker) => `broker ${broker.id} is ${broker.state} with ${broker.replicas} replicas`)
  yield `${change}, but ${states.join(', ')}: first run \`weir node decommission ${used.map(({ id }) => id).join(',')}\``
}

/** @param {InstalledRole} installed */
function* checkListeners({ set }) {
  if (set === undefined || release.allowDowntime) return
  const [{ ports, readinessProbe }] = set.spec.template.spec.containers
  if (release.hasTls !== (readinessProbe.httpGet.scheme === 'HTTPS')) {
    yield 'a change of tls.enabled disconnects old nodes from new ones: set allowDowntime, and then delete all pods'
  }
  if (release.hasExternal !== ports.some(({ name }) => name === 'external')) {
    yield 'turning external access on or off renames the Kafka listener, so Kafka clients reach only some brokers until the rollout ends: set allowDowntime to accept that'
  }
}

function* checkIpFamily() {
  const { POD_IP = '' } = process.env
  if (POD_IP.includes(':') && !release.hasIpv6) {
    yield `pods have IPv6 addresses such as ${POD_IP}, but the nodes would listen only on IPv4: set ipv6 to true`
  }
}

/** @param {string} quantity */
function bytesOf(quantity) {
  const [, number, prefix = '', binary] = /^([\d.]+)([mkKMGTPE]?)(i?)$/.exec(quantity) ?? []
  const power = prefix === 'm' ? -1 : ' KMGTPE'.indexOf(prefix.toUpperCase())
  return Math.round(Number(number) * (binary === 'i' ? 1024 : 1000) ** power)
}

/** @param {InstalledRole} installed */
function* checkStorage({ role, set }) {
  if (set === undefined) return
  const { size, className } = release[role].storage
  const { resources, storageClassName = '' } = set.spec.volumeClaimTemplates[0].spec
  const installed = resources.requests.storage
  if (className !== storageClassName) {
    yield `${role}.storage.className is "${className}", but the volumes have "${storageClassName}", which cannot change`
  }
  const change = `${role}.storage.size is ${size}, but the StatefulSet has ${installed}`
  if (bytesOf(size) < bytesOf(installed)) yield `${change}, and volumes cannot shrink`
  if (bytesOf(size) > bytesOf(installed)) {
    const kubectl = `kubectl -n ${release.namespace}`
    const patch = JSON.stringify({ spec: { resources: { requests: { storage: size } } } })
    yield `${change}. Grow the volumes, which restarts no pod, and then repeat the upgrade:
  ${kubectl} patch $(${kubectl} get pvc -o name -l ${selectorOf(role)}) -p '${patch}'
  ${kubectl} delete statefulset ${set.metadata.name} --cascade=orphan`
  }
}

const [controllers, brokers] = await Promise.all([readInstalled('controller'), readInstalled('broker')])
const faults = [
  ...checkQuorum(controllers),
  ...checkRemovedBrokers(brokers),
  ...checkListeners(brokers),
  ...checkIpFamily(),
  ...checkStorage(controllers),
  ...checkStorage(brokers)
]
if (faults.length > 0) {
  console.error(`${faults.join('\n')}\nnothing was changed`)
  process.exitCode = 1
} else if (release.updateStrategy === 'OnDelete') {
  // OnDelete is invalid beside the `rollingUpdate` that the API server has defaulted, which an apply does not remove.
  for (const { role, set } of [controllers, brokers]) {
    if (set?.spec.updateStrategy.rollingUpdate === undefined) continue
    await kubernetes('PATCH', statefulSetPath(role), { spec: { updateStrategy: { rollingUpdate: null } } })
  }
}
