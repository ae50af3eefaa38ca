// The types of the chart's scripts. Kubernetes objects have only the fields that the scripts read.

type Role = 'controller' | 'broker'

/** The output of the template "weir.release". */
interface Release extends Record<Role, { replicas: number; storage: { size: string; className: string } }> {
  name: string
  instance: string
  namespace: string
  clusterId: string
  updateStrategy: string
  hasTls: boolean
  hasIpv6: boolean
  hasExternal: boolean
  allowDowntime: boolean
  backupsKept: number
}

interface Resource {
  metadata: Record<'name' | 'namespace' | 'uid' | 'resourceVersion', string> & {
    generation?: number
    labels?: Record<string, string>
    deletionTimestamp?: string
  }
}

interface Pod extends Resource {
  status: {
    conditions?: { type: string; status: string }[]
    containerStatuses?: { name: string; ready: boolean; started?: boolean }[]
  }
}

interface Container {
  command?: string[]
  env: { name: string; value?: string }[]
  ports: { name: string }[]
  readinessProbe: { httpGet: { scheme: string } }
}

interface StatefulSet extends Resource {
  spec: {
    replicas: number
    updateStrategy: { type: string; rollingUpdate?: object }
    template: { spec: { containers: [Container] } }
    volumeClaimTemplates: [{ spec: { storageClassName?: string; resources: { requests: { storage: string } } } }]
  }
  status: { observedGeneration?: number; updateRevision?: string }
}

interface InstalledRole {
  role: Role
  set: StatefulSet | undefined
  replicas: number
}

interface RunningRole {
  role: Role
  set: StatefulSet
  pods: Pod[]
}

/** A pod that is `down` serves nothing, so it is replaced without a check. */
interface Replacement extends RunningRole {
  pod: Pod
  state: 'down' | 'unready' | 'ready'
}
